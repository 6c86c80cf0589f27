/**
 * Takes a backup: the control state, the groups of sections in their order, the chunks, and last
 * the table of contents. Objects that the directory has already are not fetched again, which makes
 * a backup incremental, and lets it resume one that was interrupted.
 */
import { shellWord } from '../base/shell-word.ts'
import type { ObjectStore } from '../storage/s3-client/index.ts'
import { type Backup, type Contents, type ControlRecord, countUnreadable } from './contents.ts'
import { BackupCopy } from './copy.driver.ts'
import type { BackupDirectory } from './directory.driver.ts'
import { backupFailure } from './failure.ts'
import { BackupKey, isInside } from './key.disk.ts'
import { DirectoryLock } from './lock.disk.ts'
import type { BackupSource, BackupStart, OnProgress } from './port.ts'
import { type Pruned, prune } from './prune.driver.ts'

export type CreateOptions = {
  readonly source: BackupSource
  /** Made if it does not exist. */
  readonly directory: BackupDirectory
  /** Absolute. Made with the first backup in the directory if it does not exist. */
  readonly keyFile: string
  /** How many backups stay, this one included; all if undefined. */
  readonly keep: number | undefined
  /** How many objects are copied at a time; each takes 4 MiB of memory. */
  readonly concurrency: number
  /** Rejects when the store of `directory` is a service of the cluster whose state `read` gives. */
  readonly requireOutside: (
    store: ObjectStore,
    read: (key: string) => Promise<string | undefined>,
  ) => Promise<void>
  readonly onProgress?: OnProgress
  readonly signal?: AbortSignal
}

export type Created = Pruned & {
  readonly backup: Backup
  /** What had to be written. */
  readonly addedBytes: number
  /** Objects of the directory that were in an archive. Those that it needs were written again. */
  readonly archivedCount: number
  readonly isNewKey: boolean
}

/** What is read before the directory is touched. */
type Beginning = BackupStart & {
  readonly createdMs: number
  readonly control: readonly ControlRecord[]
}

/** The lease and the lock both last five minutes. */
const RENEW_MS = 30_000

/** Rejects with an AetherError, or with the system's error when the directory cannot be used. */
export async function createBackup(options: CreateOptions): Promise<Created> {
  const { source, directory, keyFile } = options
  if (await isInside(keyFile, directory.path)) {
    throw backupFailure(
      `the key file ${keyFile} must not be inside the backup directory`,
      `Specify a file outside ${directory.path}.`,
    )
  }
  const start = await source.begin()
  let lock: DirectoryLock | undefined
  let created: Created | undefined
  // A failed renewal is tried again, and the last one, before the backup is completed, decides.
  const renew = () => Promise.allSettled([source.renew(start.lease), lock?.refresh()])
  const timer = setInterval(renew, RENEW_MS).unref()
  try {
    const createdMs = start.nowMs ?? Date.now()
    const control = await source.control()
    const read = async (key: string) => control.find((record) => record.key === key)?.value
    if (directory.store !== undefined) await options.requireOutside(directory.store, read)
    await directory.prepare()
    lock = await DirectoryLock.acquire(directory.storage)
    created = await write(directory, lock, { ...start, createdMs, control }, options)
    return created
  } finally {
    clearInterval(timer)
    const isWhole = created !== undefined && countUnreadable(created.backup) === 0
    const ended = source.end(start.lease, isWhole ? created?.backup.createdMs : undefined)
    // Both expire by themselves.
    await Promise.allSettled([ended, lock?.release()])
  }
}

async function write(
  directory: BackupDirectory,
  lock: DirectoryLock,
  { lease, origin, aetherVersion, createdMs, control, excluded, lastPartitions }: Beginning,
  options: CreateOptions,
): Promise<Created> {
  const { source, keyFile, keep } = options
  const previous = await newestBackup(directory)
  // Otherwise the backups of a new, empty server would push out those of the lost one.
  if (previous !== undefined && previous.origin !== origin) {
    throw backupFailure(
      `${directory.path} contains backups of another server`,
      `Specify another directory. Or, if you are replacing the server that created these backups, restore the backup first: aether backup restore ${shellWord(directory.path)}`,
    )
  }
  const found = await BackupKey.read(keyFile)
  if (previous !== undefined && previous.keyId !== found?.id) {
    const has = found === undefined ? 'does not exist' : `has the key ${found.id}`
    throw backupFailure(
      `the backups in ${directory.path} require the key ${previous.keyId}, but ${keyFile} ${has}`,
      'Specify the matching key file, or use a new directory.',
    )
  }
  const key = found ?? (await BackupKey.create(keyFile))
  await directory.storage.removePartial()
  const present = await directory.listObjects()
  const copy = new BackupCopy(directory, present, options)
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
  const backup = await directory.writeBackup(contents)
  const pruned = await prune({ directory, lock, newest: backup, keep, unused: copy.unused })
  return {
    ...pruned,
    backup,
    addedBytes: copy.addedBytes,
    archivedCount: present.archived.size,
    isNewKey: found === undefined,
  }
}

/** The newest backup whose table of contents is intact. */
async function newestBackup(directory: BackupDirectory): Promise<Backup | undefined> {
  for (const id of (await directory.ids()).reverse()) {
    const backup = await directory.readBackup(id)
    if (backup.ok) return backup.value
    if (backup.error.problem !== 'archived') continue
    throw backupFailure(
      `${backup.error.file} in ${directory.path} is archived in cold storage and cannot be read. The file is needed to check which server created these backups`,
      'First remove the lifecycle rule that archives backup files. Then restore that file with aws s3api restore-object, or back up to a new directory.',
    )
  }
  return undefined
}
