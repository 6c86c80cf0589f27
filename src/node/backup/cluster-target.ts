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
} from '../../backup/index.ts'
import { text } from '../../base/bytes.ts'
import { concurrently } from '../../base/concurrently.ts'
import type { Digest, PartitionId } from '../../base/ids.ts'
import { JAVA_LIBRARY, LIBRARY_DEPLOY } from '../../base/java-library.ts'
import { OPERATIONS_MAX, WRITE_BYTES_MAX } from '../../base/port.ts'
import { err } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { LAST_USE_SPACE } from '../access/last-use.ts'
import { USER_SPACE, withExpiredLink } from '../access/users/user-store.ts'
import {
  type BackupParts,
  BackupRefusal,
  DIRECTORY_SPACE,
  PARTITION_CONCURRENCY,
  readRestore,
  requireFeature,
  spacesOf,
  unwrap,
} from './cluster-access.ts'
import { isAllowedInEmptyCluster, planControl, RESTORE } from './control-keys.ts'

/** Number of concurrent writes per request. Concurrent writes share disk syncs. */
const WRITE_CONCURRENCY = 16

const NEW_SERVER_HINT =
  'Restore into a node or cluster that was started with empty data directories.'

/** A restore target that writes to this node's cluster. Methods reject with `BackupRefusal`. */
export class ClusterTarget implements RestoreTarget {
  readonly #parts: BackupParts

  constructor(parts: BackupParts) {
    this.#parts = parts
  }

  async begin(backup: string): Promise<void> {
    const { control, newRequestId } = this.#parts
    requireFeature(this.#parts)
    if ((await readRestore(this.#parts)) === undefined) {
      const found = await this.#findData()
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
      byPartitionKey(entries.map(restoredEntry)),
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
    if (restore?.backup === backup && restore.isFinished) return { renamedTokens: [] }
    await this.#requireRunning(backup)
    const { writes, renamedTokens } = planControl(saved, unwrap(await control.list('')))
    const markFinished = [{ kind: 'put', key: RESTORE, value: `${backup} finished` }] as const
    for (const operations of [...writes, markFinished]) {
      unwrap(await control.write(operations, { requestId: newRequestId() }))
    }
    return { renamedTokens }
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

  /**
   * Describes the first data found that a new cluster would not have. Returns undefined if there is
   * none.
   */
  async #findData(): Promise<string | undefined> {
    const { control, transfer } = this.#parts
    const setting = unwrap(await control.list('')).find(({ key }) => !isAllowedInEmptyCluster(key))
    if (setting !== undefined) return setting.key
    let found: Entry | undefined
    const partitions = Array.from({ length: transfer.partitionCount }, (_, index) => index)
    await concurrently(partitions, PARTITION_CONCURRENCY, async (partition) => {
      if (found !== undefined) return
      const entry = await this.#findRecord(partition as PartitionId)
      found ??= entry
    })
    return found && `${found.space} of ${found.partitionKey}`
  }

  async #findRecord(partition: PartitionId): Promise<Entry | undefined> {
    const { map } = this.#parts.transfer
    if (unwrap(await map.cursor(partition)) === '') return undefined
    const query = { ...spacesOf('records', this.#parts), since: undefined }
    let after: string | undefined
    for (;;) {
      const page = unwrap(await map.page(partition, { ...query, after }))
      const found = page?.entries.find((entry) => !isWrittenByNodes(entry))
      // A missing page means that the primary has changed, so the scan restarts from the beginning.
      const isLastPage = page !== undefined && page.next === undefined
      if (found !== undefined || isLastPage) return found
      after = page?.next
    }
  }
}

function restoredEntry(entry: Entry): Entry {
  return entry.space === USER_SPACE ? { ...entry, value: withExpiredLink(entry.value) } : entry
}

/**
 * Reports whether nodes write the entry automatically. A new cluster stores its bundled services in
 * the repository `infra` and the Java library in `releases`, claims both, records that it has
 * derived all claims, counts downloads, and keeps an audit log.
 */
function isWrittenByNodes(entry: Entry): boolean {
  const { space, partitionKey } = entry
  if (space === 'artifacts') {
    // Event and removal entries only record the history of files.
    if (/^(?:event|removal):/.test(entry.sortKey)) return true
    return partitionKey.startsWith('infra/') || isBundledLibraryEntry(entry)
  }
  if (space === 'claims') return partitionKey === 'derivation' || isBuiltInClaim(entry)
  if (space === LAST_USE_SPACE || space === 'downloads') return true
  return space === 'audit' || (space === 'platform' && partitionKey.startsWith('audit '))
}

function isBuiltInClaim({ sortKey, value }: Entry): boolean {
  const { groupId, artifactId } = JAVA_LIBRARY
  if (sortKey === groupId || sortKey === `${groupId}:${artifactId}`) return true
  const { repository } = JSON.parse(text(value)) as { readonly repository: string }
  return repository === 'infra'
}

/**
 * Reports whether the entry belongs to the bundled Java library. Sort keys with a colon hold file
 * bodies, markers and trash. All other sort keys hold file records.
 */
function isBundledLibraryEntry({ partitionKey, sortKey, value }: Entry): boolean {
  if (partitionKey !== `${LIBRARY_DEPLOY.repository}/${JAVA_LIBRARY.directory}`) return false
  if (sortKey.includes(':')) return true
  const { publisher } = JSON.parse(text(value)) as { readonly publisher?: string }
  return publisher === LIBRARY_DEPLOY.publisher
}
