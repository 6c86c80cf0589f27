import { SEVERITIES } from '../../../api-types/advisories-text.ts'
import type { FindingSummary } from '../../../api-types/findings.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import { ok, type Result } from '../../../base/result.ts'
import { SingleFlight } from '../../../base/single-flight.ts'
import type { Principal } from '../../../slice/index.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { FindingList } from './finding-list.ts'

/** A listing that is faster than this is cheap enough to repeat, so its summary is always current. */
const SLOW_LISTING_MS = 1_000

/** A slow listing's summary is reused for this multiple of its duration, which limits the load. */
const REUSE_FACTOR = 50

/** Limit on cached summaries. Users with equal permissions share one, so a team needs only one. */
const SUMMARIES_MAX = 1_000

type Cached = { readonly summary: FindingSummary; readonly expiresMs: number }
type List = () => Promise<Result<FindingList, Refusal>>

/**
 * Summarizes findings for the console's home page. Every visit requests a summary, while listing
 * the findings of a very large repository takes many seconds.
 */
export class FindingSummaries {
  readonly #nowMs: () => number
  readonly #cache = boundedMap<string, Cached>(SUMMARIES_MAX)
  readonly #flights = new SingleFlight<Result<FindingSummary, Refusal>>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Returns the summary of `list`, which must list the findings that `principal` may see. */
  of(principal: Principal, list: List): Promise<Result<FindingSummary, Refusal>> {
    const { name, login: _login, ...rights } = principal
    const key = rights.permissions === undefined ? name : JSON.stringify(rights)
    return this.#flights.run(key, () => this.#reuseOrCount(key, list))
  }

  async #reuseOrCount(key: string, list: List): Promise<Result<FindingSummary, Refusal>> {
    const startMs = this.#nowMs()
    const cached = this.#cache.get(key)
    if (cached !== undefined && startMs < cached.expiresMs) return ok(cached.summary)
    const listed = await list()
    if (!listed.ok) return listed
    const { libraries, doubts } = listed.value
    const summary = {
      libraries: libraries.length,
      severity: libraries[0]?.severity,
      bySeverity: SEVERITIES.flatMap((severity) => {
        const { length } = libraries.filter((it) => it.severity === severity)
        return length > 0 ? { severity, libraries: length } : []
      }),
      isComplete: doubts.length === 0,
      countedMs: startMs,
    }
    const durationMs = this.#nowMs() - startMs
    if (durationMs >= SLOW_LISTING_MS) {
      this.#cache.set(key, { summary, expiresMs: startMs + durationMs * REUSE_FACTOR })
    }
    return ok(summary)
  }
}
