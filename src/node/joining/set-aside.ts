import { mkdtemp, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { renameDurably } from '../../base/durable-file.disk.ts'
import { asOwner, findNonRootOwner } from '../config/file-owner.ts'

const PREFIX = 'before-join-'

/**
 * Moves the contents of a stopped node's data directory into a new subdirectory, and returns its
 * path. A subdirectory is used because the data directory may be a mount point.
 */
export function setDataAside(data: string): Promise<string> {
  return asOwner(findNonRootOwner(data), async () => {
    const names = await readdir(data)
    const aside = await mkdtemp(join(data, PREFIX))
    for (const name of names.filter((it) => it !== 'lost+found' && !it.startsWith(PREFIX))) {
      await renameDurably(join(data, name), join(aside, name))
    }
    return aside
  })
}
