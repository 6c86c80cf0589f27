import { existsSync, mkdirSync } from 'node:fs'
import { access } from 'node:fs/promises'
import { dirname } from 'node:path'

/**
 * Creates a directory and its missing parents, accessible only to this user. Does nothing if the
 * directory exists, and throws the system error if it cannot be created. Node's `recursive` option
 * is avoided because it loops forever where the system reports ENOENT although the parent exists,
 * as in /proc.
 */
export function makeDirectory(path: string): void {
  try {
    mkdirSync(path, { mode: 0o700 })
  } catch (error) {
    // With a trailing slash, the path exists only if it is a directory.
    if (existsSync(`${path}/`)) return
    const parent = dirname(path)
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || existsSync(parent)) throw error
    makeDirectory(parent)
    makeDirectory(path)
  }
}

export function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  )
}
