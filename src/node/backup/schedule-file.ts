import { stat } from 'node:fs/promises'
import { ok, type Result } from '../../base/result.ts'
import { type BackupSchedule, readBackupSection } from '../config/backup-section.ts'
import type { ConfigRefusal } from '../config/given.ts'

/** Tracks changes to `[backup]` in the settings file of a running node. */
export class ScheduleFile {
  readonly #path: string
  #version: string | undefined
  #section: Result<BackupSchedule | undefined, ConfigRefusal>

  /** `initial` is the section that the node read at startup. */
  constructor(path: string, initial: BackupSchedule | undefined) {
    this.#path = path
    this.#section = ok(initial)
  }

  /**
   * Returns the section, parsing the file only if it has changed or the last attempt failed. A
   * missing file is ignored, because editors remove it briefly while saving.
   */
  async read(): Promise<Result<BackupSchedule | undefined, ConfigRefusal>> {
    const file = await stat(this.#path).catch(() => undefined)
    // Only reread regular files. Reading a pipe again would block the node.
    if (!file?.isFile()) return this.#section
    const version = `${file.ino} ${file.ctimeMs} ${file.size}`
    if (version !== this.#version) this.#section = readBackupSection(this.#path)
    this.#version = this.#section.ok ? version : undefined
    return this.#section
  }
}
