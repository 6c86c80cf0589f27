import type { MapSpace } from '../../base/port.ts'
import { storeRefusal } from '../model/refusal.ts'
import { ReadFailure } from '../store/read-failure.ts'
import { CHECKSUM } from './index-store.ts'

/** Postings that each lookup loads. They cost about as much as the scan that they later spare. */
const PAGE_ENTRIES = 64

/**
 * A bucket with more pages is not loaded, since that would rarely pay off. All buckets together then
 * have the checksums of about 130,000 files.
 */
const PAGES_MAX = 256

/** A checksum's first digits are its position in the filter: a full bucket sets one bit in 64. */
const POSITION_DIGITS = 5
const POSITIONS = 16 ** POSITION_DIGITS

/**
 * Knows which checksums have no posting in one bucket. It loads them in key order, a page for each
 * lookup. Its owner must `add` every posting that is written after the filter was created.
 */
export class ChecksumFilter {
  readonly #space: MapSpace
  readonly #bucket: string
  readonly #bits = new Uint8Array(POSITIONS / 8)
  /** All positions below this one are loaded. */
  #loadedEnd = 0
  /** The key after which the next page begins. Undefined if no further page is loaded. */
  #after: string | undefined = CHECKSUM
  #loading: Promise<void> | undefined

  constructor(space: MapSpace, bucket: string) {
    this.#space = space
    this.#bucket = bucket
  }

  /** Adds the posting with this key. Ignores keys of other kinds. */
  add(sortKey: string): void {
    if (!sortKey.startsWith(CHECKSUM)) return
    const position = positionOf(sortKey)
    this.#bits[position >> 3] = this.#byteAt(position) | bitOf(position)
  }

  /** Returns false only if the term has no posting. Rejects with `ReadFailure`. */
  async mayHave(term: string): Promise<boolean> {
    if (this.#after !== undefined) {
      this.#loading ??= this.#loadPage(this.#after).finally(() => {
        this.#loading = undefined
      })
      await this.#loading
    }
    const position = positionOf(term)
    return position >= this.#loadedEnd || (this.#byteAt(position) & bitOf(position)) !== 0
  }

  async #loadPage(after: string): Promise<void> {
    const page = await this.#space.scan(this.#bucket, CHECKSUM, { after, limit: PAGE_ENTRIES })
    if (!page.ok) throw new ReadFailure(storeRefusal(page.error))
    const { entries, next } = page.value
    for (const { sortKey } of entries) this.add(sortKey)
    this.#loadedEnd = next === undefined ? POSITIONS : positionOf(next) + 1
    // Checksums are evenly distributed, so the first page shows how many pages there are.
    const isTooLarge = after === CHECKSUM && this.#loadedEnd < POSITIONS / PAGES_MAX
    // The position of `next` is set, so its other postings can be skipped.
    this.#after = isTooLarge ? undefined : next && `${next.slice(0, POSITION_END)}~`
  }

  #byteAt(position: number): number {
    return this.#bits[position >> 3] ?? 0
  }
}

const POSITION_END = CHECKSUM.length + POSITION_DIGITS

function positionOf(term: string): number {
  return Number.parseInt(term.slice(CHECKSUM.length, POSITION_END), 16)
}

function bitOf(position: number): number {
  return 1 << (position & 7)
}
