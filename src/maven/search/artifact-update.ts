/** Makes the index of one artifact agree with its records. */
import { decodeJson, encodeJson } from '../../base/json.ts'
import type { MapOperation } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { PlacedPom, StoredPoms } from '../dependencies/stored-poms.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { JarReader } from '../read/jar/stored-jar.ts'
import { filesOf, latestOf, readVersion, type VersionFile } from '../read/stored-versions.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { isQuarantined } from '../store/record.ts'
import type { Entry } from '../store/store.ts'
import { pagesIn, versionsIn } from '../store/walk.ts'
import type { CatalogEntry } from './catalog.ts'
import { ClassUpdate } from './class-update.ts'
import { ARCHETYPE_TERM, bucketOf, cleanupNeedsKey, type Term, versionKey } from './index-store.ts'
import { IndexWriter, type WriterParts } from './index-writer.ts'
import {
  checksumTerms,
  dependencyTerms,
  fingerprintOf,
  isArchetype,
  latestDependencyTerms,
  postingChanges,
} from './version-terms.ts'

export type UpdateRequest = ArtifactKey & {
  /** The only versions that may have changed. */
  readonly versions?: readonly string[] | undefined
  /** Trusts nothing that the index has of the artifact. */
  readonly isRebuilt?: boolean
  /** For `onIndexed`: files without Maven names have changed in the directory. */
  readonly hasOtherFiles?: boolean
}

export type UpdateParts = WriterParts & {
  /** Classes and dependencies are indexed only for hosted repositories. */
  readonly isHosted: boolean
  readonly poms: StoredPoms
  readonly jars: JarReader
  /** Called when changes of these versions have been written. */
  readonly onIndexed?: ((changed: UpdateRequest) => Promise<void>) | undefined
}

type Summary = {
  readonly fingerprint: string
  readonly files: number
  readonly bytes: number
  readonly updatedMs: number
  /** A parent or BOM was missing, which may have arrived since. */
  readonly isPartial?: true
}

type VersionEntry = Summary & { readonly terms: readonly Term[] }

type ReadVersion = {
  readonly version: string
  readonly files: readonly VersionFile[]
  readonly pom: PlacedPom | undefined
}

/** Stands for a version: the files that lie in the directory itself. */
const LOOSE = ''

/** Resolves with whether the directory has files. Writes nothing if nothing has changed. */
export async function updateArtifact(
  parts: UpdateParts,
  request: UpdateRequest,
): Promise<Result<boolean, Refusal>> {
  const writer = await IndexWriter.open(parts, request)
  return writer.ok ? new ArtifactUpdate(parts, request, writer.value).run() : writer
}

/** Holds the files of one version at a time. */
class ArtifactUpdate {
  readonly #parts: UpdateParts
  readonly #key: ArtifactKey
  readonly #writer: IndexWriter
  readonly #isRebuilt: boolean
  readonly #only: readonly string[] | undefined
  readonly #summaries = new Map<string, Summary>()
  /** The version that was read last, which is mostly the latest. */
  #last: ReadVersion | undefined
  #classes: ClassUpdate | undefined
  #hasChanged: boolean
  #hasOtherFiles = false

  constructor(parts: UpdateParts, request: UpdateRequest, writer: IndexWriter) {
    this.#parts = parts
    this.#key = { repository: request.repository, artifactDirectory: request.artifactDirectory }
    this.#writer = writer
    this.#isRebuilt = request.isRebuilt === true || writer.wasInterrupted
    this.#only = this.#isRebuilt || writer.isNew ? undefined : request.versions
    this.#hasChanged = writer.wasInterrupted
  }

  async run(): Promise<Result<boolean, Refusal>> {
    const read = this.#writer.isNew ? ok(undefined) : await this.#readSummaries()
    const compared = read.ok ? await this.#compareVersions() : read
    const finished = compared.ok && this.#hasChanged ? await this.#finish() : compared
    if (!finished.ok) return finished
    if (this.#hasChanged)
      await this.#parts.onIndexed?.({
        ...this.#key,
        versions: this.#only,
        hasOtherFiles: this.#hasOtherFiles,
      })
    return ok(this.#summaries.size > 0)
  }

