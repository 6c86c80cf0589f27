import { truncate, unlink } from 'node:fs/promises'
import { isDamage } from '../../base/fault.ts'
import { localDisk } from '../disk.ts'
import { scanLog, segmentName } from '../log.disk.ts'
import { DamageLocation } from '../log-scan.ts'
import { namesIn } from './file-copy.disk.ts'

/**
 * Truncates a copy of a consensus log before its first damaged frame, and reports whether it did.
 * Damage without a position, such as a missing segment, is left as it is. Only safe for a single
 * node: in a cluster, the dropped entries were promised to other nodes.
 */
export async function cutLogAtDamage(directory: string): Promise<boolean> {
  const names = await namesIn(directory)
  try {
    if (names.length > 0) await scanLog(localDisk, directory, () => {})
    return false
  } catch (error) {
    if (!isDamage(error)) throw error
    if (!(error.cause instanceof DamageLocation)) return false
    const damagedFile = segmentName(error.cause.segment)
    for (const name of names) {
      if (name > damagedFile) await unlink(`${directory}/${name}`)
    }
    await truncate(`${directory}/${damagedFile}`, error.cause.offset)
    await localDisk.syncDirectory(directory)
    return true
  }
}
