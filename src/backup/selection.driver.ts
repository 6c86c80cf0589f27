import { concurrently } from '../base/concurrently.ts'
import type { Digest } from '../base/ids.ts'
import type { Section } from './contents.ts'
import type { BackupDirectory, Damage } from './directory.driver.ts'
import { byPartitionKey, type Entry } from './page.ts'

/** Sections that are read at a time. Only the selected entries of each stay in memory. */
const CONCURRENCY = 8

/** Reads selected entries from backups. A page that has none is read once for all backups. */
export class BackupSelection {
  /** The damaged pages that were met, which may hold or delete selected entries. */
  readonly damage = new Map<string, Damage>()
  readonly #directory: BackupDirectory
  readonly #isSelected: (entry: Entry) => boolean
  readonly #irrelevantPages = new Set<Digest>()

  constructor(directory: BackupDirectory, isSelected: (entry: Entry) => boolean) {
    this.#directory = directory
    this.#isSelected = isSelected
  }

  /** Calls `visit` with the selected entries of each partition key that has any. */
  async read(sections: readonly Section[], visit: (entries: Entry[]) => unknown): Promise<void> {
    await concurrently(sections, CONCURRENCY, async ({ pages }) => {
      const selected: Entry[][] = []
      for (const digest of pages.filter((each) => !this.#irrelevantPages.has(each))) {
        const page = await this.#directory.readPage(digest)
        if (!page.ok) this.damage.set(page.error.file, page.error)
        const entries = page.ok ? page.value.entries.filter(this.#isSelected) : []
        if (entries.length === 0) this.#irrelevantPages.add(digest)
        selected.push(entries)
      }
      for (const entries of byPartitionKey(selected.flat())) await visit(entries)
    })
  }
}
