import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { neededBySites } from '../../bundles/site-needs.ts'
import type { SiteStoreParts } from '../../bundles/site-store.ts'
import type { Needed } from '../../dependencies/stored-needs.ts'
import { parseLayout } from '../../model/layout.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { withCoordinates } from '../../model/version-membership.ts'
import { warningsOn } from '../../repositories/warnings.ts'
import { type Amount, addAmounts, NOTHING } from '../../store/entry-move.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { allDirectoriesIn, type ListedDirectory, mapAhead } from '../../store/read-ahead.ts'
import type { Stream, VersionFiles } from '../../store/walk.ts'
import { type WholeVersion, wholeVersionsIn } from '../../store/whole-versions.ts'
import type { RemovalCause } from '../../write/removal.ts'
import { Candidates, type CandidatesParts } from './candidates.ts'
import type { Ranking } from './ranking.ts'
import {
  RuleCheck,
  type RuleCheckOptions,
  type RuleCheckParts,
  type VersionSummary,
} from './rule-check.ts'
import { RuleLimits } from './rule-limits.ts'
import {
  type BuildsReport,
  LISTED_MAX,
  SurplusBuilds,
  type SurplusBuildsParts,
} from './surplus-builds.ts'

export type CleanupParts = SiteStoreParts & RuleCheckParts & CandidatesParts & SurplusBuildsParts

export type CleanupOptions = RuleCheckOptions & {
  /** Under which versions go to the trash. Without one nothing is changed. */
  readonly cause: RemovalCause | undefined
  readonly isCancelled: () => boolean
  /** `done` counts the versions of each step anew. */
  readonly onProgress?: ((progress: { message: string; done: number }) => void) | undefined
}

export type CleanupReport = Amount & {
  /** Versions that were taken, or would be. `files` and `bytes` are theirs. */
  readonly versions: number
  readonly keptVersions: number
  /** The first `LISTED_MAX` of them. */
  readonly listed: readonly { readonly artifact: string; readonly bytes: number }[]
  /** Present if `snapshot_builds_max` was applied to the kept versions. */
  readonly surplus: BuildsReport | undefined
  /** The versions and builds that stay only because others need them. */
  readonly neededVersions: number
  /** The first `LISTED_MAX` of these. */
  readonly needed: readonly Needed[]
  readonly warnings: readonly string[]
}

/**
 * Artifacts are taken together while they have no more versions to take than this. Their writes
 * then share syncs, and deploys wait behind no more than for one large artifact.
 */
const TAKEN_AT_ONCE = 32

/** About a millisecond of work, after which requests get their turn. */
const VERSIONS_PER_STEP = 32

const INTERRUPTED = refusal('unavailable', 'The cleanup was interrupted.')

/** An artifact with the number of its versions, and those that no rule keeps. */
type Examined = {
  readonly artifactDirectory: string
  readonly versions: number
  readonly removable: readonly VersionSummary[]
  readonly withSurplus: readonly VersionSummary[]
}

/**
 * One run of a repository's rules. It finds the versions that no rule keeps, leaves out those that
 * other versions need, and takes the rest. An interrupted run leaves each version in the
 * repository or in the trash, and the next one goes on.
 */
export class Cleanup {
  readonly #parts: CleanupParts
  readonly #options: CleanupOptions
  readonly #limits: RuleLimits
  readonly #rules: RuleCheck
  readonly #candidates: Candidates
  readonly #listed: { artifact: string; bytes: number }[] = []
  readonly #needed: Needed[] = []
  #taken = NOTHING
  #versions = 0
  #allVersions = 0
  #neededVersions = 0

