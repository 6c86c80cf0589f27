import { randomUUID } from 'node:crypto'
import {
  type BackupSource,
  type BackupStart,
  type ControlRecord,
  type DataCopyProgress,
  deletionOf,
  type Entry,
  encodePage,
  type PageQuery,
  type SourcePage,
} from '../../backup/index.ts'
import { utf8 } from '../../base/bytes.ts'
import { concurrently } from '../../base/concurrently.ts'
import { type Digest, isDigest, type PartitionId } from '../../base/ids.ts'
import {
  type BackupParts,
  PARTITION_CONCURRENCY,
  readRestore,
  requireFinished,
  spacesOf,
  unwrap,
} from './cluster-access.ts'
import { isBackedUp, LAST_BACKUP, OMISSIONS, ORIGIN } from './control-keys.ts'
import { recordName } from './record-name.ts'

/** Limits that keep the omissions within one value of the control state. */
const OMISSIONS_MAX = 30
const OMISSION_LENGTH_MAX = 300

/** A backup source that reads from this node's cluster. Methods reject with `BackupRefusal`. */
export class ClusterSource implements BackupSource {
  readonly #parts: BackupParts

  constructor(parts: BackupParts) {
    this.#parts = parts
  }

  async copyData(run: string): Promise<DataCopyProgress> {
    const { dataCopies, control, newRequestId } = this.#parts
    const excluded = await dataCopies.poll(run)
    if (excluded === null) return { isDone: false }
    const listed = excluded.slice(0, OMISSIONS_MAX).map((it) => it.slice(0, OMISSION_LENGTH_MAX))
    const value = JSON.stringify(listed)
    if (value !== (control.applied.get(OMISSIONS)?.value ?? '[]')) {
      // A failure is ignored, since a node with a full disk must still be backed up.
      await control.write([{ kind: 'put', key: OMISSIONS, value }], { requestId: newRequestId() })
    }
    return { isDone: true, excluded }
  }

  async begin(): Promise<BackupStart> {
    const { transfer, deletionClock, version } = this.#parts
    requireFinished(await readRestore(this.#parts))
    const origin = await this.#readOrCreateOrigin()
    const lease = unwrap(await transfer.pause.acquire())
    const nowMs = deletionClock.stampMs()
    // Audit events are first stored with their artifact, and then moved to the audit log. Read the
    // log last, so that an event that moves during the backup is not missed.
    const lastPartitions = this.#parts.auditPartitions(nowMs)
    return { lease, origin, aetherVersion: version, nowMs, lastPartitions }
  }

  async renew(lease: string): Promise<boolean> {
    return unwrap(await this.#parts.transfer.pause.renew(lease))
  }

  async end(lease: string, createdMs: number | undefined): Promise<void> {
    const { transfer, control, newRequestId } = this.#parts
    if (createdMs !== undefined) {
      // The clock of the machine that took the backup may be ahead.
      const value = String(Math.min(createdMs, this.#parts.deletionClock.stampMs()))
      const operation = { kind: 'put', key: LAST_BACKUP, value } as const
      unwrap(await control.write([operation], { requestId: newRequestId() }))
    }
    unwrap(await transfer.pause.end(lease))
  }

  async control(): Promise<readonly ControlRecord[]> {
    return unwrap(await this.#parts.control.list('')).filter(({ key }) => isBackedUp(key))
  }

  async cursors(): Promise<readonly string[]> {
    const { map, partitionCount } = this.#parts.transfer
    const cursors = new Array<string>(partitionCount).fill('')
    await concurrently(cursors.keys(), PARTITION_CONCURRENCY, async (partition) => {
      cursors[partition] = unwrap(await map.cursor(partition as PartitionId))
    })
    return cursors
  }

  async page({
    group,
    partition,
    since,
    after,
    deletions,
  }: PageQuery): Promise<SourcePage | undefined> {
    const { transfer } = this.#parts
    const listsDeleted = deletions === 'list'
    const query = { ...spacesOf(group, this.#parts), since, after, listsDeleted }
    const page = unwrap(await transfer.map.page(partition as PartitionId, query))
    if (page === undefined) return undefined
    const { cursor, isUpdate, next, entries, damaged = [], deleted = [] } = page
    const head = { cursor, isUpdate, next }
    const encode = (live: readonly Entry[]) => encodePage([...live, ...deleted.map(deletionOf)])
    if (group !== 'blobs') {
      return { ...head, bytes: encode(entries), unreadableRecords: damaged.map(recordName) }
    }
    // Only a damaged chunk list makes a blob unreadable. A blob with damaged references is restored
    // without them, and is then never deleted.
    const unreadableBlobs = damaged
      .filter(({ sortKey }) => transfer.listsChunks(sortKey))
      .map(({ partitionKey }) => partitionKey)
      .filter(isDigest)
    // Export a description of each blob, because the stored manifest format is internal and may
    // change.
    const described = entries.flatMap((entry) => {
      const description = transfer.describeBlob(entry)
      return description ? [{ ...entry, value: utf8(JSON.stringify(description)) }] : []
    })
    return { ...head, bytes: encode(described), unreadableBlobs }
  }

  async readBlob(digest: Digest, start: number, into: Uint8Array): Promise<boolean> {
    const read = await this.#parts.transfer.blobs.readInto(digest, start, into)
    if (!read.ok && read.error.kind === 'unavailable') unwrap(read)
    return read.ok
  }

  async #readOrCreateOrigin(): Promise<string> {
    const { control, newRequestId } = this.#parts
    for (;;) {
      const found = unwrap(await control.get(ORIGIN))
      if (found !== undefined) return found.value
      const written = await control.write([{ kind: 'put', key: ORIGIN, value: randomUUID() }], {
        preconditions: [{ key: ORIGIN, revision: 'absent' }],
        requestId: newRequestId(),
      })
      if (!written.ok && written.error.kind !== 'conflict') unwrap(written)
    }
  }
}
