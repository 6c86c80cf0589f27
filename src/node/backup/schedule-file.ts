import { stat } from 'node:fs/promises'
import { ok, type Result } from '../../base/result.ts'
import { type BackupSchedule, readBackupSection } from '../config/backup-section.ts'
import type { ConfigRefusal } from '../config/given.ts'

/** Follows `[backup]` in the settings file of a running node. */
export class ScheduleFile {
  readonly #path: string
  #version: string | undefined
  #section: Result<BackupSchedule | undefined, ConfigRefusal>

  /** `initial` is the section with which the node has started. */
  constructor(path: string, initial: BackupSchedule | undefined) {
    this.#path = path
    this.#section = ok(initial)
  }

  /** Parses the file only if it has changed. A missing file changes nothing: editors replace it. */
  async read(): Promise<Result<BackupSchedule | undefined, ConfigRefusal>> {
    const file = await stat(this.#path).catch(() => undefined)
    // Reading a pipe again would block the node.
    if (!file?.isFile()) return this.#section
    const version = `${file.ino} ${file.ctimeMs} ${file.size}`
    if (version !== this.#version) this.#section = readBackupSection(this.#path)
    this.#version = version
    return this.#section
  }
}
