import { err, ok, type Result } from '../../base/result.ts'
import type { WriteAudit } from '../../slice/index.ts'
import type { Blocks } from '../blocks/blocks.ts'
import { isRecent } from '../deploy/replacement.ts'
import { factsIn } from '../metadata/facts.ts'
import { type FileFact, isComplete, isNamed, newestTimeMs } from '../metadata/metadata.ts'
import { parseCoordinates } from '../model/coordinates.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { versionName } from '../model/selector.ts'
import { baseVersionOf, isSnapshot } from '../model/version.ts'
import type { HostedRepository, Repositories } from '../repositories/repository.ts'
import { type Amount, addAmounts, amountIn, NOTHING } from '../store/entry-move.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { auditFiles, type ChangedFiles } from '../store/version-audit.ts'
import {
  directoriesIn,
  firstOf,
  type Stream,
  type VersionFiles,
  versionsIn,
} from '../store/walk.ts'
import type { Remover } from '../trash/remover.ts'
import type { Deletion } from '../trash/trash-index.ts'
import type { DownloadStore } from '../usage/download-store.ts'
import { type Candidate, isRemovable, NewestVersions } from './rules.ts'

export type CleanupParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly remover: Remover
  readonly blocks: Blocks
  readonly downloads: DownloadStore
  /** The coordinates of the jars that blueprints and services run. */
  readonly artifactsInUse: () => Promise<Result<readonly string[], Refusal>>
}

export type CleanupOptions = {
  /** With the rules to apply. */
  readonly repository: HostedRepository
  /** Under which versions go to the trash. Without one nothing is changed. */
  readonly deletion: Deletion | undefined
  /**
   * Nobody has asked for this run, so a version that no client has named gets an hour to finish.
   */
  readonly isScheduled: boolean
  readonly isCancelled: () => boolean
  /** Gets an entry for each version that is taken. */
  readonly audit: WriteAudit
  readonly onProgress?: ((report: CleanupReport) => void) | undefined
}

export type CleanupReport = Amount & {
  /** Versions that were taken, or would be. `files` and `bytes` are theirs. */
  readonly versions: number
  readonly keptVersions: number
  /** The first `LISTED_MAX` of them. */
  readonly listed: readonly { readonly artifact: string; readonly bytes: number }[]
}

/** Enough to check the rules by. The trash lists all. */
const LISTED_MAX = 1_000

/** A blueprint that is applied during a long run is protected after this time. */
const IN_USE_AGE_MS_MAX = 1_000

/** A version as its records describe it. */
type Examined = {
  readonly version: string
  readonly facts: readonly FileFact[]
  /** Builds can resolve it: it is complete or was named, and is not blocked. */
  readonly isUsable: boolean
}

/**
 * One run of a repository's rules. It reads each artifact twice, to find its newest versions and
 * to take the others, and never holds more than a few versions. An interrupted run leaves each
 * version in the repository or in the trash, and the next one goes on.
 */
export class Cleanup {
  readonly #parts: CleanupParts
  readonly #options: CleanupOptions
  readonly #listed: { artifact: string; bytes: number }[] = []
  #taken = NOTHING
  #versions = 0
  #keptVersions = 0
  #countedSinceMs = 0
  #inUse: { readonly names: ReadonlySet<string>; readonly readMs: number } | undefined

  constructor(parts: CleanupParts, options: CleanupOptions) {
    this.#parts = parts
    this.#options = options
  }

  get #report(): CleanupReport {
    const counts = { versions: this.#versions, keptVersions: this.#keptVersions }
    return { ...this.#taken, ...counts, listed: this.#listed }
  }

  async run(): Promise<Result<CleanupReport, Refusal>> {
    const { store, tree, downloads } = this.#parts
    const since = await downloads.sinceMs()
    if (!since.ok) return since
    this.#countedSinceMs = since.value ?? store.nowMs()
    for await (const home of directoriesIn(tree, this.#options.repository.name, '')) {
      const cleaned = home.ok ? await this.#cleanArtifact(home.value) : home
      if (!cleaned.ok) return cleaned
    }
    return ok(this.#report)
  }

  async #cleanArtifact(home: string): Promise<Result<unknown, Refusal>> {
    const { repository, deletion, audit } = this.#options
    const ranking = new Ranking(repository.keepVersions ?? 1)
    for await (const found of this.#versionsIn(home)) {
      if (!found.ok) return found
      ranking.add(found.value)
    }
    if (ranking.isEmpty) return ok(undefined)
    const removable = this.#removable(home, ranking)
    if (deletion !== undefined) {
      const event = { change: 'deleted', note: `deletion ${deletion.id}` } as const
      const onRemoved = (files: ChangedFiles) => auditFiles(audit, files, event)
      return this.#parts.remover.removeVersions(repository, home, removable, {
        deletion,
        onRemoved,
      })
    }
    for await (const found of removable) if (!found.ok) return found
    return ok(undefined)
  }

