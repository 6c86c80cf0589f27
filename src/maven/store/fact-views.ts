/** The views in which `FactSource` caches an artifact's entries. */
import { ok, type Result } from '../../base/result.ts'
import type { Weight } from '../../base/sampled-cache.ts'
import type { FileFact, VersionMark } from '../model/file-fact.ts'
import { summarizeVersion, type VersionSummary } from '../model/metadata/metadata.ts'
import {
  isNamedAfter,
  type RecentFacts,
  withoutOldBuilds,
} from '../model/metadata/recent-builds.ts'
import type { Refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import { type FactEntry, versionOfKey } from './fact-entry.ts'
import type { View } from './view-cache.ts'

/** Summaries of an artifact's versions that have files, by version. */
export type VersionList = ReadonlyMap<string, VersionSummary>

/**
 * Size of an empty view. It is not zero, so that requests for unknown artifacts cannot grow a cache
 * without limit.
 */
export const EMPTY_SIZE = 1

/** Fixed cost of a scan. An empty scan takes as long as reading this many entries. */
export const SCAN_COST = 10

/** Number of files below which dropping old builds is not worthwhile. */
const DROP_AT_FILES_MIN = 64

/** Size of a version summary, relative to the memory for the facts of one file. */
export const SUMMARY_SIZE = 0.25

/**
 * Maximum number of changed versions to track. Beyond it, one scan of the artifact is faster than
 * one scan per version.
 */
export const CHANGED_VERSIONS_MAX = 64

/** Maximum number of open releases per artifact. Rarely are two deployed at the same time. */
const OPEN_RELEASES_MAX = 4

/** All files and marks of an artifact, or of the version `only` if that is given. */
export class FilesView implements View<RecentFacts> {
  protected readonly artifactDirectory: string
  protected readonly files = new Map<string, FileFact>()
  protected readonly marks = new Map<string, VersionMark>()
  protected omittedUpTo: string | undefined
  protected omittedFiles = 0
  readonly #only: string | undefined
  #facts: RecentFacts | undefined

  constructor(artifactDirectory: string, only?: string) {
    this.artifactDirectory = artifactDirectory
    this.#only = only
  }

  get weight(): Weight {
    const { size } = this.files
    return { size: EMPTY_SIZE + size, cost: SCAN_COST + size + this.omittedFiles }
  }

  get value(): RecentFacts {
    this.#facts ??= {
      files: [...this.files.values()],
      marks: [...this.marks.values()],
      omittedUpTo: this.omittedUpTo,
    }
    return this.#facts
  }

  dependsOn(sortKey: string): boolean {
    if (!sortKey.startsWith(`${this.artifactDirectory}/`)) return false
    return this.#only === undefined || versionOfKey(this.artifactDirectory, sortKey) === this.#only
  }

  apply({ sortKey, file, mark }: FactEntry): boolean {
    if (file === undefined) this.files.delete(sortKey)
    else this.files.set(sortKey, file)
    if (mark === undefined) this.marks.delete(sortKey)
    else this.marks.set(sortKey, mark)
    this.invalidateValue()
    return true
  }

  async complete(): Promise<Result<RecentFacts, Refusal>> {
    return ok(this.value)
  }

  protected invalidateValue(): void {
    this.#facts = undefined
  }
}

/**
 * The files and marks of one version, without old SNAPSHOT builds. A scan that fills this view must
 * apply the marks first.
 */
export class RecentView extends FilesView {
  readonly #version: string
  #dropAtFiles = DROP_AT_FILES_MIN

  constructor(artifactDirectory: string, version: string) {
    super(artifactDirectory, version)
    this.#version = version
  }

  override apply(change: FactEntry): boolean {
    const { omittedUpTo } = this
    if (omittedUpTo !== undefined && !this.#isAdditionAfter(omittedUpTo, change)) return false
    super.apply(change)
    if (this.files.size >= this.#dropAtFiles) this.#dropOldBuilds()
    return true
  }

  /**
   * Reports whether the change adds to a build that is newer than `timestamp`. Any other change may
   * bring an omitted build back into the metadata.
   */
  #isAdditionAfter(timestamp: string, { sortKey, file, mark }: FactEntry): boolean {
    const build = file?.fileVersion ?? mark?.version
    const isNewlyQuarantined = file?.quarantined && this.files.get(sortKey)?.quarantined === false
    return build !== undefined && !isNewlyQuarantined && isNamedAfter(build, timestamp)
  }

  #dropOldBuilds(): void {
    const reduced = withoutOldBuilds(this.value, this.#version)
    const kept = new Set([...reduced.files, ...reduced.marks])
    this.omittedFiles += this.files.size - reduced.files.length
    this.omittedUpTo = reduced.omittedUpTo
    for (const [sortKey, file] of this.files) if (!kept.has(file)) this.files.delete(sortKey)
    for (const [sortKey, mark] of this.marks) if (!kept.has(mark)) this.marks.delete(sortKey)
    // Drop again only when the files have doubled, which keeps the total cost of a scan low.
    this.#dropAtFiles = Math.max(DROP_AT_FILES_MIN, 2 * this.files.size)
    this.invalidateValue()
  }
}

type ReadVersion = (version: string) => Promise<Result<RecentFacts, Refusal>>

/**
 * All facts of an artifact's few *open* releases, which no metadata lists yet. Their deploys are
 * probably still running, and their summaries follow the writes without a read.
 */
export class OpenReleases {
  readonly #views = new Map<string, FilesView>()

