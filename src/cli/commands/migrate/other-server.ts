import got from 'got'
import { err, ok, type Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import { loginFor } from '../../client/netrc.ts'
import type { CliEnvironment } from '../../client/session.ts'
import { askLine } from '../../input/prompt.ts'
import { badUsage, type Failure, refused } from '../../output/failure.ts'

export type Answer = { readonly status: number; readonly body: Buffer }

/** Nexus takes long to list the users of a large directory. */
const TIMEOUT_MS = 120_000

export const SIGN_IN = 'Sign in as one of its administrators, with --user <name> or in ~/.netrc.'

/** The server that is left. It is only read. */
export class OtherServer {
  /** Ends with a slash. */
  readonly url: string
  readonly authorization: string | undefined

  private constructor(url: string, authorization: string | undefined) {
    this.url = url
    this.authorization = authorization
  }

  static async open(
    address: string,
    user: string | undefined,
    environment: CliEnvironment,
  ): Promise<Result<OtherServer, Failure>> {
    const url = URL.parse(address)
    if (url === null || !/^https?:$/.test(url.protocol)) {
      const next = 'An example: https://nexus.example.com. For a directory: aether import'
      return err(badUsage('the other server needs an http or https URL', next))
    }
    if (url.username + url.password + url.search !== '') {
      return err(badUsage('the URL may contain only an address', SIGN_IN))
    }
    // An address from the browser has a fragment, one from a POM a repository.
    const root = url.origin + url.pathname.replace(/(?:\/repository\/.*|\/*)$/, '/')
    if (user === undefined) {
      return ok(new OtherServer(root, await loginFor(url.hostname, environment.env)))
    }
    const question = `The password of ${user} at ${url.host}: `
    const password = await askLine(question, environment, { isSecret: true })
    if (password === '') {
      return err(badUsage('there was no password', 'Type it, or hand it in: < file'))
    }
    return ok(
      new OtherServer(root, `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`),
    )
  }

  /** The name with which it is asked. */
  get user(): string | undefined {
    const login = Buffer.from(this.authorization?.replace(/^Basic /, '') ?? '', 'base64')
    return login.toString().split(':')[0] || undefined
  }

  /** Any answer but a redirect: the password goes to the given address only. */
  async get(path: string): Promise<Result<Answer, Failure>> {
    try {
      const { statusCode, rawBody, headers } = await got(this.url + path, {
        headers: { 'user-agent': 'aether-cli', authorization: this.authorization },
        followRedirect: false,
        throwHttpErrors: false,
        timeout: { request: TIMEOUT_MS },
      })
      const body = Buffer.from(rawBody)
      const target = URL.parse(headers.location ?? '', this.url)
      if (target === null || this.url.startsWith(`${target.origin}/`)) {
        return ok({ status: statusCode, body })
      }
      return err(refused(`${this.url} leads on to ${target.origin}`, 'Name its final address.'))
    } catch (error) {
      return err({ kind: 'no-connection', message: `${this.url}: ${errorMessage(error)}` })
    }
  }
}

/** Undefined for a page, or anything else that is no JSON. */
export function jsonIn({ body }: Answer): unknown {
  try {
    return JSON.parse(body.toString())
  } catch {
    return undefined
  }
}