  constructor(parts: CleanupParts, options: CleanupOptions) {
    this.#parts = parts
    this.#options = options
    this.#limits = new RuleLimits(options.repository)
    this.#rules = new RuleCheck(parts, options)
    this.#candidates = new Candidates(parts, options.repository.name, (needed) =>
      this.#noteNeeded(needed),
    )
  }

  /** Scheduled runs leave builds to the next deploy, which applies the limit to its own version. */
  get #buildsMax(): number | undefined {
    const { repository, isScheduled } = this.#options
    return isScheduled ? undefined : repository.snapshotBuildsMax
  }

  async run(): Promise<Result<CleanupReport, Refusal>> {
    const { repository, cause } = this.#options
    const sites = await neededBySites(this.#parts, repository.name)
    if (!sites.ok) return sites
    this.#candidates.spare(sites.value)
    const counted = await this.#rules.readCountedTimes()
    if (!counted.ok) return counted
    const found = await this.#findCandidates()
    if (!found.ok) return found
    const kept = await this.#keepNeeded()
    if (!kept.ok) return kept
    const taken = cause === undefined ? this.#countCandidates() : await this.#takeCandidates(cause)
    if (!taken.ok) return taken
    const surplus = await this.#trimBuilds()
    if (!surplus.ok) return surplus
    return ok({
      ...this.#taken,
      versions: this.#versions,
      keptVersions: this.#allVersions - this.#versions,
      listed: this.#listed,
      surplus: surplus.value,
      neededVersions: this.#neededVersions,
      needed: this.#needed,
      warnings: [
        ...warningsOn(repository),
        ...this.#limits.warnings,
        ...this.#rules.warnings,
        ...this.#candidates.warnings,
        ...warningsOnBuilds(surplus.value),
      ],
    })
  }

  async #findCandidates(): Promise<Result<void, Refusal>> {
    const { repository, onProgress } = this.#options
    const directories = allDirectoriesIn(this.#parts.tree, repository.name)
    for await (const examined of mapAhead(directories, (each) => this.#examine(each))) {
      if (!examined.ok) return examined
      const { artifactDirectory, versions, removable, withSurplus } = examined.value
      if (versions === 0) continue
      this.#limits.note(artifactDirectory)
      this.#allVersions += versions
      onProgress?.({ message: 'examining versions', done: this.#allVersions })
      for (const { version, amount } of removable) {
        this.#candidates.add(artifactDirectory, version, amount)
      }
      for (const { version } of withSurplus) this.#candidates.addSurplus(artifactDirectory, version)
    }
    return ok(undefined)
  }

  async #examine(directory: ListedDirectory): Promise<Result<Examined, Refusal>> {
    const { artifactDirectory } = directory
    const summaries = await this.#summarizeAll(directory)
    if (!summaries.ok) return summaries
    const ranking = this.#rules.rank(summaries.value)
    const removable: VersionSummary[] = []
    const covered = this.#limits.covers(artifactDirectory) ? summaries.value : []
    for (const [at, summary] of covered.entries()) {
      if ((at + 1) % VERSIONS_PER_STEP === 0) await this.#parts.pace.pause()
      if (this.#options.isCancelled()) return err(INTERRUPTED)
      const goes = await this.#rules.isRemovable(artifactDirectory, summary, ranking)
      if (!goes.ok) return goes
      if (goes.value) removable.push(summary)
    }
    const withSurplus = covered.filter(({ builds }) => builds > (this.#buildsMax ?? Infinity))
    return ok({ artifactDirectory, versions: summaries.value.length, removable, withSurplus })
  }

  async #keepNeeded(): Promise<Result<void, Refusal>> {
    const { isCancelled, onProgress } = this.#options
    let done = 0
    for await (const kept of this.#candidates.keepNeeded()) {
      if (isCancelled()) return err(INTERRUPTED)
      if (!kept.ok) return kept
      done += 1
      onProgress?.({ message: 'checking the dependencies of kept versions', done })
    }
    return ok(undefined)
  }

  #countCandidates(): Result<void, never> {
    for (const [artifactDirectory, versions] of this.#candidates.byArtifact) {
      for (const [version, amount] of versions) this.#count(artifactDirectory, version, amount)
    }
    return ok(undefined)
  }

  async #takeCandidates(cause: RemovalCause): Promise<Result<void, Refusal>> {
    const { repository } = this.#options
    for (const batch of batchesOf(this.#candidates.byArtifact)) {
      const ranked = await allOf(batch.map((each) => this.#rankAgain(each)))
      if (!ranked.ok) return ranked
      const taken = await allOf(
        ranked.value.map(({ artifactDirectory, ranking }) => {
          const versions = this.#stillRemovable(artifactDirectory, ranking)
          return this.#parts.remover.removeVersions(repository, artifactDirectory, versions, {
            cause,
          })
        }),
      )
      if (!taken.ok) return taken
    }
    return ok(undefined)
  }

  async #trimBuilds(): Promise<Result<BuildsReport | undefined, Refusal>> {
    const { repository, cause, isCancelled, onProgress } = this.#options
    const buildsMax = this.#buildsMax
    if (buildsMax === undefined) return ok(undefined)
    const surplus = new SurplusBuilds(this.#parts, {
      repository,
      buildsMax,
      cause,
      isInUse: (artifact) => this.#rules.isInUse(artifact),
      reasonToKeep: (artifact) => this.#candidates.reasonToKeepBuild(artifact),
      onNeeded: (needed) => this.#noteNeeded(needed),
    })
    for (const [done, { artifactDirectory, version }] of this.#candidates.withSurplus.entries()) {
      if (isCancelled()) return err(INTERRUPTED)
      onProgress?.({ message: 'applying the limit of builds to SNAPSHOT versions', done })
      const trimmed = await surplus.trim(artifactDirectory, version)
      if (!trimmed.ok) return trimmed
    }
    return ok(surplus.report)
  }

  #noteNeeded(needed: Needed): void {
    if (++this.#neededVersions <= LISTED_MAX) this.#needed.push(needed)
  }

  /** Also keeps the needs of versions that have come into use, before any of its batch goes. */
  async #rankAgain(
    artifactDirectory: string,
  ): Promise<Result<{ artifactDirectory: string; ranking: Ranking }, Refusal>> {
    const summaries = await this.#summarizeAll(this.#keyOf(artifactDirectory))
    if (!summaries.ok) return summaries
    const ranking = this.#rules.rank(summaries.value)
    for (const summary of summaries.value) {
      if (!this.#candidates.has(artifactDirectory, summary.version)) continue
      const checked = await this.#checkAgain(artifactDirectory, summary, ranking)
      if (!checked.ok) return checked
    }
    return ok({ artifactDirectory, ranking })
  }

  /** Judges the very records that are removed. */
  async *#stillRemovable(artifactDirectory: string, ranking: Ranking): Stream<VersionFiles> {
    for await (const found of this.#versionsIn(this.#keyOf(artifactDirectory))) {
      if (!found.ok) return yield found
      const { version, files } = found.value
      if (!this.#candidates.has(artifactDirectory, version)) continue
      const summary = await this.#rules.summarize(artifactDirectory, version, files)
      if (!summary.ok) return yield summary
      const goes = await this.#checkAgain(artifactDirectory, summary.value, ranking)
      if (!goes.ok) return yield goes
      if (!goes.value) continue
      this.#count(artifactDirectory, version, summary.value.amount)
      this.#options.onProgress?.({ message: 'removing versions', done: this.#versions })
      yield found
    }
  }

  /** Whether a candidate still goes. If it has come into use during a long run, its needs stay. */
  async #checkAgain(
    artifactDirectory: string,
    summary: VersionSummary,
    ranking: Ranking,
  ): Promise<Result<boolean, Refusal>> {
    const goes = await this.#rules.isRemovable(artifactDirectory, summary, ranking)
    if (!goes.ok || goes.value) return goes
    const kept = await this.#candidates.keep(artifactDirectory, summary.version)
    return kept.ok ? goes : kept
  }

  #count(artifactDirectory: string, version: string, amount: Amount): void {
    this.#versions += 1
    this.#taken = addAmounts(this.#taken, amount)
    if (this.#listed.length >= LISTED_MAX) return
    this.#listed.push({ artifact: versionName(artifactDirectory, version), bytes: amount.bytes })
  }

  #keyOf(artifactDirectory: string): ArtifactKey {
    return { repository: this.#options.repository.name, artifactDirectory }
  }

  async #summarizeAll(
    key: ArtifactKey | ListedDirectory,
  ): Promise<Result<VersionSummary[], Refusal>> {
    const summaries: VersionSummary[] = []
    for await (const found of this.#versionsIn(key)) {
      if (!found.ok) return found
      const { version, files } = found.value
      const summary = await this.#rules.summarize(key.artifactDirectory, version, files)
      if (!summary.ok) return summary
      if (summaries.length % VERSIONS_PER_STEP === 0) await this.#parts.pace.pause()
      summaries.push(summary.value)
    }
    return ok(summaries)
  }

  /** Leaves out versions that only have Ivy's layout, since nothing tells which are needed. */
  async *#versionsIn(key: ArtifactKey | ListedDirectory): Stream<WholeVersion> {
    const { isCancelled } = this.#options
    for await (const found of wholeVersionsIn(this.#parts, key)) {
      if (!found.ok) return yield found
      if (isCancelled()) return yield err(INTERRUPTED)
      if (found.value.files.some(({ sortKey }) => withCoordinates(parseLayout(sortKey))))
        yield found
    }
  }
}

