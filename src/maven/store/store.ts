import { hex } from '../../base/bytes.ts'
import type { Clock } from '../../base/clock.ts'
import { type DeletionClock, deletionClockOf } from '../../base/deletion-clock.ts'
import { sha256 } from '../../base/hash.ts'
import type { BlobReference, RequestId } from '../../base/ids.ts'
import { readLocal, withoutBlocking } from '../../base/peek.ts'
import type {
  BlobStore,
  Condition,
  Conflict,
  DistributedMap,
  MapOperation,
  MapSpace,
  NoSpace,
  OutcomeUnknown,
  Unavailable,
  Version,
  Versioned,
  Written,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { DIRECTORY_SPACE, FILE_SPACE } from '../../base/stored-names.ts'
import { compareWriteVersions, isSameVersion } from '../../base/write-version.ts'
import type { VersionMark } from '../model/file-fact.ts'
import { FILE_CONTENDED, type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { Source } from './content.ts'
import { type PartitionKey, parsePartitionKey, type RecordKey } from './partition-key.ts'
import {
  bodyKey,
  completeKey,
  decodeEarlySums,
  decodeMark,
  decodeRecord,
  type EarlySums,
  earlySumsKey,
  encodeRecord,
  type FileRecord,
} from './record.ts'

export type StoreParts = {
  readonly map: DistributedMap
  readonly blobs: BlobStore
  readonly clock: Clock
  readonly deletionClock?: DeletionClock
  readonly newRequestId: () => RequestId
}

/** A record as it was read. `version` is the condition for a write that replaces it. */
export type StoredFile = { readonly record: FileRecord; readonly version: Version }

export type WriteError = Conflict | Unavailable | OutcomeUnknown | NoSpace

/** Holder of a blob reference: a record, or a stored body that has no record. */
type BlobHolder = Pick<FileRecord, 'sums'> & { readonly reference?: BlobReference }

/** Checksums that arrived before their file, and the write condition that they are unchanged. */
export type StoredEarlySums = { readonly earlySums: EarlySums; readonly condition: Condition }

/**
 * Typed access to artifact records. An unchanged record yields the same `StoredFile` object, so
 * that it can be the cache key for derived values.
 */
export class ArtifactStore {
  readonly artifacts: MapSpace
  readonly tree: MapSpace
  /** Data about air-gapped sites, and the information that bundles carry besides files. */
  readonly mirror: MapSpace
  readonly blobs: BlobStore
  readonly #parts: StoreParts
  readonly #clock: DeletionClock
  /**
   * Called after each successful write to `artifacts`. Concurrent writes are reported in any order.
   */
  onWritten:
    | ((partitionKey: PartitionKey, operations: readonly MapOperation[], written: Written) => void)
    | undefined
  /** Called after each write to `artifacts` that has succeeded or whose outcome is unknown. */
  onChanged: ((partitionKey: PartitionKey, operations: readonly MapOperation[]) => void) | undefined
  readonly #decoded = new WeakMap<Versioned, StoredFile>()

  constructor(parts: StoreParts) {
    this.#parts = parts
    this.#clock = deletionClockOf(parts)
    this.artifacts = parts.map.space(FILE_SPACE)
    this.tree = parts.map.space(DIRECTORY_SPACE)
    this.mirror = parts.map.space('mirror')
    this.blobs = parts.blobs
  }

  /** Returns the time to store in records: this node's clock, unless that is found to be wrong. */
  nowMs(): number {
    return this.#clock.stampMs()
  }

  /**
   * Returns this machine's uncorrected time, for deadlines that must not pass early. Deletions must
   * use `reachedMs` instead.
   */
  wallMs(): number {
    return this.#parts.clock.nowMs()
  }

  /** Returns the time that decides age-based deletions, or 0 while that time is unknown. */
  reachedMs(): number {
    return this.#clock.reachedMs()
  }

  newRequestId(): RequestId {
    return this.#parts.newRequestId()
  }

  /** Reads the record at exactly this path. Returns undefined if there is none. */
  async file(place: RecordKey): Promise<Result<StoredFile | undefined, Refusal>> {
    const found = await this.artifacts.get(place.partitionKey, place.path)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value === undefined ? undefined : this.decode(found.value))
  }

  /** Runs a function that only peeks, such as `peekFile`. See `MapSpace.withoutBlocking`. */
  withoutBlocking<T>(read: () => T): T | Promise<T> {
    return withoutBlocking(this.artifacts, read)
  }

  /** Returns the result of `peekFile`, without blocking the process on the disk. */
  async localFile(place: RecordKey): Promise<StoredFile | undefined> {
    return await this.withoutBlocking(() => this.peekFile(place))
  }

  /** Reads a record from the local replica, without contacting other nodes. It may be stale. */
  peekFile({ partitionKey, path }: RecordKey): StoredFile | undefined {
    const found = this.artifacts.peek(partitionKey, path)
    return found && this.decode(found)
  }

  /** Reads a small file's bytes from the local replica, if it has those of `stored`. */
  peekBody({ partitionKey, path }: RecordKey, stored: StoredFile): Uint8Array | undefined {
    const body = this.artifacts.peek(partitionKey, bodyKey(path))
    if (body === undefined || compareWriteVersions(body.version, stored.version) > 0)
      return undefined
    if (isSameVersion(body.version, stored.version)) return body.value
    // The record has changed since the body was written. A stale replica may have another body.
    const record = this.artifacts.peek(partitionKey, path)
    return record && isSameVersion(record.version, stored.version) ? body.value : undefined
  }

  decode(versioned: Versioned): StoredFile {
    let stored = this.#decoded.get(versioned)
    if (stored === undefined) {
      stored = { record: decodeRecord(versioned.value), version: versioned.version }
      this.#decoded.set(versioned, stored)
    }
    return stored
  }

  /** Returns the source of the file's bytes. */
  async readSource(place: RecordKey, stored: StoredFile): Promise<Result<Source, Refusal>> {
    const { record, version } = stored
    if (!record.inline) return ok({ kind: 'blob', digest: record.sums.sha256 })
    const localBody = await this.withoutBlocking(() => this.peekBody(place, stored))
    if (localBody !== undefined) return ok({ kind: 'inline', bytes: localBody })
    const local = await readLocal(this.artifacts, place.partitionKey, bodyKey(place.path))
    // Bytes with the record's digest are right, however stale the replica is.
    if (local && hex(sha256(local.value)) === record.sums.sha256)
      return ok({ kind: 'inline', bytes: local.value })
    const found = await this.artifacts.get(place.partitionKey, bodyKey(place.path))
    if (!found.ok) return err(storeRefusal(found.error))
    // A record and its body are written together, so they differ only after a concurrent change.
    if (found.value === undefined || compareWriteVersions(found.value.version, version) > 0) {
      return err(refusal('unavailable', 'Another request is changing this file. Try again.'))
    }
    return ok({ kind: 'inline', bytes: found.value.value })
  }

  /**
   * Replaces the record with the result of `change`, and retries after a write conflict. Does
   * nothing if there is no record, or if `change` returns undefined.
   */
  async changeFile(
    place: RecordKey,
    change: (record: FileRecord) => FileRecord | undefined,
  ): Promise<Result<void, Refusal>> {
    return retryOnConflict(FILE_CONTENDED, async () => {
      const found = await this.file(place)
      if (!found.ok) return found
      const changed = found.value && change(found.value.record)
      if (found.value === undefined || changed === undefined) return ok(undefined)
      const condition = found.value.version
      const written = await this.write(this.artifacts, place.partitionKey, [
        { kind: 'put', sortKey: place.path, value: encodeRecord(changed), condition },
      ])
      if (written.ok) return ok(undefined)
      return written.error.kind === 'conflict' ? 'conflict' : err(storeRefusal(written.error))
    })
  }

  /**
   * Reads a version's mark, which records when uploaded metadata last listed the version. Also
   * returns the write condition that the mark is unchanged.
   */
  async mark(
    { partitionKey }: RecordKey,
    version: string,
  ): Promise<Result<{ mark: VersionMark | undefined; condition: Condition }, Refusal>> {
    const found = await this.artifacts.get(partitionKey, markKey(partitionKey, version))
    if (!found.ok) return err(storeRefusal(found.error))
    const condition = found.value?.version ?? 'absent'
    return ok({ mark: found.value && decodeMark(version, found.value.value), condition })
  }

  /** Reads a version's mark from the local replica. */
  peekMark({ partitionKey }: RecordKey, version: string): VersionMark | undefined {
    const found = this.artifacts.peek(partitionKey, markKey(partitionKey, version))
    return found && decodeMark(version, found.value)
  }

  /** Reads the checksums that arrived before the file. */
  async earlySums({ partitionKey, path }: RecordKey): Promise<Result<StoredEarlySums, Refusal>> {
    const found = await this.artifacts.get(partitionKey, earlySumsKey(path))
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) return ok({ earlySums: {}, condition: 'absent' })
    return ok({ earlySums: decodeEarlySums(found.value.value), condition: found.value.version })
  }

  /**
   * Releases the blob of a durably removed record, or of a body that never got a record. A failure
   * only wastes space for a while.
   */
  async release({ sums, reference }: BlobHolder): Promise<void> {
    if (reference !== undefined) await this.blobs.release(sums.sha256, reference)
  }

  /**
   * Maps `read` over all entries whose sort key begins with `prefix`. Pages are processed as they
   * arrive, which frees memory and lets other requests run in between. `version` is the partition
   * key's version at the first page. If it is still current, the entries are a consistent snapshot.
   */
  async scan<T>(
    partitionKey: PartitionKey,
    prefix: string,
    read: (entry: Entry) => T,
  ): Promise<Result<{ entries: readonly T[]; version: Version }, Refusal>> {
    const entries: T[] = []
    let version: Version | undefined
    let after: string | undefined
    do {
      const options = after === undefined ? {} : { after }
      const page = await this.artifacts.scan(partitionKey, prefix, options)
      if (!page.ok) return err(storeRefusal(page.error))
      version ??= page.value.version
      for (const entry of page.value.entries) entries.push(read(entry))
      after = page.value.next
    } while (after !== undefined)
    return ok({ entries, version })
  }

  /**
   * Creates an entry that the local replica lacks, without a confirmed read. Returns true if the
   * entry was certainly created. False says nothing about it, so the caller must then read it.
   */
  async tryCreate(
    space: MapSpace,
    partitionKey: string,
    { sortKey, value }: Pick<Entry, 'sortKey' | 'value'>,
  ): Promise<Result<boolean, Refusal>> {
    const seemsAbsent =
      space.hasReplica?.(partitionKey) && !(await readLocal(space, partitionKey, sortKey))
    if (!seemsAbsent) return ok(false)
    const written = await this.write(space, partitionKey, [
      { kind: 'put', sortKey, value, condition: 'absent' },
    ])
    if (written.ok) return ok(true)
    const { error } = written
    // The caller's read settles an unknown outcome too, or reports the outage.
    const mayExist = error.kind === 'conflict' || error.kind === 'outcome-unknown'
    return mayExist ? ok(false) : err(storeRefusal(error))
  }

  /**
   * Writes with a new request id. Do not retry after an unknown outcome: the map has already
   * retried for as long as that is safe.
   */
  async write(
    space: MapSpace,
    partitionKey: string,
    operations: readonly MapOperation[],
  ): Promise<Result<Written, WriteError>> {
    const requestId = this.#parts.newRequestId()
    const written = await space.write(partitionKey, operations, { requestId })
    if (space !== this.artifacts) return written
    const key = partitionKey as PartitionKey
    if (written.ok) this.onWritten?.(key, operations, written.value)
    if (written.ok || written.error.kind === 'outcome-unknown') {
      this.onChanged?.(key, operations)
    }
    return written
  }
}
function markKey(partitionKey: PartitionKey, version: string): string {
  return completeKey(parsePartitionKey(partitionKey).artifactDirectory, version)
}

export type Entry = Versioned & { readonly sortKey: string }
