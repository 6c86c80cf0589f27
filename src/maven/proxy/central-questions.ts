/** Chooses the proxy of Central to ask, and leaves a server alone that gave no answer. */
import { ok, type Result } from '../../base/result.ts'
import type { Remotes } from '../../slice/index.ts'
import type { Refusal } from '../model/refusal.ts'
import { checkSharable, type SharingParts } from '../policy/claims/claim-changes.ts'
import type { ClaimStore } from '../policy/claims/claim-store.ts'
import { type ClaimTarget, targetAt } from '../policy/claims/claim-target.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { findCentrals } from '../repositories/upstream-kinds.ts'
import type { ArtifactStore } from '../store/store.ts'
import { CentralListings, type NoAnswer } from './central-listings.ts'
import { settingsKeyOf } from './upstream-keys.ts'

export type QuestionParts = SharingParts & {
  readonly store: ArtifactStore
  readonly claimStore: ClaimStore
  readonly remotes: Remotes
  readonly sleep: (ms: number) => Promise<void>
  /** Reports whether builds' requests to the upstream are paused, as after a 429. */
  readonly isPaused: (proxy: ProxyRepository) => boolean
}

/** How long a server is left alone. */
const REST_MS: Readonly<Record<Exclude<NoAnswer['kind'], 'unlisted'>, number>> = {
  failed: 30_000,
  'rate-limited': 60 * 60_000,
  'no-listings': 60 * 60_000,
}

type Central = {
  proxy: ProxyRepository
  readonly listings: CentralListings
  /** Set from a question without an answer until the next answer. */
  restsUntilMs?: number | undefined
}

/** After `skipped`, other questions may still get an answer. After `stopped`, none can for now. */
export type Outcome = 'published' | 'absent' | 'skipped' | 'stopped'

export class CentralQuestions {
  readonly #parts: QuestionParts
  /** The proxies of Central, by their settings. */
  #centrals = new Map<string, Central>()

  constructor(parts: QuestionParts) {
    this.#parts = parts
  }

  reset(): void {
    this.#centrals = new Map()
  }

  async proxies(): Promise<readonly ProxyRepository[]> {
    return (await this.#find()).map(({ proxy }) => proxy)
  }

  /** Returns the proxies from which an answer can be expected soon. */
  async answering(): Promise<readonly ProxyRepository[]> {
    const healthy = (await this.#find()).filter(({ restsUntilMs }) => restsUntilMs === undefined)
    return healthy.map(({ proxy }) => proxy).filter((proxy) => !this.#parts.isPaused(proxy))
  }

  async ask(target: ClaimTarget): Promise<Result<Outcome, Refusal>> {
    const { claimStore, store, isPaused } = this.#parts
    const organisation = targetAt('organisation', target.directory)
    const absence = claimStore.absence(organisation)
    const wasAbsent = await absence.read()
    if (!wasAbsent.ok) return wasAbsent
    if (wasAbsent.value !== undefined) return ok('absent')
    const ready = (await this.#find()).filter(
      ({ proxy, restsUntilMs = 0 }) => restsUntilMs <= store.nowMs() && !isPaused(proxy),
    )
    const permitted = ready.filter(({ proxy }) => checkSharable(this.#parts, target, proxy).ok)
    if (permitted.length === 0 && ready.length > 0) return ok('skipped')
    const answer = await this.#firstAnswer(permitted, target)
    if (typeof answer === 'string') return ok(answer)
    const missing = answer.kind === 'absent' ? answer.directory : undefined
    if (missing !== undefined && `${organisation.directory}/`.startsWith(`${missing}/`)) {
      const recorded = await absence.update(() => ({ timeMs: store.nowMs() }))
      if (!recorded.ok) return recorded
    }
    return ok(answer.kind)
  }

  async #firstAnswer(centrals: readonly Central[], target: ClaimTarget) {
    for (const central of centrals) {
      const answer = await central.listings.ask(target)
      if (answer.ok) {
        central.restsUntilMs = undefined
        return answer.value
      }
      if (answer.error.kind === 'unlisted') return 'skipped'
      central.restsUntilMs = this.#parts.store.nowMs() + REST_MS[answer.error.kind]
    }
    return 'stopped'
  }

  async #find(): Promise<readonly Central[]> {
    const { repositories, remotes, store, sleep } = this.#parts
    const entries = (await findCentrals(repositories, remotes)).map((proxy) => {
      const key = settingsKeyOf(proxy)
      const central = this.#centrals.get(key) ?? {
        proxy,
        listings: new CentralListings({ remotes, clock: store, sleep }, proxy),
      }
      // The key omits the `exclusive` lists of other proxies, which may have changed.
      central.proxy = proxy
      return [key, central] as const
    })
    this.#centrals = new Map(entries)
    return [...this.#centrals.values()]
  }
}
