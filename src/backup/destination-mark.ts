/**
 * Files with which commands tell the schedule about a destination that has lost its backups. They
 * are in the destination, so a mark in a bare mount point disappears when the disk is mounted.
 */
import type { BackupStorage } from './storage.ts'

const TEXTS = {
  '.accepted': 'aether backup setup has accepted this empty destination for scheduled backups.\n',
  '.substitute': 'The earlier backups were gone. Mount the disk, or run aether backup setup.\n',
}

type DestinationMark = keyof typeof TEXTS

export async function hasMark(storage: BackupStorage, mark: DestinationMark): Promise<boolean> {
  return (await storage.modifiedMs(mark)) !== undefined
}

export async function addMark(storage: BackupStorage, mark: DestinationMark): Promise<void> {
  if (await hasMark(storage, mark)) return
  await storage.touch(mark, TEXTS[mark], { mustExist: false })
  await storage.sync('')
}

export async function removeMark(storage: BackupStorage, mark: DestinationMark): Promise<void> {
  if (await hasMark(storage, mark)) await storage.remove(mark)
}
