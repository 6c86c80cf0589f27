/**
 * A node's copy of the installation name. Without the name no object can be found, and `salvage`
 * may have to discard the control state that holds it.
 */

import { readFile } from 'node:fs/promises'
import { writeDurably } from '../../../base/durable-file.disk.ts'

/** Returns undefined if the file is missing or damaged. */
export async function readInstallation(path: string): Promise<string | undefined> {
  const name = await readFile(path, 'utf8').catch(() => '')
  return /^[0-9a-f]+$/.test(name) ? name : undefined
}

/** Never rejects, since a full disk must not stop reads from the store. The next start retries. */
export async function saveInstallation(path: string, name: string): Promise<void> {
  if ((await readInstallation(path)) !== name) await writeDurably(path, name).catch(() => {})
}