  async #readSummaries(): Promise<Result<void, Refusal>> {
    const prefix = versionKey(this.#key, '')
    for await (const page of pagesIn(
      this.#parts.space,
      bucketOf(this.#key.artifactDirectory),
      prefix,
    )) {
      if (!page.ok) return page
      for (const { sortKey, value } of page.value) {
        const { terms: _, ...summary } = decodeJson<VersionEntry>(value)
        this.#summaries.set(sortKey.slice(prefix.length), summary)
      }
    }
    return ok(undefined)
  }

  async #compareVersions(): Promise<Result<void, Refusal>> {
    const { repository, artifactDirectory } = this.#key
    const gone = new Set(this.#only ?? this.#summaries.keys())
    for (const only of this.#only ?? [undefined]) {
      for await (const found of versionsIn(
        this.#parts.store,
        repository,
        artifactDirectory,
        only,
      )) {
        if (!found.ok) return found
        const { version = LOOSE, files } = found.value
        gone.delete(version)
        const compared = await this.#compare(version, files)
        if (!compared.ok) return compared
      }
    }
    for (const version of gone) {
      const compared = await this.#compare(version, [])
      if (!compared.ok) return compared
    }
    return ok(undefined)
  }

  async #compare(version: string, entries: readonly Entry[]): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    const records = entries
      .map((entry) => store.decode(entry).record)
      .filter((it) => !isQuarantined(it))
    const known = this.#summaries.get(version)
    if (records.length === 0) {
      return known === undefined ? ok(undefined) : this.#replace(version, undefined, [])
    }
    const fingerprint = fingerprintOf(records)
    const isSame = !this.#isRebuilt && known?.fingerprint === fingerprint
    if (isSame && !known.isPartial) return ok(undefined)
    const files = filesOf(store, this.#key, entries)
    const pom = await this.#pomOf(version, files)
    if (!pom.ok) return pom
    this.#last = { version, files, pom: pom.value }
    const isPartial = (pom.value?.faults.length ?? 0) > 0
    if (isSame && isPartial) return ok(undefined)
    const isListed = this.#parts.isHosted && isArchetype(records)
    const archetype = isListed ? await this.#archetypeTerms(files) : ok([])
    if (!archetype.ok) return archetype
    const entry: VersionEntry = {
      fingerprint,
      files: records.length,
      bytes: records.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      updatedMs: records.reduce((latest, { timeMs }) => Math.max(latest, timeMs), 0),
      ...(isPartial && { isPartial }),
      terms:
        version === LOOSE
          ? []
          : [
              ...checksumTerms(records),
              ...dependencyTerms(this.#key, pom.value),
              ...archetype.value,
            ],
    }
    return this.#replace(version, entry, files)
  }

  async #archetypeTerms(files: readonly VersionFile[]): Promise<Result<Term[], Refusal>> {
    const about = await this.#parts.poms.declared(files)
    return about.ok ? ok([[ARCHETYPE_TERM, about.value?.description ?? '']]) : about
  }

  async #pomOf(
    version: string,
    files: readonly VersionFile[],
  ): Promise<Result<PlacedPom | undefined, Refusal>> {
    const { isHosted, poms } = this.#parts
    return isHosted && version !== LOOSE
      ? poms.effective(this.#key.artifactDirectory, version, files)
      : ok(undefined)
  }

  /** The entry follows its postings, so that it never names one that is missing. */
  async #replace(
    version: string,
    entry: VersionEntry | undefined,
    files: readonly VersionFile[],
  ): Promise<Result<void, Refusal>> {
    const sortKey = versionKey(this.#key, version)
    const stored = this.#summaries.has(version)
      ? await this.#parts.space.get(bucketOf(this.#key.artifactDirectory), sortKey)
      : ok(undefined)
    if (!stored.ok) return err(storeRefusal(stored.error))
    const classes = await this.#changeClasses(version, files)
    if (!classes.ok) return classes
    const before = stored.value ? decodeJson<VersionEntry>(stored.value.value).terms : []
    const after = entry?.terms ?? []
    this.#hasChanged = true
    this.#hasOtherFiles ||= version === LOOSE
    if (entry === undefined) this.#summaries.delete(version)
    else {
      const { terms: _, ...summary } = entry
      this.#summaries.set(version, summary)
    }
    return this.#writer.add([
      ...postingChanges(this.#key, version, { before, after }, this.#isRebuilt),
      ...(entry ? [] : [{ kind: 'delete', sortKey: cleanupNeedsKey(this.#key, version) } as const]),
      entry ? { kind: 'put', sortKey, value: encodeJson(entry) } : { kind: 'delete', sortKey },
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
    const read = this.#last?.version === latest ? ok(this.#last) : await this.#read(latest)
    if (!read.ok) return read
    const { files, pom } = read.value
    // All who may read the artifact see its name and description, so no parent has a part in them.
    const about = await this.#parts.poms.declared(files)
    if (!about.ok) return about
    const classes = (await this.#classes?.operations(versions, this.#isRebuilt)) ?? ok([])
    if (!classes.ok) return classes
    const terms = { before: this.#writer.terms, after: latestDependencyTerms(this.#key, pom) }
    const operations: MapOperation[] = postingChanges(this.#key, '', terms, this.#isRebuilt)
    const added = await this.#writer.add([...operations, ...classes.value])
    if (!added.ok) return added
    const { name = '', description = '' } = about.value ?? {}
    const lines = [
      { ...this.#lineOf(versions), latest, versions: versions.length, name, description },
      this.#lineOf([LOOSE]),
    ]
    return this.#writer.finish(
      terms.after,
      lines.filter(({ files }) => files > 0),
    )
  }

  async #read(version: string): Promise<Result<ReadVersion, Refusal>> {
    const files =
      version === LOOSE ? ok([]) : await readVersion(this.#parts.store, this.#key, version)
    if (!files.ok) return files
    const pom = await this.#pomOf(version, files.value)
    return pom.ok ? ok({ version, files: files.value, pom: pom.value }) : pom
  }

  #lineOf(versions: readonly string[]): CatalogEntry {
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
