import { boundedMap } from '../../base/bounded-map.ts'
import type { MapOperation, Version, Written } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { isSameVersion } from '../../base/write-version.ts'
import type { ArtifactFacts, FileFact, VersionMark } from '../model/file-fact.ts'
import { parseLayout } from '../model/layout.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { withCoordinates } from '../model/version-membership.ts'
import { type PartitionKey, partitionKeyOf } from './partition-key.ts'
import {
  completeVersion,
  decodeMark,
  decodeRecord,
  decodeReservation,
  type FileRecord,
  isQuarantined,
  reservedVersion,
} from './record.ts'
import type { ArtifactStore, Entry } from './store.ts'

/** The most files and artifacts in the cache, of some 700 bytes each. */
const REMEMBERED_MAX = 50_000

/**
 * Reads the facts of artifacts and caches them while it knows of every write to them. An unchanged
 * version proves that there was no write; a write of this node that reports the cached version as
 * the previous one was the only one.
 */
export class FactSource {
  readonly #store: ArtifactStore
  /** An artifact that is larger than the cache still stays, alone. */
  readonly #remembered = boundedMap<string, Remembered>(REMEMBERED_MAX, (read) =>
    Math.min(sizeOf(read), REMEMBERED_MAX),
  )

  constructor(store: ArtifactStore) {
    this.#store = store
    store.onWritten = (partitionKey, operations, written) =>
      this.#follow(partitionKey, operations, written)
  }

  /** The same object is returned while nothing has changed. */
  async of(repository: string, artifactDirectory: string): Promise<Result<ArtifactFacts, Refusal>> {
    const partitionKey = partitionKeyOf(repository, artifactDirectory)
    const known = this.#remembered.get(partitionKey)
    if (known !== undefined) {
      const version = await this.#store.artifacts.version(partitionKey)
      if (!version.ok) return { ok: false, error: storeRefusal(version.error) }
      if (isSameVersion(version.value, known.version)) return ok(factsOf(known))
    }
    const scanned = await this.#store.scan(partitionKey, `${artifactDirectory}/`, (entry) => {
      // Unchanged facts are reused, since few files of a large artifact change at a time.
      const file = known?.files.get(entry.sortKey)
      const isSame = file !== undefined && isSameVersion(file.version, entry.version)
      return isSame ? { sortKey: entry.sortKey, file } : interpret(artifactDirectory, entry)
    })
    if (!scanned.ok) return scanned
    const { entries, version } = scanned.value
    const read: Remembered = {
      artifactDirectory,
      version,
      files: new Map(),
      marks: new Map(),
      facts: undefined,
    }
    for (const entry of entries) take(read, entry)
    this.#remembered.set(partitionKey, read)
    return ok(factsOf(read))
  }

  #follow(
    partitionKey: PartitionKey,
    operations: readonly MapOperation[],
    { version, previous }: Written,
  ): void {
    const known = this.#remembered.get(partitionKey)
    if (known === undefined) return
    this.#remembered.delete(partitionKey)
    if (!isSameVersion(known.version, previous)) return
    for (const operation of operations) {
      if (
        operation.kind === 'check' ||
        !operation.sortKey.startsWith(`${known.artifactDirectory}/`)
      )
        continue
      if (operation.kind === 'put')
        take(known, interpret(known.artifactDirectory, { ...operation, version }))
      else drop(known, operation.sortKey)
    }
    this.#remembered.set(partitionKey, { ...known, version, facts: undefined })
  }
}

/** An artifact's entries by sort key, and its facts once they were needed. */
type Remembered = {
  readonly artifactDirectory: string
  readonly version: Version
  readonly files: Map<string, KnownFact>
  readonly marks: Map<string, VersionMark>
  facts: ArtifactFacts | undefined
}

/** A fact and the version of the record that it was read from. */
type KnownFact = { readonly version: Version; readonly fact: FileFact }

function factsOf(known: Remembered): ArtifactFacts {
  known.facts ??= {
    files: Array.from(known.files.values(), ({ fact }) => fact),
    marks: [...known.marks.values()],
  }
  return known.facts
}

/** What an entry means: a file, a version that is complete or reserved, or nothing. */
type Interpreted = {
  readonly sortKey: string
  readonly file?: KnownFact | undefined
  readonly mark?: VersionMark
}

function interpret(artifactDirectory: string, { sortKey, value, version }: Entry): Interpreted {
  const completed = completeVersion(artifactDirectory, sortKey)
  if (completed !== undefined) {
    return { sortKey, mark: decodeMark(completed, value) }
  }
  const reserved = reservedVersion(artifactDirectory, sortKey)
  if (reserved !== undefined) {
    const mark = { version: reserved, timeMs: 0, isReservation: true } as const
    return decodeReservation(value).hides ? { sortKey, mark } : { sortKey }
  }
  const fact = factOf(sortKey, decodeRecord(value))
  return { sortKey, file: fact && { version, fact } }
}

function take(into: Remembered, { sortKey, file, mark }: Interpreted): void {
  if (file !== undefined) into.files.set(sortKey, file)
  if (mark !== undefined) into.marks.set(sortKey, mark)
}

function drop(from: Remembered, sortKey: string): void {
  from.files.delete(sortKey)
  from.marks.delete(sortKey)
}

/** The facts of those records whose names have coordinates. */
export function factsIn(records: readonly Entry[]): readonly FileFact[] {
  return records.flatMap(({ sortKey, value }) => factOf(sortKey, decodeRecord(value)) ?? [])
}

/** Undefined for a file whose name has no coordinates. */
export function factOf(path: string, record: FileRecord): FileFact | undefined {
  const layout = withCoordinates(parseLayout(path))
  if (layout === undefined) return undefined
  return {
    path,
    baseVersion: layout.baseVersion,
    fileVersion: layout.fileVersion,
    classifier: layout.coordinates.classifier,
    extension: layout.coordinates.extension,
    snapshot: layout.snapshot,
    timeMs: record.timeMs,
    packaging: record.packaging,
    quarantined: isQuarantined(record),
    assigned: record.assigned,
    kind: record.kind,
    isBrought: record.isBrought,
    isDownloaded: record.isDownloaded,
    sha1: record.sums.sha1,
    sha256: record.sums.sha256,
  }
}

/**
 * An artifact without files counts too, so that requests for unknown ones cannot fill the cache.
 */
function sizeOf({ files }: Remembered): number {
  return 1 + files.size
}
