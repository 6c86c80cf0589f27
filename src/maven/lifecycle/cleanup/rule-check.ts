import { boundedMap } from '../../../base/bounded-map.ts'
import type { Plan } from '../../../base/plan.ts'
import { parseDuration } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { isComplete, isDamaged, isNamed } from '../../model/completeness.ts'
import type { FileFact } from '../../model/file-fact.ts'
import { parseLayout } from '../../model/layout.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import type { DownloadPolicy } from '../../policy/download-policy.ts'
import type { CountGaps } from '../../policy/usage/count-gaps.ts'
import type { DownloadStore } from '../../policy/usage/download-store.ts'
import {
  importedDownloadMs,
  lastImportMs,
  uncountedUntilMs,
} from '../../policy/usage/imported-use.ts'
import { type Candidate, reasonToKeep } from '../../repositories/cleanup-rules.ts'
import type { HostedRepository, Repositories } from '../../repositories/repository.ts'
import type { Amount } from '../../store/entry-move.ts'
import { factOf } from '../../store/fact-entry.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { decodeRecord, type FileRecord } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import { readIsComplete } from '../../store/stored-completeness.ts'
import type { Tree } from '../../store/tree.ts'
import { isRecent } from '../../write/deploy/replacement.ts'
import type { Journal } from '../../write/journal.ts'
import { JarsInUse, type JarsInUseParts } from './jars-in-use.ts'
import { Ranking } from './ranking.ts'
import { readReleasedMs } from './released-snapshot.ts'
import { IN_USE } from './surplus-builds.ts'

export type RuleCheckParts = JarsInUseParts & {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly journal: Journal
  readonly repositories: Repositories
  readonly policy: DownloadPolicy
  readonly downloads: DownloadStore
  readonly gaps: CountGaps
  /** Writes this node's download counts, and reports whether all were written. */
  readonly flushDownloads: () => Promise<boolean>
}

export type RuleCheckOptions = {
  /** The repository, with the rules to apply. */
  readonly repository: HostedRepository
  /**
   * True for an automatic run. It treats a deploy as in progress for an hour after its last file,
   * unless the client's metadata upload has marked the version as complete.
   */
  readonly isScheduled: boolean
  /** Collects what a dry run would remove, or limits a run to that. */
  readonly plan?: Plan | undefined
}

/**
 * The facts about a version that the rules need. The summaries of a whole artifact fit into memory.
 */
export type VersionSummary = {
  readonly version: string
  readonly amount: Amount
  /**
   * Number of distinct versions in the file names. For a SNAPSHOT, this is the number of builds.
   */
  readonly builds: number
  /**
   * True if builds can resolve the version: it is complete or marked as complete, and is neither
   * quarantined nor blocked.
   */
  readonly isUsable: boolean
  readonly isRestored: boolean
  readonly deploy: DeployState
  readonly deployedMs: number
  readonly importedDownloadMs: number
  readonly countedSinceMs: number
}

/**
 * The progress of a version's deploy. `lacks-files` is a recent deploy without a POM or main file.
 * It counts as in progress only if the artifact has a usable version of the same kind (release or
 * SNAPSHOT). Otherwise the artifact is assumed to be published without POMs.
 */
type DeployState = 'finished' | 'under-way' | 'lacks-files'

/** Limit on cached publication ids, which take a few megabytes. */
const PUBLICATIONS_MAX = 50_000

const UNWRITTEN_COUNTS = refusal(
  'unavailable',
  'Nothing was cleaned up: the latest download counts could not be written, so versions in use could be mistaken for unused versions. See aether cluster status.',
)

/**
 * Applies a repository's rules to individual versions, ignoring the dependencies between versions.
 */
export class RuleCheck {
  readonly #parts: RuleCheckParts
  readonly #options: RuleCheckOptions
  #countedSinceMs = 0
  #otherFilesCountedSinceMs = 0
  /** Publications known to be finished, so that the modules of a release share one lookup. */
  readonly #finishedPublications = boundedMap<string, true>(PUBLICATIONS_MAX)
  /**
   * The last time at which download counts were lost. Any version may have been downloaded then.
   */
  #lastCountGapMs = 0
  readonly inUse: JarsInUse

