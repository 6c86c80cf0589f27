import { err, ok, type Result } from '../../../base/result.ts'
import { neededBySites } from '../../bundles/site-needs.ts'
import type { Needed } from '../../dependencies/stored-needs.ts'
import { parseLayout } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { withCoordinates } from '../../model/version-membership.ts'
import { hasFileRules } from '../../repositories/cleanup-rules.ts'
import { warningsOn } from '../../repositories/warnings.ts'
import { type Amount, addAmounts, NOTHING } from '../../store/entry-move.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { mapAhead, type Values, walkAllDirectories } from '../../store/read-ahead.ts'
import { checkNotRestoring } from '../../store/restore-state.ts'
import type { Stream, VersionFiles } from '../../store/walk.ts'
import { streamWholeVersions, type WholeVersion } from '../../store/whole-versions.ts'
import type { RemovalCause } from '../../write/removal.ts'
import { Candidates, type CandidatesParts } from './candidates.ts'
import { type ExpiredFiles, FileExpiry, type FileExpiryParts, INTERRUPTED } from './file-expiry.ts'
import { KeptList } from './kept-list.ts'
import type { SelectChanged, Selection } from './kept-versions.ts'
import type { NeededBuilds } from './needed-builds.ts'
import type { Ranking } from './ranking.ts'
import { RuleCheck, type RuleCheckOptions, type VersionSummary } from './rule-check.ts'
import { RuleLimits, warnOfRawFiles } from './rule-limits.ts'
import { type BuildsReport, LISTED_MAX, RESTORED, SurplusBuilds } from './surplus-builds.ts'
import { warnOfUnreadable } from './unreadable-poms.ts'

export type CleanupParts = FileExpiryParts & CandidatesParts

export type CleanupOptions = RuleCheckOptions & {
  /** The cause recorded for the versions moved to the trash. Undefined for a dry run. */
  readonly cause: RemovalCause | undefined
  readonly isCancelled: () => boolean
  /** Set to apply only the build limit, to `versions`. See `BuildLimit`. */
  readonly limitOnly?: {
    readonly versions: readonly Selection[]
    readonly builds: NeededBuilds
    readonly selectChanged: SelectChanged
  }
  /** Reports progress. `done` counts versions, and restarts with each step. */
  readonly onProgress?: ((progress: { message: string; done: number }) => void) | undefined
}

export type CleanupReport = Amount & {
  /** Number of versions that were removed, or would be. `files` and `bytes` are their totals. */
  readonly versions: number
  readonly keptVersions: number
  /** The first `LISTED_MAX` removed versions. */
  readonly listed: readonly { readonly artifact: string; readonly bytes: number }[]
  /** Present if `snapshot_builds_max` was applied to the kept versions. */
  readonly surplus: BuildsReport | undefined
  /** Number of versions and builds that are kept only because something needs them. */
  readonly neededVersions: number
  /** The first `LISTED_MAX` needed versions and builds. */
  readonly needed: readonly Needed[]
  /** For a dry run, the first `LISTED_MAX` other versions and files that stay. */
  readonly kept: readonly Needed[]
  /** Present if there are rules for files. */
  readonly expired: ExpiredFiles | undefined
  /** The first `LISTED_MAX` kept versions whose needs had to be guessed. */
  readonly unreadable: readonly Needed[]
  readonly warnings: readonly string[]
}

/**
 * Limit on the versions in a batch, whose artifacts are removed concurrently. Their writes share
 * disk syncs, and delay deploys no more than one large artifact would. An artifact with more
 * candidates is a batch of its own.
 */
const BATCH_VERSIONS_MAX = 32

/** Versions checked between pauses that let requests run, about a millisecond of work. */
const VERSIONS_PER_STEP = 32

/** A version, and why the rules do not apply to it, if they do not. */
type Summary = VersionSummary & { readonly exemption: string | undefined }

/** An artifact with its version count, and the versions that no rule keeps. */
type ExaminedArtifact = {
  readonly artifactDirectory: string
  readonly versions: number
  readonly removable: readonly VersionSummary[]
  readonly withSurplus: readonly VersionSummary[]
}

