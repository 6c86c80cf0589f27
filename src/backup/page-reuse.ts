/**
 * Decides which pages of the previous backup a section keeps when its partition is read whole. The
 * new section is those pages in their order, followed by pages with all other entries. So it adds
 * what has changed, wherever that is in the order of the keys.
 */
import { crc32 } from '../base/hash.ts'
import type { Digest } from '../base/ids.ts'
import type { Version } from '../base/port.ts'
import { isSameVersion } from '../base/write-version.ts'
import { type Entry, encodedBytes, entryName } from './page.ts'

/** Smaller pages are merged when a section has too many, which bounds the table of contents. */
const SMALL_PAGE_BYTES = 128 * 1_024
const SMALL_PAGES_MAX = 8

/** A page is dropped when less than this share of it is current. */
const CURRENT_SHARE_MIN = 0.5

export type StoredPage = { readonly digest: Digest; readonly sizeBytes: number }

type OldPage = StoredPage & {
  /** The keys that have a value in the page, whether or not a later page replaces it. */
  readonly keys: KeyState[]
  /** The size of the entries that the partition still has. */
  currentBytes: number
}

type KeyState = {
  /** The key's last entry in the old pages. Undefined when that is a deletion. */
  last: { readonly page: OldPage; readonly version: Version; readonly checksum: number } | undefined
  /** What the partition has under the key. */
  state: 'deleted' | 'changed' | 'unchanged'
}

/** Call `addOld` for each old page, `isChanged` for each entry of the partition, and then `plan`. */
export class PageReuse {
  readonly #pages: OldPage[] = []
  readonly #keys = new Map<string, KeyState>()

  get keyCount(): number {
    return this.#keys.size
  }

  addOld(stored: StoredPage, entries: readonly Entry[]): void {
    const page: OldPage = { ...stored, keys: [], currentBytes: 0 }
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

  /** Whether the entry has to be written, since the old pages do not end with it. */
  isChanged(entry: Entry): boolean {
    const key = this.#keys.get(entryName(entry))
    if (key === undefined) return true
    const { last } = key
    // A restore gives out new versions, so an equal version can have another value.
    const isSame =
      last !== undefined &&
      isSameVersion(last.version, entry.version) &&
      last.checksum === crc32(entry.value)
    key.state = isSame ? 'unchanged' : 'changed'
    if (isSame) last.page.currentBytes += encodedBytes(entry)
    return !isSame
  }

  /**
   * Returns the pages that stay, and the dropped pages whose current entries have to be written
   * again. No page stays that has the value of a deleted key.
   */
  plan(): { readonly kept: readonly StoredPage[]; readonly dropped: readonly StoredPage[] } {
    const usable = this.#pages.filter(
      ({ keys, currentBytes, sizeBytes }) =>
        currentBytes >= CURRENT_SHARE_MIN * sizeBytes &&
        keys.every(({ state }) => state !== 'deleted'),
    )
    const large = usable.filter(({ sizeBytes }) => sizeBytes >= SMALL_PAGE_BYTES)
    const kept = new Set(usable.length - large.length > SMALL_PAGES_MAX ? large : usable)
    const dropped = this.#pages.filter((page) => !kept.has(page) && page.currentBytes > 0)
    return { kept: [...kept], dropped }
  }

  /** Selects the current entries of a page that `plan` has dropped. */
  currentIn(page: StoredPage, entries: readonly Entry[]): Entry[] {
    return entries.filter((entry) => {
      const key = this.#keys.get(entryName(entry))
      return key?.state === 'unchanged' && key.last?.page === page
    })
  }
}