  constructor(parts: RuleCheckParts, options: RuleCheckOptions) {
    this.#parts = parts
    const { raw, keepFilesAge, keepFilesUsed } = options.repository
    // A raw file can look like a Maven version by chance, and then has a version's protections.
    const asVersionRules = raw ? { keepAge: keepFilesAge, keepUsed: keepFilesUsed } : {}
    this.#options = { ...options, repository: { ...asVersionRules, ...options.repository } }
    this.inUse = new JarsInUse(parts)
  }

  /** Reads the periods that the download counts cover. Must be called before the other methods. */
  async readCountedPeriods(): Promise<Result<void, Refusal>> {
    const { store, downloads, gaps, flushDownloads } = this.#parts
    if (this.#options.repository.keepUsed === undefined) return ok(undefined)
    if (!(await flushDownloads())) return err(UNWRITTEN_COUNTS)
    const [since, otherSince, gap] = await Promise.all([
      downloads.sinceMs(),
      downloads.otherFilesSinceMs(),
      gaps.lastMs(),
    ])
    if (!since.ok) return since
    if (!otherSince.ok) return otherSince
    if (!gap.ok) return gap
    this.#otherFilesCountedSinceMs = otherSince.value ?? store.nowMs()
    this.#countedSinceMs = since.value ?? store.nowMs()
    this.#lastCountGapMs = gap.value ?? 0
    return ok(undefined)
  }

  get warnings(): readonly string[] {
    if (this.#lastCountGapMs === 0) return []
    const keepUsedMs = parseDuration(this.#options.repository.keepUsed ?? '') ?? 0
    const isGapRecent = this.#lastCountGapMs + keepUsedMs > this.#parts.store.nowMs()
    if (!isGapRecent) return []
    const cause = `On ${formatUtcDate(this.#lastCountGapMs)}, a node could not save its download counts.`
    return [
      `${cause} Until those counts are saved, the keep-used rule assumes that every version was downloaded on ${formatUtcDate(this.#lastCountGapMs)}.`,
    ]
  }

  async summarize(
    artifactDirectory: string,
    version: string,
    files: readonly Entry[],
  ): Promise<Result<VersionSummary, Refusal>> {
    const records: FileRecord[] = []
    const facts: FileFact[] = []
    for (const { sortKey, value } of files) {
      const record = decodeRecord(value)
      const fact = factOf(sortKey, record)
      records.push(record)
      if (fact !== undefined) facts.push(fact)
    }
    const key = { repository: this.#options.repository.name, artifactDirectory }
    const isListed = await readIsComplete(this.#parts.store, key, version, facts)
    if (!isListed.ok) return isListed
    const deploy = await this.#readDeployState(artifactDirectory, version, facts, records)
    if (!deploy.ok) return deploy
    const block = this.#parts.policy.blockOnVersion(artifactDirectory, version, facts)
    const hasOtherFiles = files.some(({ sortKey }) => parseLayout(sortKey).kind === 'other')
    const sinceMs = hasOtherFiles ? this.#otherFilesCountedSinceMs : this.#countedSinceMs
    const bytes = records.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    return ok({
      version,
      amount: { files: records.length, bytes },
      builds: new Set(facts.map(({ fileVersion }) => fileVersion)).size,
      isUsable: isListed.value && !isDamaged(facts) && block === undefined,
      isRestored: records.some(({ isRestored }) => isRestored),
      deploy: deploy.value,
      deployedMs: newestTimeMs(records),
      importedDownloadMs: importedDownloadMs(records),
      countedSinceMs: uncountedUntilMs(records, sinceMs),
    })
  }

  /** Ranks an artifact's versions. `summaries` must include all of them. */
  rank(summaries: readonly VersionSummary[]): Ranking {
    const ranking = new Ranking(this.#options.repository.keepVersions ?? 1)
    for (const { version, isUsable } of summaries) ranking.add(version, isUsable)
    return ranking
  }

  /** Returns why the version stays, or undefined if the rules remove it. */
  async reasonToKeep(
    artifactDirectory: string,
    summary: VersionSummary,
    ranking: Ranking,
  ): Promise<Result<string | undefined, Refusal>> {
    const { repository } = this.#options
    const { name, keepVersions = 1, keepUsed, dropReleasedSnapshots } = repository
    const { version, deploy } = summary
    const inUse = await this.inUse.read()
    if (!inUse.ok) return inUse
    const isDeploying =
      deploy === 'under-way' || (deploy === 'lacks-files' && ranking.hasUsable(version))
    if (inUse.value.versions.has(versionName(artifactDirectory, version))) return ok(IN_USE)
    const preliminary: Candidate = {
      version,
      isNewest: ranking.isNewest(version),
      isAmongNewest: ranking.isInTop(keepVersions, version),
      deployedMs: summary.deployedMs,
      downloadedMs: laterTime(summary.importedDownloadMs, this.#lastCountGapMs),
      countedSinceMs: summary.countedSinceMs,
      // Assume the value that favours removal until the release is looked up.
      releasedMs: 0,
    }
    const nowMs = this.#options.plan?.timeMs ?? this.#parts.store.reachedMs()
    // Skip the lookups below if the version is kept anyway. They can only add reasons to keep it.
    const reason = reasonToKeep(repository, preliminary, nowMs)
    if (reason !== undefined || isDeploying) return ok(reason ?? 'its deploy may be in progress')
    const key = { repository: name, artifactDirectory, version }
    const downloads = keepUsed === undefined ? ok(undefined) : await this.#parts.downloads.of(key)
    if (!downloads.ok) return downloads
    const released = dropReleasedSnapshots ? await readReleasedMs(this.#parts, key) : ok(undefined)
    if (!released.ok) return released
    const downloadedMs = laterTime(downloads.value?.lastMs, preliminary.downloadedMs)
    const candidate = { ...preliminary, downloadedMs, releasedMs: released.value }
    return ok(reasonToKeep(repository, candidate, nowMs))
  }

  async #readDeployState(
    artifactDirectory: string,
    version: string,
    facts: readonly FileFact[],
    records: readonly FileRecord[],
  ): Promise<Result<DeployState, Refusal>> {
    const { isScheduled } = this.#options
    const nowMs = this.#parts.store.reachedMs()
    for (const { publication: id } of records) {
      if (id === undefined || this.#finishedPublications.has(id)) continue
      const publication = await this.#parts.journal.read(id)
      if (!publication.ok) return publication
      if (publication.value?.isFinished === false) return ok('under-way')
      this.#finishedPublications.set(id, true)
    }
    // A running import may still add versions that need this version.
    const importMs = isScheduled ? lastImportMs(records) : 0
    if (importMs > 0 && isRecent({ timeMs: importMs }, [], nowMs)) return ok('under-way')
    const timeMs = newestTimeMs(facts)
    if (!isRecent({ timeMs }, [], nowMs)) return ok('finished')
    const build = facts.findLast((file) => file.timeMs === timeMs)?.fileVersion ?? version
    const files = facts.filter((file) => file.fileVersion === build || file.assigned)
    if (isComplete(files) && !isScheduled) return ok('finished')
    const isMarked = await this.#isMarkedComplete(artifactDirectory, build, files)
    if (!isMarked.ok) return isMarked
    if (isMarked.value) return ok('finished')
    return ok(isScheduled ? 'under-way' : 'lacks-files')
  }

  async #isMarkedComplete(
    artifactDirectory: string,
    version: string,
    files: readonly FileFact[],
  ): Promise<Result<boolean, Refusal>> {
    const key = {
      partitionKey: partitionKeyOf(this.#options.repository.name, artifactDirectory),
      path: artifactDirectory,
    }
    const found = await this.#parts.store.mark(key, version)
    return found.ok ? ok(isNamed(files, found.value.mark)) : found
  }
}

/** Returns the later of two times, or undefined if both are missing or 0, which means never. */
function laterTime(aMs = 0, bMs = 0): number | undefined {
  return Math.max(aMs, bMs) || undefined
}
