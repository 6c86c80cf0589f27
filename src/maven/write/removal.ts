import type { MapOperation } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import type { AuditEvent, AuditRecorder, Hosting } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import { FILE_CONTENDED, type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { isSnapshot } from '../model/version.ts'
import { causeOf } from '../policy/claims/claim-evidence.ts'
import type { Claims } from '../policy/claims/claims.ts'
import type { Member, Repositories } from '../repositories/repository.ts'
import { isStage } from '../repositories/repository.ts'
import {
  type Amount,
  addAmounts,
  amountIn,
  decodeEntryRecord,
  essentialsFirst,
  MOVES_PER_WRITE,
  moveOperations,
  NOTHING,
  readEntries,
  releaseRemoved,
} from '../store/entry-move.ts'
import { type PartitionKey, partitionKeyOf } from '../store/partition-key.ts'
import { checkPrecondition, type Precondition } from '../store/precondition.ts'
import { isFileKey, reservationKey } from '../store/record.ts'
import { checkNotRestoring } from '../store/restore-state.ts'
import type { ArtifactStore, Entry } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import type { Accounting } from './accounting.ts'
import {
  type Actor,
  REMOVAL_RULES,
  type RemovalEntryPoint,
  type RemovalRules,
  SERVER,
} from './entry-points.ts'
import { type ChangedFiles, versionEvent } from './events.ts'
import type { Outbox } from './outbox.ts'
import { putRemovalNote, type RemovalNote } from './removal-note.ts'
import { type ModuleKey, notDeletableNow, type Reservations } from './reservations.ts'
import {
  type Deletion,
  dropItem,
  type IndexedItem,
  newDeletion,
  putItem,
  trashPrefix,
} from './trash/trash-index.ts'

export type RemovalParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly hosting: Hosting
  readonly claims: Claims
  readonly accounting: Accounting
  readonly outbox: Outbox
  readonly reservations: Reservations
  readonly audit: Pick<AuditRecorder, 'enqueue'>
  /** Reports whether the whole cluster is short of space, and not just one node. */
  readonly isShortOfSpace: () => Promise<boolean>
}

/** The cause of a removal: one delete request, or one run of a job. */
export type RemovalCause = {
  readonly actor: Actor<RemovalEntryPoint>
  /** Deletion under which the files go to the trash. Undefined deletes them permanently. */
  readonly deletion: Deletion | undefined
  /** The artifacts in which `Remover` has looked for files, for `Remover.acknowledge`. */
  readonly touched: Set<PartitionKey>
}

export type RemovalRequest = {
  readonly cause: RemovalCause
  readonly repository: Member
  readonly artifactDirectory: string
  readonly version: string | undefined
  /** The directory, or the file path if only one file is removed. */
  readonly path: string
  /** Records and marks as they were read. */
  readonly entries: readonly Entry[]
  /**
   * `precondition` and `extraOperations` apply only to a single file. The operations join its
   * write.
   */
  readonly precondition?: Precondition | undefined
  readonly extraOperations?: readonly MapOperation[]
}

/** The amount removed. `purgedFiles` counts the files that did not go to the trash. */
export type Removed = Amount & { readonly purgedFiles: number }

export const NOTHING_REMOVED: Removed = { ...NOTHING, purgedFiles: 0 }

export function addRemoved(a: Removed, b: Removed): Removed {
  return { ...addAmounts(a, b), purgedFiles: a.purgedFiles + b.purgedFiles }
}

export function newRemovalCause(
  store: ArtifactStore,
  actor: Actor<RemovalEntryPoint>,
): RemovalCause {
  const { trashAs, expiresEarly }: RemovalRules = REMOVAL_RULES[actor.entryPoint]
  const deletion = trashAs && { ...newDeletion(store, actor.name, trashAs), expiresEarly }
  return { actor, deletion, touched: new Set() }
}

/** The entries of one write. */
type Batch = {
  readonly entries: readonly Entry[]
  /** Prefix of the entries' sort keys in the trash. Undefined deletes them permanently. */
  readonly prefix: string | undefined
  /**
   * Amount in the later batches. Set only for the first batch with files, whose audit event covers
   * the whole removal.
   */
  readonly rest: Amount | undefined
  /**
   * Set if the write must only delete, because a full disk accepts no addition, not even an event.
   */
  readonly isDiskFull?: true
}

