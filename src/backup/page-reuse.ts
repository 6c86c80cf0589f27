/**
 * Decides which pages of the previous backup a section can reuse when its partition is read in
 * full. The new section consists of the reused pages in their original order, followed by new pages
 * with all other entries. A page can therefore be reused even if changed entries fall within its
 * key range.
 */
import { crc32 } from '../base/hash.ts'
import type { Digest } from '../base/ids.ts'
import type { Version } from '../base/port.ts'
import { isSameVersion } from '../base/write-version.ts'
import { type Entry, encodedBytes, entryName } from './page.ts'

/**
 * Size below which a page counts as small. Small pages are merged when a section has too many of
 * them, which limits the size of the table of contents.
 */
const SMALL_PAGE_BYTES = 128 * 1_024
const SMALL_PAGES_MAX = 8

/** Minimum share of unchanged entries in a page, by size. A page with less is not reused. */
const CURRENT_SHARE_MIN = 0.5

export type StoredPage = { readonly digest: Digest; readonly sizeBytes: number }

type OldPage = StoredPage & {
  /** Keys that have a value in this page, even if a later page replaces the value. */
  readonly keys: KeyState[]
  /** Size and number of the page's entries that are unchanged in the partition. */
  currentBytes: number
  currentCount: number
}

type Plan = {
  readonly kept: readonly StoredPage[]
  /** Pages that are not kept, and whose current entries have to be written again. */
  readonly dropped: readonly StoredPage[]
  readonly keepsReplacedValues: boolean
}

type KeyState = {
  /** The key's last entry in the old pages. Undefined if that entry is a deletion. */
  last: { readonly page: OldPage; readonly version: Version; readonly checksum: number } | undefined
  /** State of the key in the partition, compared with `last`. */
  state: 'deleted' | 'changed' | 'unchanged'
}

/**
 * Plans the page reuse for one section. Call `addOld` for each old page, `isChanged` for each entry
 * of the partition, and then `plan`.
 */
export class PageReuse {
  readonly #pages: OldPage[] = []
  readonly #keys = new Map<string, KeyState>()

  get keyCount(): number {
    return this.#keys.size
  }

  addOld(stored: StoredPage, entries: readonly Entry[]): void {
    const page: OldPage = { ...stored, keys: [], currentBytes: 0, currentCount: 0 }
    this.#pages.push(page)
    for (const entry of entries) {
      const name = entryName(entry)
      const key = this.#keys.get(name) ?? { last: undefined, state: 'deleted' }
      this.#keys.set(name, key)
      const { version, value, isDeleted } = entry
      key.last = isDeleted ? undefined : { page, version, checksum: crc32(value) }
      if (!isDeleted) page.keys.push(key)
    }
  }

  /**
   * Reports whether the entry differs from its key's last entry in the old pages, and so has to be
   * written. Records the result for `plan`.
   */
  isChanged(entry: Entry): boolean {
    const key = this.#keys.get(entryName(entry))
    if (key === undefined) return true
    const { last } = key
    // A restore assigns new versions, so the same version can have a different value.
    const isSame =
      last !== undefined &&
      isSameVersion(last.version, entry.version) &&
      last.checksum === crc32(entry.value)
    key.state = isSame ? 'unchanged' : 'changed'
    if (isSame) {
      last.page.currentBytes += encodedBytes(entry)
      last.page.currentCount++
    }
    return !isSame
  }

  /** Chooses the pages to keep. A page that contains the value of a deleted key is never kept. */
  plan({ dropsReplacedValues }: { readonly dropsReplacedValues: boolean }): Plan {
    const usable = this.#pages.filter(
      (page) =>
        page.currentBytes >= CURRENT_SHARE_MIN * page.sizeBytes &&
        page.keys.every(({ state }) => state !== 'deleted') &&
        !(dropsReplacedValues && hasReplacedValues(page)),
    )
    const large = usable.filter(({ sizeBytes }) => sizeBytes >= SMALL_PAGE_BYTES)
    const hasTooManySmallPages = usable.length - large.length > SMALL_PAGES_MAX
    const kept = new Set(hasTooManySmallPages ? large : usable)
    const dropped = this.#pages.filter((page) => !kept.has(page) && page.currentBytes > 0)
    return { kept: [...kept], dropped, keepsReplacedValues: kept.values().some(hasReplacedValues) }
  }

  /** Selects the current entries of a page that `plan` has dropped. */
  selectCurrent(page: StoredPage, entries: readonly Entry[]): Entry[] {
    return entries.filter((entry) => {
      const key = this.#keys.get(entryName(entry))
      return key?.state === 'unchanged' && key.last?.page === page
    })
  }
}

function hasReplacedValues({ keys, currentCount }: OldPage): boolean {
  return currentCount < keys.length
}