/** The directories of the artifacts that are taken together. */
function* batchesOf(byArtifact: Candidates['byArtifact']): Generator<readonly string[]> {
  let batch: string[] = []
  let count = 0
  for (const [artifactDirectory, { size }] of byArtifact) {
    if (size === 0) continue
    if (count > 0 && count + size > TAKEN_AT_ONCE) {
      yield batch
      batch = []
      count = 0
    }
    batch.push(artifactDirectory)
    count += size
  }
  yield batch
}

/** Waits for all, so that no write follows the report of a failure. */
async function allOf<T>(
  tasks: readonly Promise<Result<T, Refusal>>[],
): Promise<Result<T[], Refusal>> {
  await Promise.allSettled(tasks)
  const values: T[] = []
  for (const result of await Promise.all(tasks)) {
    if (!result.ok) return result
    values.push(result.value)
  }
  return ok(values)
}

/** The `aether` command of 0.6.0 prints warnings, but nothing else about `surplus`. */
function warningsOnBuilds(surplus: BuildsReport | undefined): readonly string[] {
  if (!surplus?.builds) return []
  const builds = `${showCount(surplus.builds, 'old build')} (${showBytes(surplus.bytes)})`
  return [
    `A manual cleanup moves ${builds} beyond snapshot-builds-max to the trash. ` +
      "A deploy deletes its version's old builds permanently, and without exemptions.",
  ]
}