/** The single step through which files leave a repository, from every entry point. */
export class Removal {
  readonly #parts: RemovalParts

  constructor(parts: RemovalParts) {
    this.#parts = parts
  }

  /**
   * Removes entries of one version. If the disks are full, what a rule removes bypasses the trash,
   * so that the removal frees space.
   */
  async remove(request: RemovalRequest): Promise<Result<Removed, Refusal>> {
    const allowed = checkNotRestoring(this.#parts.hosting)
    if (!allowed.ok) return allowed
    // What a stage or an interrupted publication leaves was never part of the repository.
    const isContent = reservableModuleOf(request) !== undefined
    const readOnly = isContent && this.#parts.repositories.checkChangeable(request.repository)
    if (readOnly) return err(readOnly)
    await this.#storeClaims(request)
    const listed = await this.#listInTrash(request)
    if (!listed.ok) return listed
    const prefix = listed.value && trashPrefix(listed.value.item)
    const batches = essentialsFirst(request.entries, ({ sortKey }) => sortKey, MOVES_PER_WRITE)
    let removed = NOTHING_REMOVED
    let trashed = NOTHING
    let failure: Refusal | undefined
    for (const [at, entries] of batches.entries()) {
      const isAuditPending = removed.files === 0
      const rest = isAuditPending ? amountIn(batches.slice(at + 1).flat()) : undefined
      const done = await this.#removeBatch(request, { entries, prefix, rest })
      if (!done.ok) {
        failure = done.error
        break
      }
      removed = addRemoved(removed, done.value)
      if (done.value.purgedFiles === 0) trashed = addAmounts(trashed, done.value)
    }
    if (listed.value !== undefined) await this.#updateTrashItem(listed.value, trashed, failure)
    const hasBypassedTrash = request.cause.deletion !== undefined && removed.purgedFiles > 0
    if (hasBypassedTrash) {
      const subject = `${request.repository.name}/${request.path}`
      this.#parts.audit.enqueue({
        by: SERVER,
        action: 'purge',
        subject,
        detail: 'the disk is full',
      })
    }
    // Wait for the audit log, so that every node shows a delete once its response is sent.
    if (REMOVAL_RULES[request.cause.actor.entryPoint].audit) await this.#parts.outbox.confirm()
    return failure === undefined ? ok(removed) : err(failure)
  }

  /**
   * Stores the claims of files deployed by release 0.4.0, which may not be stored yet. Errors are
   * ignored, because a full disk must not stop the removal.
   */
  async #storeClaims({ repository, entries }: RemovalRequest): Promise<void> {
    const file = entries.find(({ sortKey }) => isFileKey(sortKey))
    if (file === undefined || repository.type !== 'hosted') return
    await this.#parts.claims.derive(parseLayout(file.sortKey), causeOf(repository.name, file))
  }

  /** Adds the removal to the trash index. Returns undefined if the files bypass the trash. */
  async #listInTrash(request: RemovalRequest): Promise<Result<IndexedItem | undefined, Refusal>> {
    const { store, tree } = this.#parts
    const { deletion } = request.cause
    if (deletion === undefined) return ok(undefined)
    const plugin = await tree.plugin(request.repository.name, request.artifactDirectory)
    if (!plugin.ok) return plugin
    const item = {
      ...changedFilesOf(request, amountIn(request.entries)),
      deletion,
      plugin: plugin.value,
    }
    const listed = await putItem(store, item)
    if (listed.ok) return ok({ item, indexVersion: listed.value.version })
    const bypass = await this.#checkBypass(request, storeRefusal(listed.error))
    return bypass.ok ? ok(undefined) : bypass
  }

  /** Fails unless `error`, from a write to the trash, lets the removal go on without the trash. */
  async #checkBypass(
    { cause, path }: RemovalRequest,
    error: Refusal,
  ): Promise<Result<void, Refusal>> {
    if (error.kind !== 'no-space' || !(await this.#parts.isShortOfSpace())) return err(error)
    if (!REMOVAL_RULES[cause.actor.entryPoint].isDeliberate) return ok(undefined)
    const detail = `The server's disk is too full to move ${path} to the trash. Free some space and try again, or delete permanently with aether delete --purge.`
    return err(refusal('no-space', detail))
  }

  async #updateTrashItem(listed: IndexedItem, trashed: Amount, failure: Refusal | undefined) {
    const { store } = this.#parts
    if (trashed.files > 0) {
      // Write the item again: a concurrent purge may have found no records yet, and dropped it.
      await putItem(store, { ...listed.item, ...trashed })
    } else if (failure?.kind !== 'outcome-unknown') {
      // Drop the item, which has no records. `Trash.restore` takes only the latest matching
      // deletion, so the item would hide an earlier deletion of the same files.
      await dropItem(store, listed)
    }
  }

  #removeBatch(request: RemovalRequest, first: Batch): Promise<Result<Removed, Refusal>> {
    let batch = first
    return retryOnConflict(FILE_CONTENDED, async () => {
      const written = await this.#write(request, batch)
      if (written.ok && written.value !== 'conflict') return ok(written.value)
      const next = written.ok
        ? await this.#readAgain(request, batch)
        : await this.#adaptToFullDisk(request, batch, written.error)
      if (!next.ok) return next
      batch = next.value
      return 'conflict'
    })
  }

  async #write(
    request: RemovalRequest,
    batch: Batch,
  ): Promise<Result<Removed | 'conflict', Refusal>> {
    const { store, outbox, accounting, audit } = this.#parts
    const { repository, artifactDirectory } = request
    const { entries, prefix, isDiskFull } = batch
    if (entries.length === 0) return ok(NOTHING_REMOVED)
    if (hasLostHold(request.cause, entries)) return FILE_CONTENDED
    const partitionKey = partitionKeyOf(repository.name, artifactDirectory)
    const moves = entries.map((entry) => ({ entry, to: prefix && prefix + entry.sortKey }))
    const moveWrites = await moveOperations(store, partitionKey, moves)
    if (!moveWrites.ok) return moveWrites
    const { files, bytes } = amountIn(entries)
    const events = eventsOf(request, batch)
    const notes = isDiskFull || events.length === 0 ? [] : notesOf(request, store.nowMs())
    const module = reservableModuleOf(request)
    const notReserved: MapOperation[] = module
      ? [{ kind: 'check', sortKey: reservationKey(module), condition: 'absent' }]
      : []
    const written = await outbox.write({
      partitionKey,
      operations: [
        ...moveWrites.value,
        ...(request.extraOperations ?? []),
        ...notes,
        ...notReserved,
      ],
      events: isDiskFull ? [] : events,
      settle: async (isWritten) => {
        if (!isWritten) return
        if (isDiskFull) {
          for (const event of events) audit.enqueue(event)
        }
        await releaseRemoved(store, moves)
        await accounting.settle(repository, { files: -files, bytes: -bytes })
      },
    })
    if (written.ok) return ok({ files, bytes, purgedFiles: prefix === undefined ? files : 0 })
    if (written.error.kind !== 'conflict') return err(storeRefusal(written.error))
    if (module === undefined) return ok('conflict')
    const holder = await this.#parts.reservations.findHolder(module)
    if (!holder.ok) return holder
    return holder.value ? err(notDeletableNow(request.path, holder.value)) : ok('conflict')
  }

  /** Returns the batch in a form that a full disk accepts, if a full disk caused `error`. */
  async #adaptToFullDisk(
    request: RemovalRequest,
    batch: Batch,
    error: Refusal,
  ): Promise<Result<Batch, Refusal>> {
    if (error.kind !== 'no-space' || batch.isDiskFull) return err(error)
    const bypass =
      batch.prefix === undefined ? ok(undefined) : await this.#checkBypass(request, error)
    return bypass.ok ? ok({ ...batch, prefix: undefined, isDiskFull: true }) : bypass
  }

  /**
   * Reads the batch's entries again after a conflict. Fails if the precondition no longer holds, or
   * if an automatic removal would delete a file that has changed.
   */
  async #readAgain(
    { cause, repository, artifactDirectory, path, precondition }: RemovalRequest,
    batch: Batch,
  ): Promise<Result<Batch, Refusal>> {
    const partitionKey = partitionKeyOf(repository.name, artifactDirectory)
    const keys = batch.entries.map(({ sortKey }) => sortKey)
    const current = await readEntries(this.#parts.store, partitionKey, keys)
    if (!current.ok) return current
    const { isDeliberate } = REMOVAL_RULES[cause.actor.entryPoint]
    if (!isDeliberate && hasChangedFile(current.value, batch.entries)) {
      const detail = `${path} was deployed again during the cleanup. Run the cleanup again.`
      return err(refusal('unavailable', detail))
    }
    const record = current.value.map(decodeEntryRecord).find((each) => each !== undefined)
    if (precondition !== undefined) {
      const allowed = checkPrecondition(precondition, record)
      if (!allowed.ok) return allowed
    }
    return ok({ ...batch, entries: current.value })
  }
}

