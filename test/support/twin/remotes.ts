import { err, ok, type Result } from '../../../src/base/result.ts'
import type { Remote, RemoteFailure, RemoteResponse, Remotes } from '../../../src/slice/index.ts'

/** What a server sends for a path. Status 200 if absent. */
export type Reply = {
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array
  /** The connection closes or times out in the middle of the body, or there is no response. */
  readonly fault?: 'cut' | 'stall' | 'no-answer'
}

export type Request = {
  /** Percent-encoded, below the URL of the remote. */
  readonly path: string
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
}

/** Other servers in memory: each path of any of them has the reply that it was given, else 404. */
export class RemotesTwin implements Remotes {
  readonly requests: (Request & { readonly url: string })[] = []
  /** The reply for paths that were given none. */
  missing: Reply = { status: 404 }
  readonly #replies = new Map<string, Reply>()

  /** `path` may have the URL of one remote before it. */
  answer(path: string, reply: Reply): void {
    this.#replies.set(path, reply)
  }

  async isInternal({ url }: Remote): Promise<boolean> {
    return new URL(url).hostname.endsWith('.internal')
  }

  async get(
    { url, username, bearer, header, password, mayRedirect }: Remote,
    path: string,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<Result<RemoteResponse, RemoteFailure>> {
    const credentials = Buffer.from(`${username}:${password}`).toString('base64')
    const authorization = bearer ? `Bearer ${password}` : `Basic ${credentials}`
    const login = header === undefined ? { authorization } : { [header.toLowerCase()]: password }
    const own = password === undefined ? {} : login
    let at = { url, path }
    for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
      this.requests.push({ ...at, headers: { ...headers, ...(at.url === url ? own : {}) } })
      const reply = this.#replyAt(at)
      if (reply.fault === 'no-answer') return err({ kind: 'no-answer', reason: 'nobody is there' })
      const answer = answerOf(reply)
      const { location } = answer.headers
      const redirectedTo = redirects === 0 ? undefined : `${at.url}/${at.path}`
      if (answer.status === 304 || location === undefined) return ok({ ...answer, redirectedTo })
      if (mayRedirect?.(location) === false) {
        return err({ kind: 'no-answer', reason: 'it redirects to a URL that is not allowed' })
      }
      const isNear = location.startsWith(`${url}/`)
      const end = isNear ? url.length : location.lastIndexOf('/')
      at = { url: location.slice(0, end), path: location.slice(end + 1) }
    }
    return err({ kind: 'no-answer', reason: 'redirected too often' })
  }

  #replyAt({ url, path }: { readonly url: string; readonly path: string }): Reply {
    return this.#replies.get(`${url}/${path}`) ?? this.#replies.get(path) ?? this.missing
  }
}

const REDIRECTS_MAX = 5

function answerOf({ status = 200, headers = {}, body: given = '', fault }: Reply): RemoteResponse {
  const body = Buffer.from(given)
  const own = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value])
  return {
    status,
    headers: { 'content-length': String(body.length), ...Object.fromEntries(own) },
    body: piecesOf(body, fault),
    discard: () => {},
  }
}

async function* piecesOf(body: Buffer, fault: Reply['fault']): AsyncGenerator<Uint8Array> {
  const half = Math.ceil(body.length / 2)
  yield body.subarray(0, half)
  if (fault === 'cut') throw new Error('the connection was closed')
  if (fault === 'stall') throw Object.assign(new Error('no more data'), { code: 'ETIMEDOUT' })
  yield body.subarray(half)
}
