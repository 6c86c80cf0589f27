import { randomUUID } from 'node:crypto'
import {
  type BlobUpload,
  batches,
  byPartitionKey,
  type ControlRecord,
  decodePage,
  type Entry,
  type ReferencedBlob,
  type RestoreEnd,
  type RestoreTarget,
  WRITER,
} from '../../backup/index.ts'
import { concurrently } from '../../base/concurrently.ts'
import type { Digest } from '../../base/ids.ts'
import { OPERATIONS_MAX, WRITE_BYTES_MAX } from '../../base/port.ts'
import { err } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { DIRECTORY_SPACE, ORDERS_RESUMED, USER_SPACE } from '../../base/stored-names.ts'
import { HOLD } from '../../platform/index.ts'
import { restoredUser } from '../access/users/user-store.ts'
import {
  type BackupParts,
  BackupRefusal,
  readRestore,
  requireFinished,
  unwrap,
} from './cluster-access.ts'
import { LAST_BACKUP, planControl, RESTORE } from './control-keys.ts'
import { findData } from './emptiness.ts'

/** Number of concurrent writes per request. Concurrent writes share disk syncs. */
const WRITE_CONCURRENCY = 16

export const NEW_SERVER_HINT =
  'Restore into a node or cluster that was started with empty data directories.'

/** A restore target that writes to this node's cluster. Methods reject with `BackupRefusal`. */
export class ClusterTarget implements RestoreTarget {
  readonly #parts: BackupParts

  constructor(parts: BackupParts) {
    this.#parts = parts
  }

  async begin(backup: string): Promise<void> {
    const { control, newRequestId } = this.#parts
    if ((await readRestore(this.#parts)) === undefined) {
      const found = await findData(this.#parts)
      if (found !== undefined) {
        throw new BackupRefusal(
          'conflict',
          `This server is not empty: it has ${found}.`,
          NEW_SERVER_HINT,
        )
      }
      const written = await control.write(
        [{ kind: 'put', key: RESTORE, value: `${backup} running` }],
        { preconditions: [{ key: RESTORE, revision: 'absent' }], requestId: newRequestId() },
      )
      if (!written.ok && written.error.kind !== 'conflict') unwrap(written)
    }
    await this.#requireRunning(backup)
  }

  async retainBlobs(backup: string, blobs: readonly ReferencedBlob[]): Promise<readonly Digest[]> {
    await this.#requireRunning(backup)
    const missing: Digest[] = []
    await concurrently(blobs, WRITE_CONCURRENCY, async ({ digest, references }) => {
      const exists = unwrap(await this.#parts.transfer.blobs.addReferences(digest, references))
      if (!exists) missing.push(digest)
    })
    return missing
  }

  async putBlob(backup: string, blob: Omit<BlobUpload, 'sizeBytes'>): Promise<void> {
    await this.#requireRunning(backup)
    unwrap(await this.#parts.transfer.blobs.restore(blob.digest, blob.reference, blob.open()))
  }

  async putEntries(backup: string, page: Uint8Array): Promise<void> {
    const { map, internalSpaces } = this.#parts.transfer
    await this.#requireRunning(backup)
    const entries = decodePage(page)
    const isInvalid = ({ space, isDeleted }: Entry) => isDeleted || internalSpaces.includes(space)
    if (entries === undefined || entries.some(isInvalid)) {
      return unwrap(
        err({ kind: 'invalid', reason: 'the request body is not a valid batch of backup records' }),
      )
    }
    await concurrently(
      byPartitionKey(await this.#restoredEntries(entries)),
      WRITE_CONCURRENCY,
      async (group) => {
        // Write directory entries separately to preserve their order: if two plugins have the same
        // prefix, the later write wins.
        const countMax = group[0]?.space === DIRECTORY_SPACE ? 1 : OPERATIONS_MAX
        for (const batch of batches(group, { countMax, bytesMax: WRITE_BYTES_MAX })) {
          unwrap(await map.write(batch))
        }
      },
    )
  }

  async finish(backup: string, saved: readonly ControlRecord[]): Promise<RestoreEnd> {
    const { control, newRequestId } = this.#parts
    const restore = await readRestore(this.#parts)
    // Already finished: the client is retrying because the first response was lost.
    if (restore?.backup === backup && restore.isFinished) {
      const isHeld = unwrap(await control.get(HOLD)) !== undefined
      return { renamedTokens: [], isSchedulePaused: true, isHeld }
    }
    await this.#requireRunning(backup)
    const { writes, renamedTokens } = planControl(saved, unwrap(await control.list('')), backup)
    const markFinished = [
      { kind: 'put', key: RESTORE, value: `${backup} finished` },
      { kind: 'put', key: WRITER, value: `${backup} ${randomUUID()}` },
      // An earlier backup of this server has none of the restored data.
      { kind: 'delete', key: LAST_BACKUP },
    ] as const
    const hold = [{ kind: 'put', key: HOLD, value: backup }] as const
    for (const operations of [hold, ...writes, markFinished]) {
      unwrap(await control.write(operations, { requestId: newRequestId() }))
    }
    return { renamedTokens, isSchedulePaused: true, isHeld: true }
  }

  /** Declares a restored server the real one. Reports whether it was held. */
  async takeOver(): Promise<boolean> {
    const { control, newRequestId } = this.#parts
    const restore = await readRestore(this.#parts)
    if (restore === undefined) return false
    requireFinished(restore)
    const wasHeld = unwrap(await control.get(HOLD)) !== undefined
    const operations = [
      { kind: 'delete', key: HOLD },
      { kind: 'put', key: ORDERS_RESUMED, value: `${restore.backup} finished` },
    ] as const
    unwrap(await control.write(operations, { requestId: newRequestId() }))
    return wasHeld
  }

  /**
   * Throws unless the restore of `backup` is in progress. Without this check, restore calls could
   * overwrite the data of any server.
   */
  async #requireRunning(backup: string): Promise<void> {
    const restore = await readRestore(this.#parts)
    if (restore === undefined) {
      const next = 'Run aether backup restore <directory>.'
      throw new BackupRefusal('conflict', 'No restore has been started on this server.', next)
    }
    if (restore.isFinished) {
      const message = `This server is not empty: it was restored from ${restore.backup}.`
      throw new BackupRefusal('conflict', message, NEW_SERVER_HINT)
    }
    if (restore.backup === backup) return
    throw new BackupRefusal(
      'conflict',
      `This server has an unfinished restore of another backup, ${restore.backup}.`,
      `Finish that restore: aether backup restore <directory> ${shellWord(restore.backup)}. ` +
        `Or: ${NEW_SERVER_HINT}`,
    )
  }

  /** Adapts the records of users, who may already have signed in on this server. */
  async #restoredEntries(entries: readonly Entry[]): Promise<Entry[]> {
    const users = this.#parts.map.space(USER_SPACE)
    const restored: Entry[] = []
    for (const entry of entries) {
      if (entry.space === USER_SPACE) {
        const present = unwrap(await users.get(entry.partitionKey, entry.sortKey))
        restored.push({ ...entry, value: restoredUser(entry.value, present?.value) })
      } else {
        restored.push(entry)
      }
    }
    return restored
  }
}
