/** The network to the stand-ins, in virtual time: latency, a connection limit, and faults. */
import { streamOf } from '../../../../src/base/bytes.ts'
import { err, ok } from '../../../../src/base/result.ts'
import { Semaphore } from '../../../../src/base/semaphore.ts'
import type { VirtualClock } from '../../../support/twin/clock.ts'
import { SERVERS, StandIns } from './stand-ins.ts'

export const LATENCY_MS = 50

/** As in `HttpRemotes`. */
const CONNECTIONS_MAX = 48
const TIMEOUT_MS = 10_000

export const urlOf = (server) => `https://${server}.invalid/maven2`

export class Network {
  readonly standIns = new StandIns(urlOf)
  readonly requests = []
  /** Those of the requests that are marked as guesses. */
  readonly guesses = []
  /** By server: returns a reply, `reset`, `hang`, or undefined for the normal response. */
  readonly faults = new Map()
  readonly #clock: VirtualClock
  readonly #pools = new Map(
    SERVERS.map((it) => [new URL(urlOf(it)).origin, new Semaphore(CONNECTIONS_MAX, Infinity)]),
  )

  constructor(clock: VirtualClock) {
    this.#clock = clock
  }

  async isInternal(): Promise<boolean> {
    return false
  }

  get(remote, path, headers = {}) {
    const isGuess = 'aether-guess' in headers
    return this.#pools
      .get(new URL(remote.url).origin)
      .run(() => this.#follow(remote, path, isGuess))
  }

  async #follow(remote, path, isGuess, redirectedTo?) {
    const [server] = new URL(redirectedTo ?? remote.url).hostname.split('.')
    this.requests.push({ server, path })
    if (isGuess) this.guesses.push({ server, path })
    const reply = this.faults.get(server)?.(path, isGuess) ?? this.standIns.respond(server, path)
    await this.#clock.sleep(reply === 'hang' ? TIMEOUT_MS : LATENCY_MS)
    if (typeof reply === 'string') return err({ kind: 'no-answer', reason: reply })
    const { status = 200, headers = {}, body = '' } = reply
    if (headers.location === undefined) {
      return ok({
        status,
        headers,
        redirectedTo,
        body: streamOf([Buffer.from(body)]),
        discard() {},
      })
    }
    if (remote.mayRedirect?.(headers.location) === false) {
      return err({ kind: 'no-answer', reason: 'it redirects to a URL that is not allowed' })
    }
    return this.#follow(remote, path, isGuess, headers.location)
  }
}
