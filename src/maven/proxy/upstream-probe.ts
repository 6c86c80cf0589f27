/** Requests that show whether an upstream serves files, and how it reports a missing file. */
import { boundedMap } from '../../base/bounded-map.ts'
import type { Clock } from '../../base/clock.ts'
import type { ProbeOutcome, ResponseHead } from './classification.ts'
import { isErrorPage, START_BYTES } from './error-page.ts'
import { startOf } from './explanation.ts'
import type { Exchange, RequestHeaders } from './upstream-client.ts'

/** Sends a GET to the upstream, with further headers. */
export type Get = (path: string, headers?: RequestHeaders) => Promise<Exchange>

/** Nobody can own a group below the reserved domain `invalid`, and it reveals no internal name. */
export const IMPOSSIBLE_PATH = 'invalid/aether/missing/0/missing-0.pom'

/** "Range not satisfiable". */
const EMPTY_FILE = 416

/**
 * Requests the beginning of files that the upstream is known to have, until it serves one. To
 * explain a `denial`, a file must come from the same server: the upstream may redirect to others.
 */
export async function probe(
  get: Get,
  known: readonly string[],
  denial?: ResponseHead,
): Promise<ProbeOutcome> {
  let outcome: ProbeOutcome = 'unknown'
  for (const path of known) {
    const exchange = await get(path, { range: `bytes=0-${START_BYTES - 1}` })
    switch (exchange.kind) {
      case 'found': {
        const { response } = exchange
        const start = await startOf(response.body, START_BYTES).catch(() => undefined)
        if (start === undefined || isErrorPage(path, start)) return 'fails'
        if (denial === undefined || serverOf(denial) === serverOf(response)) return 'serves'
        break
      }
      case 'denied':
        outcome = 'refuses'
        break
      case 'not-found':
      case 'excluded':
        break
      default:
        if (exchange.kind !== 'failed' || exchange.response.status !== EMPTY_FILE) return 'fails'
    }
  }
  return outcome
}

/** The status changes only when an upstream is reconfigured. */
const REMEMBERED_MS = 60 * 60_000

/** An upstream redirects to a few servers at most. */
const OBSERVATIONS_MAX = 16

type Observation = { readonly status: number; readonly timeMs: number }

/** Learns which status an upstream, and each server that it redirects to, uses for missing files. */
export class MissingStatus {
  readonly #clock: Clock
  readonly #probed = boundedMap<string, Observation>(OBSERVATIONS_MAX)
  readonly #observed = boundedMap<string, Observation>(OBSERVATIONS_MAX)
  #probing: Promise<boolean> | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The upstream's own status, for operators. */
  get current(): number | undefined {
    return this.#recent(this.#observed.get('')) ?? this.#recent(this.#probed.get(''))
  }

  /** Records a response that was classified as "not found". */
  observe(response: ResponseHead): void {
    if (response.status !== 404) return
    this.#observed.set(serverOf(response), { status: 404, timeMs: this.#clock.nowMs() })
  }

  /**
   * Returns the status to compare a denial with. For a 403, a real 404 overrides the probe: a CDN
   * that rejects cache misses also rejects the impossible path. JitPack uses both 401 and 404.
   */
  knownFor(denial: ResponseHead): number | undefined {
    const server = serverOf(denial)
    const observed = denial.status === 403 ? this.#recent(this.#observed.get(server)) : undefined
    return observed ?? this.#recent(this.#probed.get(server))
  }

  /** Requests the impossible path if necessary. Resolves with false if that request fails. */
  async learn(get: Get, denial: ResponseHead): Promise<boolean> {
    if (this.knownFor(denial) !== undefined) return true
    this.#probing ??= this.#probe(get).finally(() => {
      this.#probing = undefined
    })
    return this.#probing
  }

  async #probe(get: Get): Promise<boolean> {
    const exchange = await get(IMPOSSIBLE_PATH)
    if (exchange.kind === 'found') exchange.response.discard()
    else if (exchange.kind !== 'not-found' && exchange.kind !== 'denied') return false
    const { response } = exchange
    this.#probed.set(serverOf(response), { status: response.status, timeMs: this.#clock.nowMs() })
    return true
  }

  #recent(observation: Observation | undefined): number | undefined {
    if (observation === undefined) return undefined
    const ageMs = this.#clock.nowMs() - observation.timeMs
    return ageMs >= 0 && ageMs < REMEMBERED_MS ? observation.status : undefined
  }
}

/** Empty for the upstream itself. */
function serverOf({ redirectedTo }: ResponseHead): string {
  return redirectedTo === undefined ? '' : new URL(redirectedTo).origin
}