/**
 * One run of a repository's cleanup rules. It finds the versions that no rule keeps, excludes the
 * versions that kept versions need, and removes the rest. An interrupted run leaves each version
 * either in the repository or in the trash, and the next run continues.
 */
export class Cleanup {
  readonly #parts: CleanupParts
  readonly #options: CleanupOptions
  readonly #limits: RuleLimits
  readonly #rules: RuleCheck
  readonly #candidates: Candidates
  readonly #listed: { artifact: string; bytes: number }[] = []
  readonly #needed: Needed[] = []
  readonly #kept: KeptList
  #removedAmount = NOTHING
  #removedVersions = 0
  #examinedVersions = 0
  #neededVersions = 0

  constructor(parts: CleanupParts, options: CleanupOptions) {
    this.#parts = parts
    this.#options = options
    this.#limits = new RuleLimits(options.repository)
    this.#rules = new RuleCheck(parts, options)
    this.#kept = new KeptList(options)
    const { repository, limitOnly } = options
    const onNeeded = (needed: Needed) => this.#noteNeeded(needed)
    this.#candidates = new Candidates(parts, repository.name, onNeeded, limitOnly?.builds)
  }

  /** The build limit for this run. The daily run leaves it to `BuildLimit`. */
  get #buildsMax(): number | undefined {
    const { repository, isScheduled, limitOnly } = this.#options
    return isScheduled && !limitOnly ? undefined : repository.snapshotBuildsMax
  }

  async run(): Promise<Result<CleanupReport, Refusal>> {
    const { repository, cause, limitOnly } = this.#options
    // `Removal` checks this too, but the restore may finish after the candidates are chosen.
    const allowed = checkNotRestoring(this.#parts.hosting)
    if (!allowed.ok) return allowed
    const sites = await neededBySites(this.#parts, repository.name)
    if (!sites.ok) return sites
    this.#candidates.protect(sites.value)
    const counted = limitOnly ? ok(undefined) : await this.#rules.readCountedPeriods()
    if (!counted.ok) return counted
    const found = await this.#findCandidates()
    if (!found.ok) return found
    const kept = await this.#keepNeeded()
    if (!kept.ok) return kept
    const removed =
      cause === undefined ? this.#reportCandidates() : await this.#removeCandidates(cause)
    if (!removed.ok) return removed
    const surplus = await this.#trimBuilds()
    if (!surplus.ok) return surplus
    const expired = await this.#expireFiles()
    if (!expired.ok) return expired
    const hasNoVersions = !limitOnly && this.#examinedVersions === 0
    return ok({
      ...this.#removedAmount,
      versions: this.#removedVersions,
      keptVersions: this.#examinedVersions - this.#removedVersions,
      listed: this.#listed,
      surplus: surplus.value,
      neededVersions: this.#neededVersions,
      needed: this.#needed,
      kept: this.#kept.listed,
      expired: expired.value,
      unreadable: this.#candidates.unreadable,
      warnings: [
        ...warningsOn(repository),
        ...this.#limits.warnings,
        ...this.#limits.exemptionWarnings,
        ...(hasNoVersions ? await warnOfRawFiles(this.#parts, repository) : []),
        ...this.#rules.warnings,
        ...this.#candidates.warnings,
        ...warnOfUnreadable(this.#candidates.unreadable),
      ],
    })
  }

  async #findCandidates(): Promise<Result<void, Refusal>> {
    const { repository, onProgress, limitOnly } = this.#options
    const directories: Values<Selection> =
      limitOnly?.versions.map(ok) ?? walkAllDirectories(this.#parts.tree, repository.name)
    for await (const examined of mapAhead(directories, (each) => this.#examine(each))) {
      if (!examined.ok) return examined
      const { artifactDirectory, versions, removable, withSurplus } = examined.value
      if (versions === 0) continue
      this.#limits.note(artifactDirectory)
      this.#examinedVersions += versions
      onProgress?.({ message: 'examining versions', done: this.#examinedVersions })
      for (const { version, amount, isRestored } of removable) {
        const artifact = versionName(artifactDirectory, version)
        if (isRestored) this.#noteNeeded({ artifact, reason: RESTORED })
        else this.#candidates.add(artifactDirectory, version, amount)
      }
      for (const { version } of withSurplus) this.#candidates.addSurplus(artifactDirectory, version)
    }
    return ok(undefined)
  }

  async #examine(directory: Selection): Promise<Result<ExaminedArtifact, Refusal>> {
    const { artifactDirectory } = directory
    const summaries = await this.#summarizeAll(directory)
    if (!summaries.ok) return summaries
    const ranking = this.#rules.rank(summaries.value)
    const removable: VersionSummary[] = []
    for (const [at, summary] of this.#options.limitOnly ? [] : summaries.value.entries()) {
      if ((at + 1) % VERSIONS_PER_STEP === 0) await this.#parts.pace.pause()
      if (this.#options.isCancelled()) return err(INTERRUPTED)
      const { version, exemption } = summary
      const reason = exemption
        ? ok(exemption)
        : await this.#rules.reasonToKeep(artifactDirectory, summary, ranking)
      if (!reason.ok) return reason
      if (reason.value === undefined) removable.push(summary)
      else this.#kept.add(versionName(artifactDirectory, version), reason.value, !!exemption)
    }
    const buildsMax = this.#buildsMax ?? Infinity
    const withSurplus = summaries.value.filter((each) => !each.exemption && each.builds > buildsMax)
    return ok({ artifactDirectory, versions: summaries.value.length, removable, withSurplus })
  }

  async #keepNeeded(): Promise<Result<void, Refusal>> {
    const { isCancelled, onProgress, limitOnly } = this.#options
    let done = 0
    for await (const kept of this.#candidates.keepNeeded(limitOnly?.selectChanged)) {
      if (isCancelled()) return err(INTERRUPTED)
      if (!kept.ok) return kept
      done += 1
      onProgress?.({ message: 'checking the dependencies of kept versions', done })
    }
    return ok(undefined)
  }

  #reportCandidates(): Result<void, never> {
    for (const [artifactDirectory, versions] of this.#candidates.byArtifact) {
      for (const [version, amount] of versions) {
        this.#options.plan?.admit(artifactDirectory, version, amount.files, amount.bytes)
        this.#addToReport(artifactDirectory, version, amount)
      }
    }
    return ok(undefined)
  }

  async #removeCandidates(cause: RemovalCause): Promise<Result<void, Refusal>> {
    const { repository } = this.#options
    for (const batch of batchesOf(this.#candidates.byArtifact)) {
      const ranked = await collectResults(batch.map((each) => this.#rankAgain(each)))
      if (!ranked.ok) return ranked
      const removed = await collectResults(
        ranked.value.map(({ artifactDirectory, ranking }) => {
          const versions = this.#stillRemovable(artifactDirectory, ranking)
          return this.#parts.remover.removeVersions(repository, artifactDirectory, versions, {
            cause,
          })
        }),
      )
      if (!removed.ok) return removed
    }
    return ok(undefined)
  }

  async #trimBuilds(): Promise<Result<BuildsReport | undefined, Refusal>> {
    const { repository, cause, plan, isCancelled, onProgress } = this.#options
    const buildsMax = this.#buildsMax
    if (buildsMax === undefined) return ok(undefined)
    const surplus = new SurplusBuilds(this.#parts, {
      repository,
      buildsMax,
      cause,
      plan,
      isInUse: (artifact) => this.#rules.inUse.has(artifact),
      reasonToKeep: (...build) => this.#candidates.reasonToKeepBuild(...build),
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

  async #expireFiles(): Promise<Result<ExpiredFiles | undefined, Refusal>> {
    const { repository, limitOnly } = this.#options
    if (limitOnly || !hasFileRules(repository)) return ok(undefined)
    const options = { ...this.#options, limits: this.#limits, kept: this.#kept }
    return new FileExpiry(this.#parts, options).run()
  }

  #noteNeeded(needed: Needed): void {
    this.#neededVersions += 1
    if (this.#neededVersions <= LISTED_MAX) this.#needed.push(needed)
  }

  /**
   * Ranks an artifact's versions again. Before anything in the batch is removed, also keeps the
   * candidates that have come into use, and their needs.
   */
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

  /**
   * Yields the candidates that are still removable, checking the exact records that will be
   * removed.
   */
  async *#stillRemovable(artifactDirectory: string, ranking: Ranking): Stream<VersionFiles> {
    for await (const found of this.#readVersions(this.#keyOf(artifactDirectory))) {
      if (!found.ok) return yield found
      const { version, files } = found.value
      if (!this.#candidates.has(artifactDirectory, version)) continue
      const summary = await this.#rules.summarize(artifactDirectory, version, files)
      if (!summary.ok) return yield summary
      const shouldRemove = await this.#checkAgain(artifactDirectory, summary.value, ranking)
      if (!shouldRemove.ok) return yield shouldRemove
      if (!shouldRemove.value) continue
      this.#addToReport(artifactDirectory, version, summary.value.amount)
      this.#options.onProgress?.({ message: 'removing versions', done: this.#removedVersions })
      yield found
    }
  }

  /**
   * Reports whether a candidate is still removable. If it has come into use during a long run,
   * keeps it and its needs.
   */
  async #checkAgain(
    artifactDirectory: string,
    summary: VersionSummary,
    ranking: Ranking,
  ): Promise<Result<boolean, Refusal>> {
    const reason = await this.#rules.reasonToKeep(artifactDirectory, summary, ranking)
    if (!reason.ok) return reason
    const { version, amount, isRestored } = summary
    const isPlanned =
      this.#options.plan?.admit(artifactDirectory, version, amount.files, amount.bytes) ?? true
    if (reason.value === undefined && !isRestored && isPlanned) return ok(true)
    const kept = await this.#candidates.keep(artifactDirectory, version)
    return kept.ok ? ok(false) : kept
  }

  #addToReport(artifactDirectory: string, version: string, amount: Amount): void {
    this.#removedVersions += 1
    this.#removedAmount = addAmounts(this.#removedAmount, amount)
    if (this.#listed.length >= LISTED_MAX) return
    this.#listed.push({ artifact: versionName(artifactDirectory, version), bytes: amount.bytes })
  }

  #keyOf(artifactDirectory: string): ArtifactKey {
    return { repository: this.#options.repository.name, artifactDirectory }
  }

  async #summarizeAll(key: Selection): Promise<Result<Summary[], Refusal>> {
    const summaries: Summary[] = []
    for await (const found of this.#readVersions(key)) {
      if (!found.ok) return found
      const { version, files } = found.value
      const summary = await this.#rules.summarize(key.artifactDirectory, version, files)
      if (!summary.ok) return summary
      if (summaries.length % VERSIONS_PER_STEP === 0) await this.#parts.pace.pause()
      const paths = this.#options.repository.raw ? files.map(({ sortKey }) => sortKey) : []
      const exemption = this.#limits.reasonToSkip(key.artifactDirectory, version, paths)
      summaries.push({ ...summary.value, exemption })
    }
    return ok(summaries)
  }

  /**
   * Yields an artifact's versions. Skips versions stored only in Ivy's layout, because there is no
   * way to tell which are needed.
   */
  async *#readVersions(key: Selection): Stream<WholeVersion> {
    const { isCancelled } = this.#options
    for await (const found of streamWholeVersions(this.#parts, key, key.version)) {
      if (!found.ok) return yield found
      if (isCancelled()) return yield err(INTERRUPTED)
      const { files } = found.value
      const hasMavenLayout = files.some(({ sortKey }) => withCoordinates(parseLayout(sortKey)))
      if (hasMavenLayout) yield found
    }
  }
}

/** Groups the artifact directories into batches that are removed concurrently. */
function* batchesOf(byArtifact: Candidates['byArtifact']): Generator<readonly string[]> {
  let batch: string[] = []
  let count = 0
  for (const [artifactDirectory, { size }] of byArtifact) {
    if (size === 0) continue
    if (count > 0 && count + size > BATCH_VERSIONS_MAX) {
      yield batch
      batch = []
      count = 0
    }
    batch.push(artifactDirectory)
    count += size
  }
  yield batch
}

/**
 * Collects the results of all tasks. Waits for every task even after a failure, so that no write
 * happens after the failure is reported.
 */
async function collectResults<T>(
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
