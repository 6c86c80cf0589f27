import type { Stats } from 'node:fs'
import { readdir, rm, rmdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { logDirectory } from '../paths.disk.ts'
import { logNumbers, logPath } from './log-writer.disk.ts'

/**
 * Removes the logs of deleted instances. The most recently written logs are kept, since
 * they may show why an instance stopped.
 */
export async function removeOldLogs(data: string, exists: (id: string) => boolean): Promise<void> {
  const ids = await readdir(join(data, 'instances')).catch((): string[] => [])
  const deleted = ids
    .filter((id) => !exists(id))
    .map(async (id) => {
      const directory = logDirectory(data, id)
      const stats = await statNewestFile(directory).catch(() => undefined)
      return stats === undefined ? [] : [{ id, directory, changedMs: stats.mtimeMs }]
    })
  const logs = (await Promise.all(deleted)).flat().sort((a, b) => b.changedMs - a.changedMs)
  for (const { id, directory } of logs.slice(RETAINED_LOGS_MAX)) {
    await rm(directory, { recursive: true, force: true })
    // This fails if the instance's directory has other files, which must stay.
    await rmdir(join(data, 'instances', id)).catch(() => undefined)
  }
}

/** Returns the status of the newest log file, or of the directory if it has no log files. */
async function statNewestFile(directory: string): Promise<Stats> {
  const newest = (await logNumbers(directory)).at(-1)
  return stat(newest === undefined ? directory : logPath(directory, newest))
}

/** Number of deleted instances whose logs are kept. Covers a few releases, in up to about 1 GB. */
const RETAINED_LOGS_MAX = 50
