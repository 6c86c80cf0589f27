import type { Job, Jobs } from '../../../base/jobs.ts'
import type { Pace } from '../../../base/pace.ts'
import type { DistributedMap } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { CLAIM_SPACE } from '../../../base/stored-names.ts'
import type { Hosting } from '../../../slice/index.ts'
import { parseLayout } from '../../model/layout.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { JsonEntry } from '../../store/json-entry.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { isRestoreRunning } from '../../store/restore-state.ts'
import { walkDirectories } from '../../store/walk.ts'
import { causeOf, type EvidenceParts, firstFile } from './claim-evidence.ts'
import type { Claims } from './claims.ts'

type DerivationParts = EvidenceParts & {
  readonly claims: Claims
  readonly map: DistributedMap
  readonly hosting: Hosting
  readonly jobs: Jobs
  readonly pace: Pace
  readonly sleep: (ms: number) => Promise<void>
}

/** The first `artifact-repo` version that stores claims. */
const WITH_CLAIMS = '0.5.0'

/** Job interval. It bounds the delay after a restore, unless a list request wakes the job first. */
const INTERVAL_MS = 60_000

/** Throttling of the walk, so that it does not slow down builds. */
const DIRECTORIES_PER_PAUSE = 20
const PAUSE_MS = 50

/** Time that a list request waits for the walk. It is enough for a few hundred artifacts. */
const WAIT_MS_MAX = 3_000

/**
 * Stores claims for files that were deployed under Aether 0.4.0, so that the claims are listed and
 * outlast their files. An upgrade or a restore starts a new `Hosting.generation`. A node then walks
 * the hosted repositories, unless another node has already finished its walk for that generation.
 */
export class ClaimDerivation {
  readonly #parts: DerivationParts
  readonly #job: Job
  /** The result of `#readState` at the last complete run. */
  #completedState: string | undefined

  constructor(parts: DerivationParts) {
    this.#parts = parts
    this.#job = parts.jobs.add({
      name: 'claim-derivation',
      intervalMs: INTERVAL_MS,
      run: (signal) => this.run(signal),
      failure:
        'could not add previously deployed artifacts to the claim list; will retry. Aether still does not fetch these artifacts from an upstream',
    })
  }

  /** Starts the job, which runs until the owner of `jobs` closes it. */
  open(): void {
    this.#job.start(0)
  }

  /** Reports whether all claims are stored. With `mayWait`, it wakes the job and waits briefly. */
  async catchUp({ mayWait }: { readonly mayWait: boolean }): Promise<boolean> {
    const state = await this.#readState()
    if (!state.ok) return false
    const isComplete = () => state.value === this.#completedState
    if (isComplete()) return true
    if (!mayWait) return false
    this.#job.wake(0)
    for (let waitedMs = 0; !isComplete() && waitedMs < WAIT_MS_MAX; waitedMs += PAUSE_MS) {
      await this.#parts.sleep(PAUSE_MS)
    }
    return isComplete()
  }

  async run(signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const { store, map } = this.#parts
    const state = await this.#readState()
    if (!state.ok) return state
    if (state.value === this.#completedState || isRestoreRunning(state.value)) return state
    const derivedGeneration = new JsonEntry<string>(
      store,
      map.space(CLAIM_SPACE),
      'derivation',
      'generation',
    )
    const stored = await derivedGeneration.read()
    if (!stored.ok) return stored
    if (stored.value !== state.value) {
      const walked = await this.#walk(signal)
      if (!walked.ok || signal.aborted) return walked
      // If this write fails, for example on a full disk, the next start just repeats the walk.
      if (state.value === this.#generation) await derivedGeneration.update(() => state.value)
    }
    this.#completedState = state.value
    return state
  }

  async #walk(signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const { repositories, tree, sleep, pace } = this.#parts
    let directoryCount = 0
    for (const { name: repository } of repositories.hosted()) {
      for await (const directory of walkDirectories(tree, repository, '')) {
        if (!directory.ok || signal.aborted) return directory
        const derived = await this.#derive({ repository, artifactDirectory: directory.value })
        if (!derived.ok) return derived
        directoryCount += 1
        if (directoryCount % DIRECTORIES_PER_PAUSE === 0) await sleep(PAUSE_MS)
        await pace.pause()
      }
    }
    return ok(undefined)
  }

  async #derive(key: ArtifactKey): Promise<Result<unknown, Refusal>> {
    const { store, claims } = this.#parts
    for (const kind of ['artifact', 'other'] as const) {
      const file = await firstFile(store, key, kind)
      if (!file.ok) return file
      if (file.value === undefined) continue
      return claims.derive(parseLayout(file.value.sortKey), causeOf(key.repository, file.value))
    }
    return ok(undefined)
  }

  get #generation(): string | undefined {
    return this.#parts.hosting.generation(WITH_CLAIMS)
  }

  /**
   * Returns the generation or, if there is none, the restore state. The repositories are walked
   * again whenever this value changes.
   */
  async #readState(): Promise<Result<string, Refusal>> {
    const generation = this.#generation
    if (generation !== undefined) return ok(generation)
    const state = await this.#parts.hosting.restoreState()
    return state.ok ? ok(state.value ?? 'none') : err(storeRefusal(state.error))
  }
}
