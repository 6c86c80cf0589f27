import { parseDuration } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { neededBySites } from '../../bundles/site-needs.ts'
import type { SiteStoreParts } from '../../bundles/site-store.ts'
import type { Needed } from '../../dependencies/stored-needs.ts'
import { parseCoordinates } from '../../model/coordinates.ts'
import type { FileFact } from '../../model/file-fact.ts'
import { isComplete, isNamed, newestTimeMs } from '../../model/metadata/metadata.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { baseVersionOf } from '../../model/version.ts'
import type { DownloadPolicy } from '../../policy/download-policy.ts'
import type { CountGaps } from '../../policy/usage/count-gaps.ts'
import type { DownloadStore } from '../../policy/usage/download-store.ts'
import { dayOf } from '../../policy/usage/downloads.ts'
import {
  importedDownloadMs,
  lastImportMs,
  uncountedUntilMs,
} from '../../policy/usage/imported-use.ts'
import { type Candidate, isRemovable } from '../../repositories/cleanup-rules.ts'
import type { HostedRepository, Repositories } from '../../repositories/repository.ts'
import { warningsOn } from '../../repositories/warnings.ts'
import { type Amount, addAmounts, amountIn, NOTHING } from '../../store/entry-move.ts'
import { factsIn } from '../../store/facts.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { decodeRecord, type FileRecord } from '../../store/record.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { directoriesIn, type Stream, type VersionFiles, versionsIn } from '../../store/walk.ts'
import { isRecent } from '../../write/deploy/replacement.ts'
import type { RemovalCause } from '../../write/removal.ts'
import type { Remover } from '../../write/trash/remover.ts'
import { Candidates } from './candidates.ts'
import { Ranking } from './ranking.ts'
import { isReleasedSnapshot } from './released-snapshot.ts'
import { RuleLimits } from './rule-limits.ts'

export type CleanupParts = SiteStoreParts & {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly remover: Remover
  readonly policy: DownloadPolicy
  readonly downloads: DownloadStore
  readonly gaps: CountGaps
  /** Resolves with whether all counts of this node are written. */
  readonly flushDownloads: () => Promise<boolean>
  /** The coordinates of the jars that blueprints and services run. */
  readonly artifactsInUse: () => Promise<Result<readonly string[], Refusal>>
}

export type CleanupOptions = {
  /** The repository, with the rules to apply. */
  readonly repository: HostedRepository
  /** Under which versions go to the trash. Without one nothing is changed. */
  readonly cause: RemovalCause | undefined
  /**
   * Nobody has asked for this run, so a version that no client has named gets an hour to finish.
   */
  readonly isScheduled: boolean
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
  /** Of the kept versions, those that stay only because others need them. */
  readonly neededVersions: number
  /** The first `LISTED_MAX` of these. */
  readonly needed: readonly Needed[]
  readonly warnings: readonly string[]
}

/** Enough to check the rules by. The trash lists all. */
const LISTED_MAX = 1_000

/** A blueprint that is applied during a long run is protected after this time. */
const IN_USE_AGE_MS_MAX = 1_000

const INTERRUPTED = refusal('unavailable', 'The clean-up was interrupted.')

const UNWRITTEN_COUNTS = refusal(
  'unavailable',
  'The latest download counts could not be written, so versions in use would seem unused. Nothing was cleaned up. See aether cluster status.',
)