  async *#removable(home: string, ranking: Ranking): Stream<VersionFiles> {
    const { repository, onProgress } = this.#options
    for await (const found of this.#versionsIn(home)) {
      if (!found.ok) return yield found
      const candidate = await this.#candidate(home, found.value, ranking)
      if (!candidate.ok) return yield candidate
      const isTaken = isRemovable(repository, candidate.value, this.#parts.store.nowMs())
      if (isTaken) this.#count(versionName(home, found.value.version), amountIn(found.value.files))
      else this.#keptVersions += 1
      onProgress?.(this.#report)
      if (isTaken) yield found
    }
  }

  #count(artifact: string, amount: Amount): void {
    this.#versions += 1
    this.#taken = addAmounts(this.#taken, amount)
    if (this.#listed.length < LISTED_MAX) this.#listed.push({ artifact, bytes: amount.bytes })
  }

  async *#versionsIn(home: string): Stream<Examined & VersionFiles> {
    const { store, blocks } = this.#parts
    const { repository, isCancelled } = this.#options
    for await (const found of versionsIn(store, repository.name, home)) {
      if (!found.ok) return yield found
      if (isCancelled()) return yield err(refusal('unavailable', 'The clean-up was interrupted.'))
      const { version, files } = found.value
      if (version === undefined) continue
      const facts = factsIn(files)
      const readable = facts.filter(({ quarantined }) => !quarantined)
      const isListed = isComplete(readable)
        ? ok(true)
        : await this.#isNamed(home, version, readable)
      if (!isListed.ok) return yield isListed
      const block = blocks.onVersion(home, version) ?? facts.find((it) => blocks.onChecksum(it))
      yield ok({ version, files, facts, isUsable: isListed.value && block === undefined })
    }
  }

  async #candidate(
    home: string,
    examined: Examined,
    ranking: Ranking,
  ): Promise<Result<Candidate, Refusal>> {
    const { version, facts } = examined
    const { name, keepVersions = 1, keepUsed, dropReleasedSnapshots } = this.#options.repository
    const key = { repository: name, home, version }
    const [isInUse, isDeploying, downloads, isReleased] = await Promise.all([
      this.#isInUse(versionName(home, version)),
      this.#isDeploying(home, examined, ranking),
      keepUsed === undefined ? ok(undefined) : this.#parts.downloads.of(key),
      dropReleasedSnapshots ? this.#isReleased(home, version) : ok(false),
    ])
    if (!isInUse.ok) return isInUse
    if (!isDeploying.ok) return isDeploying
    if (!downloads.ok) return downloads
    if (!isReleased.ok) return isReleased
    return ok({
      isNewest: ranking.isInTop(1, version),
      isAmongNewest: ranking.isInTop(keepVersions, version),
      isBusy: isInUse.value || isDeploying.value,
      deployedMs: newestTimeMs(facts),
      downloadedMs: downloads.value?.lastMs,
      countedSinceMs: this.#countedSinceMs,
      isReleased: isReleased.value,
    })
  }

  /** Whether more files may follow the version's last one. */
  async #isDeploying(
    home: string,
    { version, facts }: Examined,
    ranking: Ranking,
  ): Promise<Result<boolean, Refusal>> {
    const timeMs = newestTimeMs(facts)
    if (!isRecent({ timeMs }, [], this.#parts.store.nowMs())) return ok(false)
    const build = facts.findLast((file) => file.timeMs === timeMs)?.fileVersion ?? version
    const files = facts.filter((file) => file.fileVersion === build || file.assigned)
    // An artifact of which no version is complete is published without POMs.
    const looksFinished = isComplete(files) || !ranking.hasUsable(version)
    if (looksFinished && !this.#options.isScheduled) return ok(false)
    const isNamed = await this.#isNamed(home, build, files)
    return isNamed.ok ? ok(!isNamed.value) : isNamed
  }

  async #isNamed(
    home: string,
    version: string,
    files: readonly FileFact[],
  ): Promise<Result<boolean, Refusal>> {
    const key = { partitionKey: `${this.#options.repository.name}/${home}`, path: home }
    const found = await this.#parts.store.mark(key, version)
    return found.ok ? ok(isNamed(files, found.value.mark)) : found
  }

  async #isReleased(home: string, version: string): Promise<Result<boolean, Refusal>> {
    const { store, repositories } = this.#parts
    if (!version.endsWith('-SNAPSHOT')) return ok(false)
    const release = version.slice(0, -'-SNAPSHOT'.length)
    for (const { name } of repositories.hosted()) {
      const found = await firstOf(versionsIn(store, name, home, release))
      if (!found.ok) return found
      if (found.value !== undefined && isComplete(factsIn(found.value.files))) return ok(true)
    }
    return ok(false)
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

/**
 * The newest versions of an artifact. Releases and SNAPSHOTs are ranked apart. Only usable ones
 * count if there are any, so that neither a broken deploy nor a blocked version pushes one out.
 */
class Ranking {
  readonly #releases: Lists
  readonly #snapshots: Lists

  constructor(count: number) {
    this.#releases = { usable: new NewestVersions(count), all: new NewestVersions(count) }
    this.#snapshots = { usable: new NewestVersions(count), all: new NewestVersions(count) }
  }

  get isEmpty(): boolean {
    return this.#releases.all.isEmpty && this.#snapshots.all.isEmpty
  }

  add({ version, isUsable }: Examined): void {
    const { usable, all } = this.#listsOf(version)
    all.add(version)
    if (isUsable) usable.add(version)
  }

  /** Whether any version of this one's kind is usable. */
  hasUsable(version: string): boolean {
    return !this.#listsOf(version).usable.isEmpty
  }

  isInTop(count: number, version: string): boolean {
    const { usable, all } = this.#listsOf(version)
    return (usable.isEmpty ? all : usable).isInTop(count, version)
  }

  #listsOf(version: string): Lists {
    return isSnapshot(version) ? this.#snapshots : this.#releases
  }
}

type Lists = { readonly usable: NewestVersions; readonly all: NewestVersions }

/** `g:a:v` of the version that holds the file with these coordinates. */
function withBaseVersion(artifact: string): string {
  const parsed = parseCoordinates(artifact)
  if (!parsed.ok) return artifact
  const { groupId, artifactId, version } = parsed.value
  return `${groupId}:${artifactId}:${baseVersionOf(version)}`
}
