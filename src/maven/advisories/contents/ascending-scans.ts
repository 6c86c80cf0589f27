import type { MapSpace, Page } from '../../../base/port.ts'
import { storeRefusal } from '../../model/refusal.ts'
import { BUCKETS } from '../../search/index-store.ts'
import { ReadFailure } from '../../store/read-failure.ts'

export type Scanned = { readonly rest: string; readonly value: Uint8Array }

/** So many entries cost about as much as one more read, which limits the waste on unwanted ones. */
const PAGE_ENTRIES = 100

/** A bucket's latest page, and the position of its first entry that has not been passed. */
type Cursor = { readonly bucket: string; page?: Page; at: number }

/**
 * Scans many prefixes in all buckets, in ascending order. A page serves all prefixes that it
 * reaches, so most of them need no read.
 */
export class AscendingScans {
  readonly #space: MapSpace
  readonly #commonPrefix: string
  readonly #cursors = BUCKETS.map((bucket): Cursor => ({ bucket, at: 0 }))
  readonly #firstPageEntries: number

  /** `firstPageEntries` limits a prefix's first page. Lower it if the prefixes are far apart. */
  constructor(space: MapSpace, commonPrefix: string, firstPageEntries = PAGE_ENTRIES) {
    this.#firstPageEntries = firstPageEntries
    this.#space = space
    this.#commonPrefix = commonPrefix
  }

  /** Like that of `ContentsStore`. `prefix` must come after all keys with an earlier prefix. */
  async scanAllBuckets<T>(prefix: string, read: (entry: Scanned) => T | undefined): Promise<T[]> {
    const found: T[] = []
    /** Takes the matches from the cursor's page, and reports whether more may follow. */
    const needsPage = (cursor: Cursor) => {
      if (cursor.page === undefined) return true
      const { entries, next } = cursor.page
      for (let entry = entries[cursor.at]; entry !== undefined; entry = entries[++cursor.at]) {
        const { sortKey, value } = entry
        if (sortKey < prefix) continue
        if (!sortKey.startsWith(prefix)) return false
        const mapped = read({ rest: sortKey.slice(prefix.length), value })
        if (mapped !== undefined) found.push(mapped)
      }
      return next !== undefined
    }
    for (let open = this.#cursors.filter(needsPage); open.length > 0; open = open.filter(needsPage))
      await Promise.all(open.map((cursor) => this.#readPage(cursor, prefix)))
    return found
  }

  async #readPage(cursor: Cursor, prefix: string): Promise<void> {
    const { next = '' } = cursor.page ?? {}
    const options =
      next > prefix
        ? { after: next, limit: PAGE_ENTRIES }
        : { after: prefix, limit: this.#firstPageEntries }
    const page = await this.#space.scan(cursor.bucket, this.#commonPrefix, options)
    if (!page.ok) throw new ReadFailure(storeRefusal(page.error))
    cursor.page = page.value
    cursor.at = 0
  }
}
