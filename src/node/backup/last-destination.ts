import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDiskFull, unlessMissing } from '../../backup/files.disk.ts'
import { writeDurably } from '../../base/durable-file.disk.ts'

/**
 * Remembers where this node's schedule last had backups. It is a file in the data directory,
 * because one path may lead to a different disk on each node.
 */
export class LastDestination {
  readonly #file: string

  constructor(dataDirectory: string) {
    this.#file = join(dataDirectory, 'backup-destination')
  }

  async is(destination: string): Promise<boolean> {
    return (await unlessMissing(readFile(this.#file, 'utf8'))) === destination
  }

  async set(destination: string): Promise<void> {
    if (await this.is(destination)) return
    try {
      await writeDurably(this.#file, destination)
    } catch (error) {
      // A full data disk must not stop backups. The next run of the schedule tries again.
      if (!isDiskFull(error)) throw error
    }
  }
}