/**
 * Returns the module whose reservation blocks the removal. Undoing a publication is never blocked.
 */
function reservableModuleOf(request: RemovalRequest): ModuleKey | undefined {
  const { cause, repository, artifactDirectory, version } = request
  if (repository.type !== 'hosted' || isStage(repository)) return undefined
  if (cause.actor.entryPoint === 'partialRelease') return undefined
  return { repository: repository.name, artifactDirectory, version }
}

function hasLostHold({ actor, deletion }: RemovalCause, entries: readonly Entry[]): boolean {
  if (actor.entryPoint !== 'takeBack') return false
  const records = entries.flatMap((entry) => decodeEntryRecord(entry) ?? [])
  return records.some(({ hold }) => hold === undefined || hold.id !== deletion?.id)
}

/** Reports whether a file was stored again, or a cached copy was used, since `before` was read. */
function hasChangedFile(current: readonly Entry[], before: readonly Entry[]): boolean {
  const lastMs = (entry: Entry) => {
    const record = decodeEntryRecord(entry)
    return record?.usedMs ?? record?.timeMs
  }
  const times = new Map(before.map((entry) => [entry.sortKey, lastMs(entry)]))
  return current.some((entry) => lastMs(entry) !== times.get(entry.sortKey))
}

function changedFilesOf(
  { repository, artifactDirectory, version, path }: RemovalRequest,
  { files, bytes }: Amount,
): ChangedFiles {
  return { repository: repository.name, artifactDirectory, version, path, files, bytes }
}

