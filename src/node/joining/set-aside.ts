import { mkdtemp, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { renameDurably } from '../../base/durable-file.disk.ts'
import { asOwner, ownerOf } from '../config/file-owner.ts'

const PREFIX = 'before-join-'

/**
 * Empties the data directory of a stopped node without deleting anything. Resolves with the folder
 * that has its content now. That folder is inside, because the directory may be a mount point.
 */
export function setDataAside(data: string): Promise<string> {
  return asOwner(ownerOf(data), async () => {
    const names = await readdir(data)
    const aside = await mkdtemp(join(data, PREFIX))
    for (const name of names.filter((it) => it !== 'lost+found' && !it.startsWith(PREFIX))) {
      await renameDurably(join(data, name), join(aside, name))
    }
    return aside
  })
}
