/**
 * Updates the index entries of one artifact to match its records. Each version has an entry and
 * postings (see `index-store.ts`). A *long* SNAPSHOT, which has many files, also has a *file entry*
 * for each file (see `file-entries.ts`).
 */
import { encodeJson } from '../../base/json.ts'
import type { MapOperation } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import type { PlacedPom, StoredPoms } from '../dependencies/stored-poms.ts'
import type { Refusal } from '../model/refusal.ts'
import type { JarReader } from '../read/jar/stored-jar.ts'
import { filesOf, latestOf, readVersion, type VersionFile } from '../read/stored-versions.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { orRefusal } from '../store/read-failure.ts'
import { isQuarantined } from '../store/record.ts'
import type { Entry } from '../store/store.ts'
import { streamVersions } from '../store/walk.ts'
import type { CatalogEntry } from './catalog.ts'
import { ClassUpdate } from './class-update.ts'
import {
  type FileChanges,
  FileEntries,
  NO_FILE_CHANGES,
  versionsWithFileEntries,
} from './file-entries.ts'
import { ARCHETYPE_TERM, cleanupNeedsKey, type Term, versionKey } from './index-store.ts'
import { IndexWriter, type WriterParts } from './index-writer.ts'
import { readRecords } from './newest-files.ts'
import {
  readVersionEntry,
  readVersionSummaries,
  type VersionEntry,
  type VersionSummary,
  type VersionTotals,
} from './version-entry.ts'
import {
  checksumTerms,
  dependencyTerms,
  fingerprintOf,
  isArchetype,
  latestDependencyTerms,
  postingChanges,
  totalsOf,
} from './version-terms.ts'

export type UpdateRequest = ArtifactKey & {
  /** The versions that may have changed. Undefined means all versions. */
  readonly versions?: readonly string[] | undefined
  /** All files of SNAPSHOTs among `versions` that may have changed. Undefined if unknown. */
  readonly paths?: readonly string[] | undefined
  /** Whether to rebuild the artifact's entries instead of trusting the existing index. */
  readonly isRebuilt?: boolean
  /** Whether the parents or BOMs of `versions` may have changed. */
  readonly hasNewInputs?: boolean
  /** Set for `onIndexed`: whether files without Maven coordinates have changed in the directory. */
  readonly hasOtherFiles?: boolean
}

export type UpdateParts = WriterParts & {
  /** Whether the repository is hosted. Only then are classes and dependencies indexed. */
  readonly isHosted: boolean
  readonly poms: StoredPoms
  readonly jars: JarReader
  /** Called after the changes to these versions have been written to the index. */
  readonly onIndexed?: ((changed: UpdateRequest) => Promise<void>) | undefined
}

/** The current state of a version that has files. */
type FoundVersion = {
  readonly totals: VersionTotals
  /** Includes at least the newest file of each classifier and extension. */
  readonly files: readonly VersionFile[]
  /** The checksum terms that the version's entry lists. */
  readonly checksums: readonly Term[]
  readonly changes: FileChanges
  /** Whether the files are the same as when the version was indexed. */
  readonly isSame: boolean
}

type ReadVersion = {
  readonly version: string
  readonly files: readonly VersionFile[]
  readonly pom: PlacedPom | undefined
}

/** The pseudo-version for loose files, which are directly in the artifact directory. */
const LOOSE = ''

/**
 * Updates an artifact's index entries, and resolves with whether the directory has files. Writes
 * nothing if the entries are current, unless they are rebuilt.
 */
export async function updateArtifact(
  parts: UpdateParts,
  request: UpdateRequest,
): Promise<Result<boolean, Refusal>> {
  const writer = await IndexWriter.open(parts, request)
  return writer.ok ? new ArtifactUpdate(parts, request, writer.value).run() : writer
}

/** One update of an artifact. It reads one version at a time, to limit its memory use. */
class ArtifactUpdate {
  readonly #parts: UpdateParts
  readonly #key: ArtifactKey
  readonly #writer: IndexWriter
  readonly #isRebuilt: boolean
  readonly #hasNewInputs: boolean
  readonly #changedVersions: readonly string[] | undefined
  readonly #changedPaths: readonly string[] | undefined
  readonly #summaries = new Map<string, VersionSummary>()
  /**
   * The versions that have file entries. It is filled only when all versions are compared. An
   * interrupted update may leave such entries behind for a version that is not indexed
   * as a long SNAPSHOT.
   */
  #withFileEntries: ReadonlySet<string> = new Set()
  /** The most recently read version. It is usually the latest version, which `#finish` needs. */
  #lastRead: ReadVersion | undefined
  #classes: ClassUpdate | undefined
  #hasChanged: boolean
  #hasOtherFiles = false

