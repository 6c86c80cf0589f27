/**
 * Creates a backup. It copies the control state, the section groups in order and the chunks, and
 * writes the table of contents last. Objects that are already in the directory are reused, so
 * backups are incremental and an interrupted backup can be resumed.
 */
import { randomUUID } from 'node:crypto'
import { shellWord } from '../base/shell-word.ts'
import type { ObjectStore } from '../storage/s3-client/index.ts'
import { type Backup, type Contents, type ControlRecord, countUnreadable } from './contents.ts'
import { BackupCopy } from './copy.driver.ts'
import { removeMark } from './destination-mark.ts'
import type { BackupDirectory } from './directory.driver.ts'
import { backupFailure } from './failure.ts'
import { isDiskFull, isInside } from './files.disk.ts'
import { BackupKey } from './key.disk.ts'
import { DirectoryLock } from './lock.disk.ts'
import type { BackupSource, BackupStart, OnProgress } from './port.ts'
import { type PruneResult, Pruner } from './prune.driver.ts'
import { belongsTo, writerOf } from './writer.ts'

export type CreateOptions = {
  readonly source: BackupSource
  /** Backup directory. Created if it does not exist. */
  readonly directory: BackupDirectory
  /** Absolute path of the key file. The first backup in a directory creates it if it is missing. */
  readonly keyFile: string
  /** Number of backups to keep, including this one. Undefined keeps all backups. */
  readonly keep: number | undefined
  /** Number of objects that are copied concurrently. Each takes 4 MiB of memory. */
  readonly concurrency: number
  /**
   * Rejects if `store` is a service of the cluster that is being backed up. `read` returns a value
   * from that cluster's control state.
   */
  readonly requireOutside: (
    store: ObjectStore,
    read: (key: string) => Promise<string | undefined>,
  ) => Promise<void>
  /** Called directly before the directory is created or changed. Rejects to prevent that. */
  readonly checkDirectory?: () => Promise<void>
  /** Called for each pruned backup, even if this backup fails afterwards. */
  readonly onRemoved?: (id: string) => void
  readonly onProgress?: OnProgress
  readonly signal?: AbortSignal
}

export type CreatedBackup = PruneResult & {
  readonly backup: Backup
  /** Bytes that this backup wrote to the directory. */
  readonly addedBytes: number
  /** Number of objects found in cold storage. The backup wrote the ones it needs again. */
  readonly archivedCount: number
  readonly isNewKey: boolean
}

/** Data that is read from the server before the backup directory is accessed. */
type InitialState = BackupStart & {
  readonly excluded: readonly string[] | undefined
  readonly createdMs: number
  readonly control: readonly ControlRecord[]
}

/** Renewal interval of the lease and the lock, which both last five minutes. */
const RENEW_MS = 30_000

/**
 * Creates a backup. Rejects with an AetherError, or with a system error if the directory is
 * unusable.
 */
export async function createBackup(options: CreateOptions): Promise<CreatedBackup> {
  const { source, directory, keyFile } = options
  if (await isInside(keyFile, directory.path)) {
    throw backupFailure(
      `the key file ${keyFile} must not be inside the backup directory`,
      `Specify a file outside ${directory.path}.`,
    )
  }
  // The lease would keep the replaced parts of the copies, and bring them into this backup.
  const { excluded, durationMs } = await copyData(options)
  const start = { ...(await source.begin()), excluded }
  let lock: DirectoryLock | undefined
  let created: CreatedBackup | undefined
  // Failed renewals are ignored here. Only the final renewal, before completion, must succeed.
  const renew = () => Promise.allSettled([source.renew(start.lease), lock?.refresh()])
  const timer = setInterval(renew, RENEW_MS).unref()
  try {
    const createdMs = (start.nowMs ?? Date.now()) - durationMs
    const control = await source.control()
    const read = async (key: string) => control.find((record) => record.key === key)?.value
    if (directory.store !== undefined) await options.requireOutside(directory.store, read)
    await options.checkDirectory?.()
    await directory.prepare()
    lock = await DirectoryLock.acquire(directory.storage)
    created = await pruneAndWrite(lock, { ...start, createdMs, control }, options)
    await removeMark(directory.storage, '.accepted')
    return created
  } catch (error) {
    if (!isDiskFull(error)) throw error
    throw backupFailure(
      `the disk of ${directory.path} is full`,
      'Free some space, or keep fewer backups with --keep or with keep in [backup]. The next backup first removes the backups beyond that number.',
      error,
    )
  } finally {
    clearInterval(timer)
    const backup = created?.backup
    const isComplete = backup !== undefined && countUnreadable(backup) === 0
    const endingLease = source.end(start.lease, isComplete ? backup.createdMs : undefined)
    // Failures are ignored: the lease and the lock both expire on their own.
    await Promise.allSettled([endingLease, lock?.release()])
  }
}

