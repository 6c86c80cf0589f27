import { existsSync, mkdirSync } from 'node:fs'
import { dirname } from 'node:path'

/**
 * Makes a directory that only this user can access, and its missing parents; an existing directory
 * is fine. Throws the system's error. Node's own `recursive` loops forever where the system reports
 * ENOENT although the parent exists, as /proc does.
 */
export function makeDirectory(path: string): void {
  try {
    mkdirSync(path, { mode: 0o700 })
  } catch (error) {
    // Only a directory exists under its name with a slash.
    if (existsSync(`${path}/`)) return
    const parent = dirname(path)
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || existsSync(parent)) throw error
    makeDirectory(parent)
    makeDirectory(path)
  }
}