/** A version as its records describe it. */
type Examined = {
  readonly version: string
  readonly facts: readonly FileFact[]
  readonly records: readonly FileRecord[]
  /** Builds can resolve it: it is complete or was named, and is not blocked. */
  readonly isUsable: boolean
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
  readonly #candidates: Candidates
  readonly #listed: { artifact: string; bytes: number }[] = []
  readonly #needed: Needed[] = []
  #taken = NOTHING
  #versions = 0
  #allVersions = 0
  #neededVersions = 0
  #countedSinceMs = 0
  /** Any version may have been downloaded at this time, without a count. */
  #uncountedMs = 0
  #inUse: { readonly names: ReadonlySet<string>; readonly readMs: number } | undefined

  constructor(parts: CleanupParts, options: CleanupOptions) {
    this.#parts = parts
    this.#options = options
    this.#limits = new RuleLimits(options.repository)
    this.#candidates = new Candidates(parts, options.repository.name, (needed) => {
      if (++this.#neededVersions <= LISTED_MAX) this.#needed.push(needed)
    })
  }

  async run(): Promise<Result<CleanupReport, Refusal>> {
    const { repository } = this.#options
    const sites = await neededBySites(this.#parts, repository.name)
    if (!sites.ok) return sites
    this.#candidates.spare(sites.value)
    const counted = await this.#readCountedTimes()
    if (!counted.ok) return counted
    for await (const artifactDirectory of directoriesIn(this.#parts.tree, repository.name, '')) {
      const examined = artifactDirectory.ok
        ? await this.#applyRules(artifactDirectory.value)
        : artifactDirectory
      if (!examined.ok) return examined
    }
    const kept = await this.#keepNeeded()
    if (!kept.ok) return kept
    for (const artifactDirectory of this.#candidates.artifactDirectories) {
      const taken = await this.#take(artifactDirectory)
      if (!taken.ok) return taken
    }
    return ok({
      ...this.#taken,
      versions: this.#versions,
      keptVersions: this.#allVersions - this.#versions,
      listed: this.#listed,
      neededVersions: this.#neededVersions,
      needed: this.#needed,
      warnings: [
        ...warningsOn(repository),
        ...this.#limits.warnings,
        ...this.#warningsOnCounts(),
        ...this.#candidates.warnings,
      ],
    })
  }

  async #readCountedTimes(): Promise<Result<void, Refusal>> {
    const { store, downloads, gaps, flushDownloads } = this.#parts
    if (this.#options.repository.keepUsed === undefined) return ok(undefined)
    if (!(await flushDownloads())) return err(UNWRITTEN_COUNTS)
    const [since, gap] = await Promise.all([downloads.sinceMs(), gaps.lastMs()])
    if (!since.ok) return since
    if (!gap.ok) return gap
    this.#countedSinceMs = since.value ?? store.nowMs()
    this.#uncountedMs = gap.value ?? 0
    return ok(undefined)
  }

  #warningsOnCounts(): readonly string[] {
    const untilMs =
      this.#uncountedMs + (parseDuration(this.#options.repository.keepUsed ?? '') ?? 0)
    if (this.#uncountedMs === 0 || untilMs <= this.#parts.store.nowMs()) return []
    const what = `A node could not write its download counts on ${dayOf(this.#uncountedMs)}.`
    return [`${what} Until it has, keep-used counts every version as used on that day.`]
  }

  async #applyRules(artifactDirectory: string): Promise<Result<void, Refusal>> {
    const ranking = await this.#rank(artifactDirectory)
    if (!ranking.ok) return ranking
    if (ranking.value.isEmpty) return ok(undefined)
    this.#limits.note(artifactDirectory)
    const isCovered = this.#limits.covers(artifactDirectory)
    for await (const found of this.#versionsIn(artifactDirectory)) {
      if (!found.ok) return found
      this.#allVersions += 1
      this.#options.onProgress?.({ message: 'examining versions', done: this.#allVersions })
      const goes = isCovered
        ? await this.#isRemovable(artifactDirectory, found.value, ranking.value)
        : ok(false)
      if (!goes.ok) return goes
      if (goes.value) this.#candidates.add(artifactDirectory, found.value.version)
    }
    return ok(undefined)
  }

  async #keepNeeded(): Promise<Result<void, Refusal>> {
    const { isCancelled, onProgress } = this.#options
    let done = 0
    for await (const staying of this.#candidates.staying()) {
      if (isCancelled()) return err(INTERRUPTED)
      const kept = staying.ok ? await this.#candidates.keepNeedsOf(staying.value) : staying
      if (!kept.ok) return kept
      done += 1
      onProgress?.({ message: 'reading the POMs of versions that stay', done })
    }
    return ok(undefined)
  }

  async #take(artifactDirectory: string): Promise<Result<unknown, Refusal>> {
    const { repository, cause } = this.#options
    const ranking = await this.#rank(artifactDirectory)
    if (!ranking.ok) return ranking
    const removable = this.#removable(artifactDirectory, ranking.value)
    if (cause !== undefined) {
      return this.#parts.remover.removeVersions(repository, artifactDirectory, removable, { cause })
    }
    for await (const found of removable) if (!found.ok) return found
    return ok(undefined)
  }

  /** Applies the rules again, since a version may have come into use during a long run. */
  async *#removable(artifactDirectory: string, ranking: Ranking): Stream<VersionFiles> {
    const { repository, onProgress } = this.#options
    for await (const found of this.#versionsIn(artifactDirectory)) {
      if (!found.ok) return yield found
      const { version, files } = found.value
      if (!this.#candidates.has(artifactDirectory, version)) continue
      const goes = await this.#isRemovable(artifactDirectory, found.value, ranking)
      if (!goes.ok) return yield goes
      if (goes.value) {
        this.#count(versionName(artifactDirectory, version), amountIn(files))
        onProgress?.({ message: 'taking versions', done: this.#versions })
        yield found
        continue
      }
      const kept = await this.#candidates.keepNeedsOf({
        repository: repository.name,
        artifactDirectory,
        version,
      })
      if (!kept.ok) return yield kept
    }
  }

  async #rank(artifactDirectory: string): Promise<Result<Ranking, Refusal>> {
    const ranking = new Ranking(this.#options.repository.keepVersions ?? 1)
    for await (const found of this.#versionsIn(artifactDirectory)) {
      if (!found.ok) return found
      ranking.add(found.value.version, found.value.isUsable)
    }
    return ok(ranking)
  }

  async #isRemovable(
    artifactDirectory: string,
    examined: Examined,
    ranking: Ranking,
  ): Promise<Result<boolean, Refusal>> {
    const candidate = await this.#candidate(artifactDirectory, examined, ranking)
    if (!candidate.ok) return candidate
    return ok(isRemovable(this.#options.repository, candidate.value, this.#parts.store.reachedMs()))
  }

  #count(artifact: string, amount: Amount): void {
    this.#versions += 1
    this.#taken = addAmounts(this.#taken, amount)
    if (this.#listed.length < LISTED_MAX) this.#listed.push({ artifact, bytes: amount.bytes })
  }

  async *#versionsIn(artifactDirectory: string): Stream<Examined & VersionFiles> {
    const { store, policy } = this.#parts
    const { repository, isCancelled } = this.#options
    for await (const found of versionsIn(store, repository.name, artifactDirectory)) {
      if (!found.ok) return yield found
      if (isCancelled()) return yield err(INTERRUPTED)
      const { version, files } = found.value
      if (version === undefined) continue
      const facts = factsIn(files)
      const readable = facts.filter(({ quarantined }) => !quarantined)
      const isListed = isComplete(readable)
        ? ok(true)
        : await this.#isNamed(artifactDirectory, version, readable)
      if (!isListed.ok) return yield isListed
      const block = policy.blockOnVersion(artifactDirectory, version, facts)
      const records = files.map(({ value }) => decodeRecord(value))
      yield ok({ version, files, facts, records, isUsable: isListed.value && block === undefined })
    }
  }

  async #candidate(
    artifactDirectory: string,
    examined: Examined,
    ranking: Ranking,
  ): Promise<Result<Candidate, Refusal>> {
    const { version, facts, records } = examined
    const { name, keepVersions = 1, keepUsed, dropReleasedSnapshots } = this.#options.repository
    const key = { repository: name, artifactDirectory, version }
    const [isInUse, isDeploying, downloads, isReleased] = await Promise.all([
      this.#isInUse(versionName(artifactDirectory, version)),
      this.#isDeploying(artifactDirectory, examined, ranking),
      keepUsed === undefined ? ok(undefined) : this.#parts.downloads.of(key),
      dropReleasedSnapshots ? isReleasedSnapshot(this.#parts, key) : ok(false),
    ])
    if (!isInUse.ok) return isInUse
    if (!isDeploying.ok) return isDeploying
    if (!downloads.ok) return downloads
    if (!isReleased.ok) return isReleased
    const times = [downloads.value?.lastMs ?? 0, importedDownloadMs(records), this.#uncountedMs]
    return ok({
      isNewest: ranking.isNewest(version),
      isAmongNewest: ranking.isInTop(keepVersions, version),
      isBusy: isInUse.value || isDeploying.value,
      deployedMs: newestTimeMs(facts),
      downloadedMs: Math.max(...times) || undefined,
      countedSinceMs: uncountedUntilMs(records, this.#countedSinceMs),
      isReleased: isReleased.value,
    })
  }

  /** Whether more files may follow the version's last one. */
  async #isDeploying(
    artifactDirectory: string,
    { version, facts, records }: Examined,
    ranking: Ranking,
  ): Promise<Result<boolean, Refusal>> {
    const nowMs = this.#parts.store.reachedMs()
    // An import that is under way may have yet to bring the versions that need this one.
    const importMs = this.#options.isScheduled ? lastImportMs(records) : 0
    if (importMs > 0 && isRecent({ timeMs: importMs }, [], nowMs)) return ok(true)
    const timeMs = newestTimeMs(facts)
    if (!isRecent({ timeMs }, [], nowMs)) return ok(false)
    const build = facts.findLast((file) => file.timeMs === timeMs)?.fileVersion ?? version
    const files = facts.filter((file) => file.fileVersion === build || file.assigned)
    // An artifact of which no version is complete is published without POMs.
    const looksFinished = isComplete(files) || !ranking.hasUsable(version)
    if (looksFinished && !this.#options.isScheduled) return ok(false)
    const isNamed = await this.#isNamed(artifactDirectory, build, files)
    return isNamed.ok ? ok(!isNamed.value) : isNamed
  }

  async #isNamed(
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

  async #isInUse(name: string): Promise<Result<boolean, Refusal>> {
    const readMs = this.#parts.store.nowMs()
    if (this.#inUse === undefined || Math.abs(readMs - this.#inUse.readMs) > IN_USE_AGE_MS_MAX) {
      const read = await this.#parts.artifactsInUse()
      if (!read.ok) return read
      this.#inUse = { names: new Set(read.value.map(withBaseVersion)), readMs }
    }
    return ok(this.#inUse.names.has(name))
  }
}

/** `g:a:v` of the version that holds the file with these coordinates. */
function withBaseVersion(artifact: string): string {
  const parsed = parseCoordinates(artifact)
  if (!parsed.ok) return artifact
  const { groupId, artifactId, version } = parsed.value
  return `${groupId}:${artifactId}:${baseVersionOf(version)}`
}