async function copyData({ source, signal, onProgress }: CreateOptions) {
  const run = randomUUID()
  const startMs = performance.now()
  for (;;) {
    const { isDone, excluded } = await source.copyData(run)
    if (isDone) return { excluded, durationMs: Math.floor(performance.now() - startMs) }
    signal?.throwIfAborted()
    onProgress?.('data of applications', 0)
  }
}

async function pruneAndWrite(
  lock: DirectoryLock,
  state: InitialState,
  options: CreateOptions,
): Promise<CreatedBackup> {
  const { directory, keyFile, keep, onRemoved } = options
  const server = { origin: state.origin, writer: writerOf(state.control) }
  const previous = await findPreviousBackup(directory, server.origin)
  const existingKey = await BackupKey.read(keyFile)
  if (previous !== undefined && previous.keyId !== existingKey?.id) {
    const keyStatus = existingKey === undefined ? 'does not exist' : `has the key ${existingKey.id}`
    throw backupFailure(
      `the backups in ${directory.path} require the key ${previous.keyId}, but ${keyFile} ${keyStatus}`,
      'Specify the matching key file, or use a new directory.',
    )
  }
  const key = existingKey ?? (await BackupKey.create(keyFile))
  const isOwn = (backup: Backup) => belongsTo(server, backup, key)
  const pruner = new Pruner({ directory, lock, keep, isOwn, onRemoved })
  await directory.storage.removePartial()
  await pruner.beforeBackup()
  for (let isRetry = false; ; isRetry = true) {
    const present = await directory.listObjects()
    const copy = new BackupCopy(directory, present, { ...options, cipher: key })
    let backup: Backup
    try {
      backup = await writeBackup({ copy, previous, key, lock }, state, options)
    } catch (error) {
      if (!isDiskFull(error)) throw error
      await directory.storage.removePartial()
      if (isRetry) throw error
      // Failed backups may have filled the disk with files that the server has deleted since.
      await pruner.removeUnreferenced(copy.unused)
      continue
    }
    return {
      ...(await pruner.afterBackup(backup, copy.unused)),
      backup,
      addedBytes: copy.addedBytes,
      archivedCount: present.archived.size,
      isNewKey: existingKey === undefined,
    }
  }
}

type Attempt = {
  readonly copy: BackupCopy
  readonly previous: Backup | undefined
  readonly key: BackupKey
  readonly lock: DirectoryLock
}

async function writeBackup(
  { copy, previous, key, lock }: Attempt,
  { lease, origin, aetherVersion, createdMs, control, excluded, lastPartitions }: InitialState,
  { source, directory }: CreateOptions,
): Promise<Backup> {
  const copied = await copy.run(previous, lastPartitions)
  if (!(await source.renew(lease))) {
    throw backupFailure(
      'the backup lost contact with the server for several minutes, so the server may have deleted files that the backup still needed',
      'Run the backup again. Data that was already copied is kept.',
    )
  }
  await lock.refresh()
  const contents: Contents = {
    createdMs,
    aetherVersion,
    origin,
    keyId: key.id,
    ...copied,
    excluded,
    control: key.encrypt(control, copied),
  }
  return directory.writeBackup(contents)
}

/**
 * Returns the newest backup of this origin whose table of contents is intact. Rejects if there are
 * only backups of other origins, since a new server must not supersede those of a lost server.
 */
async function findPreviousBackup(
  directory: BackupDirectory,
  origin: string,
): Promise<Backup | undefined> {
  let hasOthers = false
  for (const id of (await directory.ids()).reverse()) {
    const backup = await directory.readBackup(id)
    if (backup.ok && backup.value.origin === origin) return backup.value
    hasOthers ||= backup.ok
    if (backup.ok || backup.error.problem !== 'archived') continue
    throw backupFailure(
      `${backup.error.file} in ${directory.path} is archived in cold storage and cannot be read. The file is needed to check which server created these backups`,
      'First remove the lifecycle rule that archives backup files. Then restore that file with aws s3api restore-object, or back up to a new directory.',
    )
  }
  if (!hasOthers) return undefined
  throw backupFailure(
    `${directory.path} contains backups of another server`,
    `Specify another directory. Or, if you are replacing the server that created these backups, restore the backup first: aether backup restore ${shellWord(directory.path)}`,
  )
}