  constructor(parts: UpdateParts, request: UpdateRequest, writer: IndexWriter) {
    this.#parts = parts
    this.#key = { repository: request.repository, artifactDirectory: request.artifactDirectory }
    this.#writer = writer
    this.#isRebuilt = request.isRebuilt === true || writer.wasInterrupted
    this.#hasNewInputs = request.hasNewInputs === true
    const comparesAllVersions = this.#isRebuilt || writer.isNew
    this.#changedVersions = comparesAllVersions ? undefined : request.versions
    this.#changedPaths = request.paths
    this.#hasChanged = writer.wasInterrupted
  }

  async run(): Promise<Result<boolean, Refusal>> {
    const read = this.#writer.isNew ? ok(undefined) : await this.#readSummaries()
    if (!read.ok) return read
    const compared = await this.#compareVersions()
    if (!compared.ok) return compared
    if (this.#hasChanged) {
      const finished = await this.#finish()
      if (!finished.ok) return finished
      await this.#parts.onIndexed?.({
        ...this.#key,
        versions: this.#changedVersions,
        hasOtherFiles: this.#hasOtherFiles,
      })
    }
    return ok(this.#summaries.size > 0)
  }

  async #readSummaries(): Promise<Result<void, Refusal>> {
    const read = await readVersionSummaries(this.#parts.space, this.#key)
    if (!read.ok) return read
    for (const [version, summary] of read.value) this.#summaries.set(version, summary)
    return ok(undefined)
  }

  async #compareVersions(): Promise<Result<void, Refusal>> {
    if (this.#changedVersions === undefined) {
      const listed = await orRefusal(versionsWithFileEntries(this.#parts.space, this.#key))
      if (!listed.ok) return listed
      this.#withFileEntries = listed.value
      return this.#compareRecords(undefined)
    }
    for (const version of this.#changedVersions) {
      const compared = await this.#compareChangedFiles(version)
      if (!compared.ok) return compared
    }
    return ok(undefined)
  }

  /** Compares only the changed files of a long SNAPSHOT if possible, and otherwise all files. */
  async #compareChangedFiles(version: string): Promise<Result<void, Refusal>> {
    const indexed = this.#summaries.get(version)
    const paths = this.#changedPaths
    if (indexed?.newest === undefined || paths === undefined) return this.#compareRecords(version)
    const fileEntries = new FileEntries(this.#parts, this.#key, version)
    const updated = await orRefusal(fileEntries.update(indexed, paths))
    if (!updated.ok) return updated
    if (updated.value === undefined) return this.#compareRecords(version)
    const isSame = updated.value.totals.fingerprint === indexed.fingerprint
    return this.#index(version, { ...updated.value, checksums: [], isSame })
  }

  /** Compares all files of the version `only`, or of all versions. */
  async #compareRecords(only: string | undefined): Promise<Result<void, Refusal>> {
    const { repository, artifactDirectory } = this.#key
    const unseenVersions = new Set(
      only === undefined ? [...this.#summaries.keys(), ...this.#withFileEntries] : [only],
    )
    for await (const found of streamVersions(
      this.#parts.store,
      repository,
      artifactDirectory,
      only,
    )) {
      if (!found.ok) return found
      const { version = LOOSE, files } = found.value
      unseenVersions.delete(version)
      const compared = await this.#compare(version, files)
      if (!compared.ok) return compared
    }
    for (const version of unseenVersions) {
      const compared = await this.#compare(version, [])
      if (!compared.ok) return compared
    }
    return ok(undefined)
  }

  async #compare(version: string, all: readonly Entry[]): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    const entries = all.filter((entry) => !isQuarantined(store.decode(entry).record))
    const records = entries.map((entry) => store.decode(entry).record)
    const indexed = this.#summaries.get(version)
    const wasLong = indexed?.newest !== undefined
    const hasLeftovers = !wasLong && this.#withFileEntries.has(version)
    if (records.length === 0 && indexed === undefined && !hasLeftovers) return ok(undefined)
    const fileEntries = new FileEntries(this.#parts, this.#key, version)
    const fingerprint = wasLong ? fileEntries.fingerprintOf(entries) : fingerprintOf(records)
    const isSame = !this.#isRebuilt && !hasLeftovers && indexed?.fingerprint === fingerprint
    if (isSame && !this.#mayHaveNewTerms(version)) return ok(undefined)
    const longSnapshot = fileEntries.describe(entries)
    const isLong = longSnapshot !== undefined
    const affectsFileEntries = isLong || wasLong || hasLeftovers
    const changes = affectsFileEntries
      ? await orRefusal(fileEntries.replaceAll(isLong ? entries : []))
      : ok(NO_FILE_CHANGES)
    if (!changes.ok) return changes
    if (records.length === 0) return this.#replace(version, undefined, [], changes.value)
    return this.#index(version, {
      totals: longSnapshot?.totals ?? totalsOf(records),
      files: longSnapshot?.files ?? filesOf(store, this.#key, entries),
      checksums: isLong ? [] : checksumTerms(records),
      changes: changes.value,
      isSame,
    })
  }

  async #index(version: string, found: FoundVersion): Promise<Result<void, Refusal>> {
    const { totals, files, checksums, changes, isSame } = found
    if (isSame && !this.#mayHaveNewTerms(version)) return ok(undefined)
    const pom = await this.#readEffectivePom(version, files)
    if (!pom.ok) return pom
    this.#lastRead = { version, files, pom: pom.value }
    const isPartial = pom.value !== undefined && pom.value.faults.length > 0
    if (isSame && isPartial) return ok(undefined)
    const isHostedArchetype =
      this.#parts.isHosted && isArchetype(files.map(({ stored }) => stored.record))
    const archetype = isHostedArchetype ? await this.#readArchetypeTerms(files) : ok([])
    if (!archetype.ok) return archetype
    const terms = [...checksums, ...dependencyTerms(this.#key, pom.value), ...archetype.value]
    const entry: VersionEntry = {
      ...totals,
      ...(isPartial && { isPartial }),
      terms: version === LOOSE ? [] : terms,
    }
    const stored = isSame
      ? await readVersionEntry(this.#parts.space, this.#key, version)
      : ok(undefined)
    if (!stored.ok) return stored
    if (JSON.stringify(stored.value) === JSON.stringify(entry)) return ok(undefined)
    return this.#replace(version, entry, files, changes)
  }

  #mayHaveNewTerms(version: string): boolean {
    return this.#hasNewInputs || this.#summaries.get(version)?.isPartial === true
  }

  async #readArchetypeTerms(files: readonly VersionFile[]): Promise<Result<Term[], Refusal>> {
    const declaredPom = await this.#parts.poms.declared(files)
    if (!declaredPom.ok) return declaredPom
    return ok([[ARCHETYPE_TERM, declaredPom.value?.description ?? '']])
  }

  async #readEffectivePom(
    version: string,
    files: readonly VersionFile[],
  ): Promise<Result<PlacedPom | undefined, Refusal>> {
    const { isHosted, poms } = this.#parts
    if (!isHosted || version === LOOSE) return ok(undefined)
    return poms.effective(this.#key.artifactDirectory, version, files)
  }

  /**
   * Replaces a version's entry and postings, or deletes them if `entry` is undefined. The new entry
   * is written last, after all its postings. File entries change after old postings are deleted and
   * before new postings are written. If the update is interrupted, a rebuild can therefore find a
   * long SNAPSHOT's checksum postings through its file entries.
   */
  async #replace(
    version: string,
    entry: VersionEntry | undefined,
    files: readonly VersionFile[],
    changes: FileChanges,
  ): Promise<Result<void, Refusal>> {
    const sortKey = versionKey(this.#key, version)
    const indexed = this.#summaries.get(version)
    const stored = indexed
      ? await readVersionEntry(this.#parts.space, this.#key, version)
      : ok(undefined)
    if (!stored.ok) return stored
    const classes = await this.#changeClasses(version, files)
    if (!classes.ok) return classes
    const before = [...changes.before, ...(stored.value?.terms ?? [])]
    const after = [...changes.after, ...(entry?.terms ?? [])]
    // File entries that an earlier update left behind may have no postings, so write all postings.
    const hasLeftovers = indexed?.newest === undefined && changes.before.length > 0
    const isRebuilt = this.#isRebuilt || hasLeftovers
    this.#hasChanged = true
    this.#hasOtherFiles ||= version === LOOSE
    if (entry === undefined) {
      this.#summaries.delete(version)
    } else {
      const { terms: _, ...summary } = entry
      this.#summaries.set(version, summary)
    }
    const postings = postingChanges(this.#key, version, { before, after }, isRebuilt)
    const entryOperations: MapOperation[] =
      entry === undefined
        ? [
            { kind: 'delete', sortKey: cleanupNeedsKey(this.#key, version) },
            { kind: 'delete', sortKey },
          ]
        : [{ kind: 'put', sortKey, value: encodeJson(entry) }]
    return this.#writer.add([
      ...postings.filter(({ kind }) => kind === 'delete'),
      ...changes.operations,
      ...postings.filter(({ kind }) => kind === 'put'),
      ...entryOperations,
    ])
  }

  async #changeClasses(
    version: string,
    files: readonly VersionFile[],
  ): Promise<Result<void, Refusal>> {
    if (!this.#parts.isHosted || version === LOOSE) return ok(undefined)
    const classes = this.#classes
      ? ok(this.#classes)
      : await ClassUpdate.open(this.#parts, this.#key)
    if (!classes.ok) return classes
    this.#classes = classes.value
    return classes.value.change(version, files)
  }

  async #finish(): Promise<Result<void, Refusal>> {
    const versions = [...this.#summaries.keys()].filter((version) => version !== LOOSE)
    const latest = latestOf(versions) ?? LOOSE
    const read = this.#lastRead?.version === latest ? ok(this.#lastRead) : await this.#read(latest)
    if (!read.ok) return read
    const { files, pom } = read.value
    // Do not inherit the name and description: a reader of the artifact may not be allowed to read
    // its parent.
    const declaredPom = await this.#parts.poms.declared(files)
    if (!declaredPom.ok) return declaredPom
    const classes = (await this.#classes?.operations(versions, this.#isRebuilt)) ?? ok([])
    if (!classes.ok) return classes
    const terms = { before: this.#writer.terms, after: latestDependencyTerms(this.#key, pom) }
    const operations: MapOperation[] = postingChanges(this.#key, '', terms, this.#isRebuilt)
    const added = await this.#writer.add([...operations, ...classes.value])
    if (!added.ok) return added
    const { name = '', description = '' } = declaredPom.value ?? {}
    const lines = [
      { ...this.#catalogLineFor(versions), latest, versions: versions.length, name, description },
      this.#catalogLineFor([LOOSE]),
    ]
    return this.#writer.finish(
      terms.after,
      lines.filter(({ files }) => files > 0),
    )
  }

  async #read(version: string): Promise<Result<ReadVersion, Refusal>> {
    const files = version === LOOSE ? ok([]) : await this.#readFiles(version)
    if (!files.ok) return files
    const pom = await this.#readEffectivePom(version, files.value)
    return pom.ok ? ok({ version, files: files.value, pom: pom.value }) : pom
  }

  async #readFiles(version: string): Promise<Result<VersionFile[], Refusal>> {
    const { store } = this.#parts
    const newest = this.#summaries.get(version)?.newest
    if (newest === undefined) return readVersion(store, this.#key, version)
    const entries = await readRecords(store, this.#key, version, newest)
    return entries.ok ? ok(filesOf(store, this.#key, entries.value)) : entries
  }

  #catalogLineFor(versions: readonly string[]): CatalogEntry {
    const summaries = versions.flatMap((version) => this.#summaries.get(version) ?? [])
    return {
      ...this.#key,
      latest: '',
      versions: 0,
      files: summaries.reduce((sum, { files }) => sum + files, 0),
      bytes: summaries.reduce((sum, { bytes }) => sum + bytes, 0),
      updatedMs: summaries.reduce((latest, { updatedMs }) => Math.max(latest, updatedMs), 0),
      name: '',
      description: '',
    }
  }
}
