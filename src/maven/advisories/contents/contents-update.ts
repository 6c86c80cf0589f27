/** Brings the contents index of one hosted artifact up to date with its file records. */
import type { GapWeight, Inventory } from '../../../api-types/contents.ts'
import { encodeJson } from '../../../base/json.ts'
import { type MapOperation, VALUE_BYTES_MAX } from '../../../base/port.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { parseLayout } from '../../model/layout.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import {
  contentOf,
  isBuiltByMaven4,
  latestOf,
  newestBuild,
  type VersionContent,
} from '../../read/stored-versions.ts'
import type { UpdateRequest } from '../../search/artifact-update.ts'
import { IndexWriter, type WriterParts } from '../../search/index-writer.ts'
import { readLongSnapshot } from '../../search/newest-files.ts'
import { readVersionEntry, SHORT_FILES_MAX } from '../../search/version-entry.ts'
import { fingerprintOf } from '../../search/version-terms.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { FileRecord } from '../../store/record.ts'
import type { Entry } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { readOtherFiles, streamWholeVersions } from '../../store/whole-versions.ts'
import { CONTENTS_FORMAT } from '../archive/inventory.ts'
import { analyse } from './analyser.ts'
import { type Analysis, worstGapOf } from './analysis.ts'
import { areCurrent } from './analysis-inputs.ts'
import {
  type ContentsStore,
  type ContentsSummary,
  compressJson,
  contentsKey,
  listsOf,
  postingsOfList,
  summaryKey,
  UNPACKED_BYTES_MAX,
  type VersionEntry,
} from './contents-store.ts'
import type { Inventories } from './inventories.ts'
import type { StoredLibraries } from './stored-libraries.ts'
import { buildSubject } from './version-subject.ts'

export type ContentsUpdateParts = WriterParts & {
  readonly tree: Tree
  readonly index: ContentsStore
  readonly inventories: Inventories
  /** Returns the library lookup for a repository. Called for each version. */
  readonly libraries: (repository: string) => StoredLibraries
  /** Yields to builds. Rejects when the node stops. */
  readonly pause: () => Promise<void>
  /** Receives the missing POMs, after the index has recorded which versions wait for them. */
  readonly onMissing: (poms: readonly Gav[], holder: ArtifactKey) => void
  /** Receives the versions whose dependencies the search index may have derived from other POMs. */
  readonly onNewInputs?: (key: ArtifactKey, versions: readonly string[]) => Promise<void>
}

/**
 * Analyses each requested version whose files or inputs have changed, or that is marked `isOpen`.
 * Writes nothing if nothing has changed. Returns whether the artifact has indexed versions. Rejects
 * with `ReadFailure`.
 */
export async function updateContents(
  parts: ContentsUpdateParts,
  request: UpdateRequest,
): Promise<boolean> {
  const writer = orThrow(await IndexWriter.open(parts, request, 'contents-head'))
  const entries = writer.isNew ? new Map() : await parts.index.versions(request)
  return new ContentsUpdate(parts, request, writer, entries).run()
}

type Totals = Pick<VersionEntry, 'files' | 'updatedMs'>

/** The update yields to builds after this time, because an artifact may have many versions. */
const TIME_SLICE_MS = 40

/** A large analysis also yields after this many steps, which take a few milliseconds. */
const STEPS_PER_PAUSE = 100

class ContentsUpdate {
  readonly #parts: ContentsUpdateParts
  readonly #request: UpdateRequest
  readonly #key: ArtifactKey
  readonly #writer: IndexWriter
  readonly #entries: Map<string, VersionEntry>
  /** Digests of the lists that are stored with all their postings. */
  readonly #lists: Set<string>
  /**
   * Digests of the shared lists (`lists[0]`) of `isOpen` versions that this update has analysed
   * again with the same result.
   */
  readonly #confirmedLists = new Set<string | undefined>()
  /**
   * Cached results of input validation, by list digest. True means that the inputs are unchanged.
   */
  readonly #inputValidity = new Map<string, boolean>()
  readonly #missing = new Map<string, Gav>()
  readonly #withNewInputs: string[] = []
  #hasChanged: boolean
  #workingSinceMs: number
  #steps = 0

