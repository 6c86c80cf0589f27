import type { Digest } from '../base/ids.ts'
import { type Section, UPDATES_MAX } from './contents.ts'
import type { BackupDirectory } from './directory.driver.ts'
import { backupFailure } from './failure.ts'
import { decodePage, type Entry, encodedBytes, encodePage } from './page.ts'
import { PageReuse, type StoredPage } from './page-reuse.ts'
import { isSecret } from './secret-entries.ts'

/** Stores a page. With `overwrites`, writes it even if the directory already has that object. */
export type StorePage = (bytes: Uint8Array, overwrites: boolean) => Promise<Digest>

/** Target size of a page, the same as for the server's pages. */
const PAGE_BYTES = 1_024 * 1_024

/**
 * Maximum number of keys for which a section is compared with the previous backup. This many keys
 * take about 100 MB of memory, and are ten times what a partition has when the server has two
 * million files.
 */
const COMPARED_KEYS_MAX = 250_000

/** Writes the section of a partition that is read in full, reusing the previous section's pages. */
export class SectionWriter {
  readonly #directory: BackupDirectory
  readonly #storePage: StorePage
  readonly #written: StoredPage[] = []
  #overwrites: boolean
  #reuse: PageReuse | undefined
  #previousUpdates = 0
  #pending: Entry[] = []
  #pendingBytes = 0

  constructor(directory: BackupDirectory, storePage: StorePage, overwrites: boolean) {
    this.#directory = directory
    this.#storePage = storePage
    this.#overwrites = overwrites
  }

  /**
   * Reads the previous section, so that its pages can be reused. Call it before `add`. Gives up if
   * the section has more than `COMPARED_KEYS_MAX` keys.
   */
  async compareWith({ pages, updates }: Section): Promise<void> {
    this.#previousUpdates = updates
    const reuse = new PageReuse()
    for (const digest of pages) {
      const page = await this.#directory.readPage(digest)
      if (page.ok) {
        // A reused page keeps its replaced values, which may be secrets that were not encrypted.
        if (page.value.entries.some(isSecret)) continue
        reuse.addOld({ digest, sizeBytes: page.value.sizeBytes }, page.value.entries)
      } else {
        // If the same page is written again, it must replace the damaged file.
        this.#overwrites = true
      }
      if (reuse.keyCount > COMPARED_KEYS_MAX) return
    }
    this.#reuse = reuse
  }

  /** Adds the next page from the server. */
  async add(bytes: Uint8Array): Promise<void> {
    const reuse = this.#reuse
    if (reuse === undefined) return this.#write(bytes)
    const entries = decodePage(bytes)
    if (entries === undefined) throw backupFailure('the server sent a malformed page', RUN_AGAIN)
    await this.#append(entries.filter((entry) => reuse.isChanged(entry)))
  }

  async finish(): Promise<Pick<Section, 'pages' | 'sizeBytes' | 'updates'>> {
    const reuse = this.#reuse
    const plan = reuse?.plan({ dropsReplacedValues: this.#previousUpdates >= UPDATES_MAX })
    if (reuse && plan) await this.#rewrite(reuse, plan.dropped)
    const pages = [...(plan?.kept ?? []), ...this.#written]
    return {
      pages: pages.map(({ digest }) => digest),
      sizeBytes: pages.reduce((sum, page) => sum + page.sizeBytes, 0),
      updates: plan?.keepsReplacedValues ? this.#previousUpdates + 1 : 0,
    }
  }

  /** Writes the current entries of the old pages that are not kept. */
  async #rewrite(reuse: PageReuse, dropped: readonly StoredPage[]): Promise<void> {
    // Changed entries tend to change again, and should not take unchanged ones with them.
    await this.#flush()
    for (const old of dropped) {
      const page = await this.#directory.readPage(old.digest)
      if (!page.ok) {
        const { file, problem } = page.error
        throw backupFailure(`${file} in ${this.#directory.path} is ${problem}`, RUN_AGAIN)
      }
      await this.#append(reuse.selectCurrent(old, page.value.entries))
    }
    await this.#flush()
  }

  async #append(entries: readonly Entry[]): Promise<void> {
    for (const entry of entries) {
      // Copy the value: it is a view that would keep its entire page in memory.
      this.#pending.push({ ...entry, value: new Uint8Array(entry.value) })
      this.#pendingBytes += encodedBytes(entry)
      if (this.#pendingBytes >= PAGE_BYTES) await this.#flush()
    }
  }

  #flush(): Promise<void> {
    const bytes = encodePage(this.#pending)
    this.#pending = []
    this.#pendingBytes = 0
    return this.#write(bytes)
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (bytes.length === 0) return
    const digest = await this.#storePage(bytes, this.#overwrites)
    this.#written.push({ digest, sizeBytes: bytes.length })
  }
}

const RUN_AGAIN = 'Run the backup again. Data that was already copied is kept.'
