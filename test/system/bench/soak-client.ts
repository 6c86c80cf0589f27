/** The connections of one build of `npm run bench -- soak`. No request is repeated. */
import { createHash } from 'node:crypto'
import { Agent, type IncomingHttpHeaders, request } from 'node:http'
import { createHistogram, type RecordableHistogram } from 'node:perf_hooks'

/** As many as Maven downloads at a time. */
export const CONNECTIONS = 5

/** Gradle gives up after this time without a byte. */
const TIMEOUT_MS = 30_000

/** Only bodies up to this size are kept as text; jars are hashed as they come. */
const TEXT_BYTES_MAX = 64 * 1_024

export type Answer = {
  readonly headers: IncomingHttpHeaders
  readonly status: number
  readonly sha1: string
  readonly text: string
}

export type Request = {
  /** The row of the report in which it counts. */
  readonly kind: string
  readonly method?: 'HEAD' | 'PUT'
  /** Below `/repository/`. */
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Buffer
  /** The statuses that are right; 200 if absent. */
  readonly statuses?: readonly number[]
  /** What is wrong with an answer of a right status. */
  faultOf?(answer: Answer): string | undefined
}

/** What all builds have seen. */
export class Tally {
  /** In microseconds, by the kind of request. */
  readonly latencies = new Map<string, RecordableHistogram>()
  readonly firstFailures: string[] = []
  requests = 0
  failures = 0
  builds = 0

  count(kind: string, durationMs: number): void {
    this.requests++
    if (!this.latencies.has(kind)) this.latencies.set(kind, createHistogram())
    this.latencies.get(kind)?.record(Math.ceil(durationMs * 1_000))
  }

  fail(message: string): void {
    this.failures++
    if (this.firstFailures.length < 20) this.firstFailures.push(message)
  }
}

export class BuildClient {
  /** Whether all requests so far were answered rightly. */
  isSound = true
  readonly #agent = new Agent({ keepAlive: true, maxSockets: CONNECTIONS })
  readonly #origin: string
  readonly #tally: Tally

  constructor(origin: string, tally: Tally) {
    this.#origin = origin
    this.#tally = tally
  }

  /** Counts the request, and resolves with undefined if it has failed. */
  async send(sent: Request): Promise<Answer | undefined> {
    const { kind, method = 'GET', path, statuses = [200] } = sent
    const startMs = performance.now()
    try {
      const answer = await this.#exchange(sent)
      const fault = statuses.includes(answer.status)
        ? sent.faultOf?.(answer)
        : `${answer.status} ${answer.text}`
      if (fault !== undefined) throw new Error(fault)
      return answer
    } catch (cause) {
      this.isSound = false
      const when = new Date().toISOString()
      this.#tally.fail(`${when} ${method} ${this.#origin}/repository/${path}: ${cause.message}`)
      return undefined
    } finally {
      this.#tally.count(kind, performance.now() - startMs)
    }
  }

  close(): void {
    this.#agent.destroy()
  }

  #exchange({ method = 'GET', path, headers = {}, body }: Request): Promise<Answer> {
    const length = body === undefined ? {} : { 'Content-Length': body.length }
    const options = { method, headers: { ...headers, ...length }, agent: this.#agent }
    return new Promise((resolve, reject) => {
      const outgoing = request(`${this.#origin}/repository/${path}`, options, (response) => {
        const hash = createHash('sha1')
        const isText = !(Number(response.headers['content-length']) > TEXT_BYTES_MAX)
        let text = ''
        response.on('data', (piece: Buffer) => {
          hash.update(piece)
          if (isText) text += piece.toString('latin1')
        })
        response.on('error', reject).on('end', () => {
          const status = response.statusCode ?? 0
          resolve({ status, headers: response.headers, sha1: hash.digest('hex'), text })
        })
      })
      outgoing.on('error', reject)
      outgoing.setTimeout(TIMEOUT_MS, () => outgoing.destroy(new Error('no answer in time')))
      if ('Expect' in headers) outgoing.on('continue', () => outgoing.end(body))
      else outgoing.end(body)
    })
  }
}