  constructor(
    parts: ContentsUpdateParts,
    request: UpdateRequest,
    writer: IndexWriter,
    entries: Map<string, VersionEntry>,
  ) {
    this.#parts = parts
    this.#request = request
    this.#key = { repository: request.repository, artifactDirectory: request.artifactDirectory }
    this.#writer = writer
    this.#entries = entries
    this.#lists = request.isRebuilt ? new Set() : this.#listsInUse()
    this.#hasChanged = writer.wasInterrupted
    this.#workingSinceMs = parts.store.nowMs()
  }

  async run(): Promise<boolean> {
    const { versions, isRebuilt } = this.#request
    const isFullUpdate = isRebuilt || this.#writer.isNew || this.#writer.wasInterrupted
    const selected = isFullUpdate ? undefined : versions
    const versionsNotFound = new Set(selected ?? this.#entries.keys())
    // An undefined filter reads all versions.
    for (const versionFilter of selected ?? [undefined]) {
      if (versionFilter !== undefined && (await this.#updateLongSnapshot(versionFilter))) {
        versionsNotFound.delete(versionFilter)
        continue
      }
      for await (const found of streamWholeVersions(this.#parts, this.#key, versionFilter)) {
        const { version, files } = orThrow(found)
        if (await this.#updateVersion(version, files)) versionsNotFound.delete(version)
      }
    }
    for (const version of versionsNotFound) await this.#remove(version)
    if (this.#hasChanged || (await this.#hasOlderSummary())) await this.#finish()
    this.#parts.onMissing([...this.#missing.values()], this.#key)
    if (this.#withNewInputs.length > 0)
      await this.#parts.onNewInputs?.(this.#key, this.#withNewInputs)
    return this.#entries.size > 0
  }

  /** Reports whether the stored summary has an older format, even if no version has changed. */
  async #hasOlderSummary(): Promise<boolean> {
    const summary = this.#writer.isNew ? undefined : await this.#parts.index.summary(this.#key)
    return summary !== undefined && summary.format !== CONTENTS_FORMAT
  }

  /**
   * Updates a long SNAPSHOT, which has more than `SHORT_FILES_MAX` files, from its newest files and
   * the search index's totals. Returns false if the caller must read the whole version instead.
   */
  async #updateLongSnapshot(version: string): Promise<boolean> {
    const long = orThrow(await readLongSnapshot(this.#parts, this.#key, version))
    if (long === undefined) return false
    const others = orThrow(await readOtherFiles(this.#parts, this.#key, version))
    return this.#updateVersion(version, [...long.entries, ...others], long.summary)
  }

  /**
   * Reanalyses the version if necessary. Returns false if it has no files. `allTotals` is required
   * if `entries` omits old builds.
   */
  async #updateVersion(
    version: string,
    entries: readonly Entry[],
    allTotals?: Totals,
  ): Promise<boolean> {
    const content = contentOf(this.#parts.store, this.#key.repository, entries)
    if (content.files.length + content.others.length === 0) return false
    await this.#pauseIfDue()
    const totals = allTotals ?? totalsOf(content)
    const indexed = this.#entries.get(version)
    const mayReuse = !this.#request.isRebuilt && indexed !== undefined
    const hasSameFiles = mayReuse && hasSameTotals(indexed, totals) && isEntryFor(indexed, content)
    const isUnchanged = hasSameFiles && (await this.#hasCurrentInputs(indexed))
    if (isUnchanged && !indexed.isOpen) return true
    // Skip the analysis if it has just left another version with the same shared list unchanged.
    if (isUnchanged && this.#confirmedLists.has(indexed.lists[0])) return true
    const { analysis, packedInventories } = await this.#analyse(version, content, indexed)
    const lists = listsOf(analysis, version)
    if (isUnchanged && indexed.lists.join() === [...lists.keys()].join()) {
      this.#confirmedLists.add(indexed.lists[0])
    } else {
      const entry = entryOf(content, totals, analysis, lists, packedInventories)
      await this.#put(version, entry, lists, packedInventories)
      // A POM that the search index lacked may also have arrived before the first analysis.
      const searched = orThrow(await readVersionEntry(this.#parts.space, this.#key, version))
      if (hasSameFiles || searched?.isPartial) this.#withNewInputs.push(version)
    }
    return true
  }

  async #hasCurrentInputs({ lists }: VersionEntry): Promise<boolean> {
    const { index, libraries } = this.#parts
    for (const digest of lists.filter((it) => !this.#inputValidity.has(it))) {
      const list = await index.list(this.#key, digest)
      const isCurrent =
        list !== undefined &&
        (await areCurrent(libraries(this.#key.repository), list.inputs, this.#onStep))
      this.#inputValidity.set(digest, isCurrent)
    }
    return lists.every((digest) => this.#inputValidity.get(digest))
  }

  readonly #onStep = async (): Promise<void> => {
    this.#steps++
    if (this.#steps % STEPS_PER_PAUSE === 0) await this.#parts.pause()
  }

  async #pauseIfDue(): Promise<void> {
    const { store, pause } = this.#parts
    if (store.nowMs() - this.#workingSinceMs < TIME_SLICE_MS) return
    await pause()
    this.#workingSinceMs = store.nowMs()
  }

  async #analyse(version: string, content: VersionContent, indexed: VersionEntry | undefined) {
    const { index, inventories } = this.#parts
    if (indexed?.hasInventories && !this.#request.isRebuilt) {
      inventories.addToCache(await index.inventories(this.#key, version))
    }
    const own = { ...idsOf(this.#key.artifactDirectory), version }
    const { subject, scanned } = await buildSubject(this.#parts, own, content)
    const libraries = this.#parts.libraries(this.#key.repository)
    const { analysis, missing } = await analyse(
      { libraries, inventories, onStep: this.#onStep },
      subject,
    )
    for (const gav of missing) this.#missing.set(formatGav(gav), gav)
    return { analysis, packedInventories: packInventories(scanned) }
  }

  /**
   * Stores a version's analysis. Each list is written before its postings, so that the postings of
   * an interrupted write can be found and deleted. The version entry, which refers to the lists, is
   * written last.
   */
  async #put(
    version: string,
    entry: VersionEntry,
    lists: ReadonlyMap<string, Analysis>,
    packedInventories: Uint8Array | undefined,
  ): Promise<void> {
    const key = this.#key
    for (const [digest, list] of lists) {
      if (this.#lists.has(digest)) continue
      await this.#write([
        { kind: 'put', sortKey: contentsKey('list', key, digest), value: compressJson(list) },
        ...postingsOfList(key, digest, list),
      ])
      this.#lists.add(digest)
    }
    const sortKey = contentsKey('files', key, version)
    if (packedInventories !== undefined) {
      await this.#write([{ kind: 'put', sortKey, value: packedInventories }])
    } else if (this.#entries.get(version)?.hasInventories) {
      await this.#write([{ kind: 'delete', sortKey }])
    }
    const value = encodeJson(entry)
    await this.#write([{ kind: 'put', sortKey: contentsKey('version', key, version), value }])
    this.#entries.set(version, entry)
  }

  async #remove(version: string): Promise<void> {
    if (!this.#entries.delete(version)) return
    const keys = (['files', 'version'] as const).map((kind) =>
      contentsKey(kind, this.#key, version),
    )
    await this.#write(keys.map((sortKey) => ({ kind: 'delete', sortKey })))
  }

  /** Deletes the lists that no version uses, with their postings, and updates the summary. */
  async #finish(): Promise<void> {
    const { index } = this.#parts
    const mayHaveOrphans = this.#request.isRebuilt || this.#writer.wasInterrupted
    const storedLists = mayHaveOrphans ? await index.entriesOf(this.#key, 'list') : []
    const storedDigests = storedLists.map(({ rest }) => rest)
    const inUse = this.#listsInUse()
    for (const digest of new Set([...this.#lists, ...storedDigests])) {
      const list = inUse.has(digest) ? undefined : await index.list(this.#key, digest)
      if (list === undefined) continue
      const postings = postingsOfList(this.#key, digest, list).map(({ sortKey }) => sortKey)
      const keys = [...postings, contentsKey('list', this.#key, digest)]
      await this.#write(keys.map((sortKey) => ({ kind: 'delete', sortKey })))
    }
    const sortKey = summaryKey(this.#key)
    const value = encodeJson(summaryOf(this.#entries))
    const isEmpty = this.#entries.size === 0
    const last: MapOperation = isEmpty
      ? { kind: 'delete', sortKey }
      : { kind: 'put', sortKey, value }
    orThrow(await this.#writer.finishWith(last))
  }

  #listsInUse(): Set<string> {
    return new Set([...this.#entries.values()].flatMap(({ lists }) => lists))
  }

  async #write(operations: readonly MapOperation[]): Promise<void> {
    this.#hasChanged = true
    for (const operation of operations) {
      await this.#onStep()
      orThrow(await this.#writer.add([operation]))
    }
  }
}

/**
 * Reports whether the entry is in the current format, has stored inputs, and was built from these
 * files.
 */
export function isEntryFor(entry: VersionEntry, content: VersionContent): boolean {
  const { format, hasInputs, fingerprint } = entry
  if (format !== CONTENTS_FORMAT || !hasInputs) return false
  if (Boolean(entry.isMaven4) !== isBuiltByMaven4(content.files)) return false
  if (fingerprint === fingerprintOf(recordsOf(content))) return true
  // The fingerprint of a long SNAPSHOT omits its old builds.
  return fingerprint === fingerprintOf(recordsOf(withoutOldBuilds(content)))
}

function hasSameTotals(a: Totals, b: Totals): boolean {
  return a.files === b.files && a.updatedMs === b.updatedMs
}

function recordsOf({ files, others }: VersionContent): readonly FileRecord[] {
  return [...files, ...others].map(({ stored }) => stored.record)
}

/** Omits the superseded builds of a SNAPSHOT, which an analysis does not read. */
function withoutOldBuilds({ files, others }: VersionContent): VersionContent {
  const newest = new Set(newestBuild(files))
  return { files: files.filter((file) => newest.has(file)), others }
}

function totalsOf(content: VersionContent): Totals {
  const catalogued = content.files
    .filter(({ place }) => parseLayout(place.path).kind === 'artifact')
    .map(({ stored }) => stored.record)
  const updatedMs = newestTimeMs(catalogued) || newestTimeMs(recordsOf(content))
  return { files: catalogued.length, updatedMs }
}

function entryOf(
  content: VersionContent,
  { files, updatedMs }: Totals,
  analysis: Analysis,
  lists: ReadonlyMap<string, Analysis>,
  packedInventories: Uint8Array | undefined,
): VersionEntry {
  const records = recordsOf(files > SHORT_FILES_MAX ? withoutOldBuilds(content) : content)
  const worstGap = worstGapOf(analysis)
  const isIncomplete = worstGap !== undefined
  const isOpen = isIncomplete || analysis.awaited.length > 0
  return {
    format: CONTENTS_FORMAT,
    fingerprint: fingerprintOf(records),
    files,
    updatedMs,
    hasInputs: true,
    lists: [...lists.keys()],
    ...(isIncomplete && { isIncomplete, worstGap }),
    ...(isOpen && { isOpen }),
    ...(isBuiltByMaven4(content.files) && { isMaven4: true }),
    ...(packedInventories !== undefined && { hasInventories: true }),
  }
}

function summaryOf(byVersion: ReadonlyMap<string, VersionEntry>): ContentsSummary {
  const entries = [...byVersion.values()]
  const count = (weight: GapWeight) => entries.filter(({ worstGap }) => worstGap === weight).length
  const catalogued = entries.filter(({ files }) => files > 0)
  return {
    format: CONTENTS_FORMAT,
    outdated: catalogued.filter(({ format }) => format !== CONTENTS_FORMAT).length,
    byWorstGap: {
      aborted: count('aborted'),
      unread: count('unread'),
      unidentified: count('unidentified'),
    },
    latest: latestOf(byVersion.keys()),
    versions: catalogued.length,
    uncatalogued: entries.length - catalogued.length,
    files: entries.reduce((sum, { files }) => sum + files, 0),
    updatedMs: catalogued.reduce((latest, { updatedMs }) => Math.max(latest, updatedMs), 0),
    incomplete: entries.filter(({ isIncomplete }) => isIncomplete).length,
    open: entries.filter(({ isOpen }) => isOpen).length,
  }
}

/**
 * Compresses the inventories of files that have nested archives or classes of several
 * organisations, because such files are slow to scan. Returns undefined if there are none, or if
 * they do not fit into a map value.
 */
function packInventories(scanned: ReadonlyMap<string, Inventory>): Uint8Array | undefined {
  const fatJars = [...scanned].filter(([, it]) => it.archives.length > 1 || it.packages.length > 1)
  if (fatJars.length === 0 || encodeJson(fatJars).length > UNPACKED_BYTES_MAX) return undefined
  const packed = compressJson(fatJars)
  return packed.length <= VALUE_BYTES_MAX ? packed : undefined
}
