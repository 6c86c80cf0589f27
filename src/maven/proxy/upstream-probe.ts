/** Requests that show whether an upstream serves files, and how it reports a missing file. */
import { boundedMap } from '../../base/bounded-map.ts'
import type { Clock } from '../../base/clock.ts'
import type { ProbeOutcome, ResponseHead } from './classification.ts'
import { isErrorPage, START_BYTES } from './error-page.ts'
import { readStart } from './explanation.ts'
import type { Exchange, RequestHeaders } from './upstream-client.ts'

/** Sends a GET to the upstream, with additional headers. */
export type Get = (path: string, headers?: RequestHeaders) => Promise<Exchange>

/**
 * A path that no upstream has. Nobody can own a groupId below the reserved domain `invalid`, and
 * the path reveals no internal name.
 */
export const IMPOSSIBLE_PATH = 'invalid/aether/missing/0/missing-0.pom'

/** Status 416, "Range Not Satisfiable", which a range request gets for an empty file. */
const RANGE_NOT_SATISFIABLE = 416

/**
 * Requests the first bytes of files that the upstream is known to have, until it serves a file. If
 * `denial` is given, only a file from the denying server counts, since the upstream may redirect to
 * other servers.
 */
export async function probe(
  get: Get,
  knownPaths: readonly string[],
  denial?: ResponseHead,
): Promise<ProbeOutcome> {
  let outcome: ProbeOutcome = 'unknown'
  for (const path of knownPaths) {
    const exchange = await get(path, { range: `bytes=0-${START_BYTES - 1}` })
    switch (exchange.kind) {
      case 'found': {
        const { response } = exchange
        const start = await readStart(response.body, START_BYTES).catch(() => undefined)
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
      default: {
        const isEmptyFile =
          exchange.kind === 'failed' && exchange.response.status === RANGE_NOT_SATISFIABLE
        if (!isEmptyFile) return 'fails'
      }
    }
  }
  return outcome
}

/** Lifetime of an observed status. The status changes only when an upstream is reconfigured. */
const OBSERVATION_TTL_MS = 60 * 60_000

/** Maximum number of tracked servers. An upstream redirects to only a few. */
const OBSERVATIONS_MAX = 16

/** The server key of responses that were not redirected. */
const UPSTREAM_ITSELF = ''

type Observation = { readonly status: number; readonly timeMs: number }

/** Learns the status that an upstream, or a server it redirects to, returns for missing files. */
export class MissingStatus {
  readonly #clock: Clock
  readonly #probed = boundedMap<string, Observation>(OBSERVATIONS_MAX)
  readonly #observed = boundedMap<string, Observation>(OBSERVATIONS_MAX)
  #probing: Promise<boolean> | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The status that the upstream itself uses for missing files. It is shown to operators. */
  get current(): number | undefined {
    const observed = this.#statusIfFresh(this.#observed.get(UPSTREAM_ITSELF))
    return observed ?? this.#statusIfFresh(this.#probed.get(UPSTREAM_ITSELF))
  }

  /** Records that the responding server uses 404 for missing files. Other statuses are ignored. */
  observe(response: ResponseHead): void {
    if (response.status !== 404) return
    this.#observed.set(serverOf(response), { status: 404, timeMs: this.#clock.nowMs() })
  }

  /**
   * Returns the status for missing files of the server that sent the denial, if it is known. For a
   * 403, an observed 404 overrides the probe, because a CDN that rejects cache misses also rejects
   * the impossible path. For a 401 it does not, because JitPack uses both 401 and 404.
   */
  knownFor(denial: ResponseHead): number | undefined {
    const server = serverOf(denial)
    const observed =
      denial.status === 403 ? this.#statusIfFresh(this.#observed.get(server)) : undefined
    return observed ?? this.#statusIfFresh(this.#probed.get(server))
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

  #statusIfFresh(observation: Observation | undefined): number | undefined {
    if (observation === undefined) return undefined
    const ageMs = this.#clock.nowMs() - observation.timeMs
    return ageMs >= 0 && ageMs < OBSERVATION_TTL_MS ? observation.status : undefined
  }
}

/** Returns the origin to which the request was redirected, or `UPSTREAM_ITSELF`. */
function serverOf({ redirectedTo }: ResponseHead): string {
  return redirectedTo === undefined ? UPSTREAM_ITSELF : new URL(redirectedTo).origin
}
