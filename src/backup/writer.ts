/**
 * Tells the backups of different servers apart. A restored server inherits the `origin` of its
 * backup, but the original server may still be running, as in a restore drill.
 */
import type { Backup, ControlRecord } from './contents.ts'

/**
 * Control key that each restore sets to `<backup id> <random id>`. It is backed up with the control
 * state, so older command lines record it too.
 */
export const WRITER = 'backup/writer'

/** `writer` is undefined for a server that was not restored, or by a release up to 0.7.0. */
export type ServerIdentity = { readonly origin: string; readonly writer: string | undefined }

type Key = { decrypt(backup: Backup): readonly ControlRecord[] | undefined }

export function writerOf(control: readonly ControlRecord[]): string | undefined {
  return control.find(({ key }) => key === WRITER)?.value
}

/** Reports whether the server took the backup. Returns undefined if the key does not fit. */
export function isWrittenBy(server: ServerIdentity, backup: Backup, key: Key): boolean | undefined {
  if (backup.origin !== server.origin) return false
  const control = key.decrypt(backup)
  return control && writerOf(control) === server.writer
}

/** Reports whether the server took the backup, or was restored from it or from a later one. */
export function belongsTo(server: ServerIdentity, backup: Backup, key: Key): boolean {
  const [restoredId = ''] = server.writer?.split(' ') ?? []
  const isInherited = backup.origin === server.origin && backup.id <= restoredId
  return isInherited || isWrittenBy(server, backup, key) === true
}