  get size(): number {
    return [...this.#views.values()].reduce((sum, { weight }) => sum + weight.size, 0)
  }

  get(version: string): FilesView | undefined {
    return this.#views.get(version)
  }

  /** Keeps a view that has all entries of the version, unless the version is a SNAPSHOT. */
  add(version: string, view: FilesView): void {
    if (isSnapshot(version)) return
    this.#views.set(version, view)
    const [oldest = version] = this.#views.keys()
    if (this.#views.size > OPEN_RELEASES_MAX) this.#views.delete(oldest)
  }

  delete(version: string): void {
    this.#views.delete(version)
  }
}

export type ScannedVersions = {
  readonly versions: VersionList
  /** The versions that have a mark but no files, and therefore no summary. */
  readonly unsummarized: readonly string[]
  readonly open: OpenReleases
  readonly entries: number
}

/** A summary of each version. After a change, at most the affected versions are read again. */
export class VersionsView implements View<VersionList> {
  readonly #artifactDirectory: string
  readonly #readVersion: ReadVersion
  readonly #changedVersions = new Set<string>()
  readonly #open: OpenReleases
  /** Together with `#versions`, all versions that may have an entry. Any other version is new. */
  readonly #seenVersions: Set<string>
  #versions: VersionList
  #isReading = false
  #entryCount: number

  constructor(artifactDirectory: string, scanned: ScannedVersions, readVersion: ReadVersion) {
    this.#artifactDirectory = artifactDirectory
    this.#versions = scanned.versions
    this.#open = scanned.open
    this.#seenVersions = new Set(scanned.unsummarized)
    this.#entryCount = scanned.entries
    this.#readVersion = readVersion
  }

  get weight(): Weight {
    const versionCount = Math.max(this.#versions.size, this.#seenVersions.size)
    const size = EMPTY_SIZE + SUMMARY_SIZE * versionCount + this.#open.size
    return { size, cost: SCAN_COST + this.#entryCount }
  }

  get value(): VersionList | undefined {
    return this.#changedVersions.size === 0 && !this.#isReading ? this.#versions : undefined
  }

  dependsOn(sortKey: string): boolean {
    return sortKey.startsWith(`${this.#artifactDirectory}/`)
  }

  apply(change: FactEntry): boolean {
    const { sortKey, file } = change
    const version = versionOfKey(this.#artifactDirectory, sortKey)
    if (version !== undefined) this.#applyTo(version, change)
    // The count is an estimate, which is used only for the cache weight.
    const countChange = file === undefined ? -1 : 1
    this.#entryCount = Math.max(0, this.#entryCount + countChange)
    return this.#changedVersions.size <= CHANGED_VERSIONS_MAX
  }

  async complete(): Promise<Result<VersionList, Refusal>> {
    const changed = [...this.#changedVersions]
    if (changed.length === 0) return ok(this.#versions)
    const before = this.#versions
    this.#changedVersions.clear()
    this.#isReading = true
    try {
      const versions = new Map(before)
      for (const version of changed) {
        const open = this.#open.get(version)
        const facts = open ? ok(open.value) : await this.#readVersion(version)
        if (!facts.ok) return facts
        if (facts.value.files.length === 0) versions.delete(version)
        else versions.set(version, summarizeVersion(version, facts.value))
        if (versions.get(version)?.isNamed) this.#open.delete(version)
      }
      this.#versions = versions
      return ok(versions)
    } finally {
      const hasFailed = this.#versions === before
      if (hasFailed) for (const version of changed) this.#changedVersions.add(version)
      this.#isReading = false
    }
  }

  #applyTo(version: string, change: FactEntry): void {
    const isNew = !this.#versions.has(version) && !this.#seenVersions.has(version)
    if (isNew) this.#open.add(version, new FilesView(this.#artifactDirectory, version))
    const isApplied = this.#open.get(version)?.apply(change)
    if (!isApplied) this.#open.delete(version)
    this.#seenVersions.add(version)
    this.#changedVersions.add(version)
  }
}