function eventsOf(request: RemovalRequest, { entries, rest }: Batch): readonly AuditEvent[] {
  const { actor, deletion } = request.cause
  const { audit } = REMOVAL_RULES[actor.entryPoint]
  const hasFiles = entries.some(({ sortKey }) => isFileKey(sortKey))
  if (audit === undefined || !hasFiles || rest === undefined) return []
  const [action] = audit
  const changed = changedFilesOf(request, addAmounts(amountIn(entries), rest))
  const note = deletion === undefined ? 'purged' : `deletion ${deletion.id}`
  const how = actor.entryPoint === 'takeBack' ? 'taken back by its publisher, ' : ''
  return [versionEvent(actor, action, { ...changed, change: 'deleted' }, how + note)]
}

/**
 * Returns the removal note to write. Cached copies and SNAPSHOT builds are removed routinely, and
 * get a note only if they were imported.
 */
function notesOf(
  { cause, repository, version = '', path, entries }: RemovalRequest,
  timeMs: number,
): readonly MapOperation[] {
  const imported = summarizeImported(entries)
  const isRoutine = repository.type !== 'hosted' || isSnapshot(version)
  if (isRoutine && imported === undefined) return []
  const { isDeliberate } = REMOVAL_RULES[cause.actor.entryPoint]
  return [putRemovalNote(path, { isDeliberate, timeMs, imported })]
}

function summarizeImported(entries: readonly Entry[]): RemovalNote['imported'] {
  const files = entries.flatMap((entry) => {
    const record = decodeEntryRecord(entry)
    return record?.imported ? [{ path: entry.sortKey, upToMs: record.timeMs }] : []
  })
  const [newest] = files.sort((a, b) => b.upToMs - a.upToMs)
  if (newest === undefined || files.length === 1) return newest
  return { ...newest, path: parentOf(newest.path) }
}
