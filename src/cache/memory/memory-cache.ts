import type {
  Bounds,
  Capacity,
  Counts,
  Engine,
  Entry,
  Expiries,
  Item,
  Kind,
  Removal,
  Span,
} from '../engine.ts'
import { WORD_BYTES } from './arena.ts'
import { compareKey, fitsInPlace, readFrom, wordsOf, writeInto } from './blocks.ts'
import { Content } from './content.ts'
import {
  CACHE_NUMBER_MASK,
  CHAIN,
  EXPIRY,
  HASH,
  HEAD_WORDS,
  KEY,
  KEY_BYTES_MAX,
  KEY_SIZE_MASK,
  KIND_MASK,
  KIND_SHIFT,
  OWNER,
  VALUE_SIZE,
} from './entry.ts'
import { ITEM_HEAD_WORDS } from './item-tree.ts'
import { hashOf } from './key-hash.ts'
import type { Memory } from './memory.ts'
import { NORMAL, priorityOf } from './priority.ts'

/** A cache that stores its entries outside the JavaScript heap. */
export class MemoryCache implements Engine {
  readonly #memory: Memory
  readonly #words: Int32Array
  readonly #hasPriorities: boolean
  #bounds: Bounds
  removed: Engine['removed']
  readonly #counts = { hits: 0, misses: 0, evictions: 0, expirations: 0 }
  #content: Content

  /**
   * Creates an empty cache. With `hasPriorities`, it evicts sessions and locks after cached values.
   */
  constructor(memory: Memory, bounds: Bounds, hasPriorities = false) {
    this.#hasPriorities = hasPriorities
    this.#memory = memory
    this.#words = memory.arena.words
    this.#bounds = bounds
    this.#content = this.#newContent()
  }

  get count(): number {
    return this.#content.count
  }

  get sizeBytes(): number {
    return this.#content.words * WORD_BYTES
  }

  get isFull(): boolean {
    return this.fillRatio >= 1
  }

  get fillRatio(): number {
    if (!this.#content.neverEvicts) return 0
    const { entriesMax = Number.POSITIVE_INFINITY, bytesMax = Number.POSITIVE_INFINITY } =
      this.#bounds
    return Math.max(this.#memory.fillRatio, this.count / entriesMax, this.sizeBytes / bytesMax)
  }

  get generation(): number {
    return this.#memory.generation
  }

  get counts(): Counts {
    return this.#counts
  }

  get expiries(): Expiries {
    return { count: this.#content.expiringCount, averageMs: this.#content.averageExpiryMs }
  }

  configure(bounds: Bounds): void {
    this.#bounds = bounds
    this.#content.configure(bounds)
    this.#content.enforceBounds(0)
  }

  find(key: Span, isRead = true): Entry {
    const entry = this.peek(key)
    if (entry === 0) {
      if (isRead) this.#counts.misses++
    } else {
      if (isRead) this.#counts.hits++
      this.#content.used(entry)
    }
    return entry
  }

  peek(key: Span): Entry {
    return this.#lookUp(key, this.#hashOf(key))
  }

  kindOf(entry: Entry): Kind {
    return ((this.#words[entry + OWNER] as number) >>> KIND_SHIFT) & KIND_MASK
  }

  valueSizeOf(entry: Entry): number {
    // A collection has no value, and stores a negative address in this word (see `items.ts`).
    return Math.max(0, this.#words[entry + VALUE_SIZE] as number)
  }

  sizeOf(entry: Entry): number {
    const { arena, items } = this.#memory
    return (wordsOf(arena, entry) + items.wordsOf(entry)) * WORD_BYTES
  }

  expiryOf(entry: Entry): number {
    return this.#memory.expiries.timeOf(entry)
  }

  keyOf(entry: Entry): Uint8Array {
    const key = new Uint8Array(this.#keySizeOf(entry))
    readFrom(this.#memory.arena, entry, HEAD_WORDS, 0, key.length, key, 0)
    return key
  }

  copyValue(entry: Entry, target: Uint8Array, at: number): void {
    const size = this.valueSizeOf(entry)
    readFrom(this.#memory.arena, entry, HEAD_WORDS, this.#keySizeOf(entry), size, target, at)
  }

  canHold(keySize: number, valueSize: number): boolean {
    const { bytesMax = Number.POSITIVE_INFINITY } = this.#bounds
    const sizeBytes = keySize + valueSize
    const isWithinLimits = sizeBytes <= this.#memory.entryBytesMax && sizeBytes * 2 <= bytesMax
    return keySize <= KEY_BYTES_MAX && isWithinLimits
  }

  put(key: Span, value: Span, kind: Kind, expiryMs: number): boolean {
    const keySize = key.end - key.start
    const valueSize = value.end - value.start
    if (!this.canHold(keySize, valueSize)) return false
    if (this.#store(key, value, kind, expiryMs) === 0) return false
    this.#content.enforceBounds(0)
    return true
  }

  rename(entry: Entry, key: Span): boolean {
    if (this.peek(key) === entry) return true
    const bytes = new Uint8Array(this.valueSizeOf(entry))
    if (!this.canHold(key.end - key.start, bytes.length)) return false
    this.copyValue(entry, bytes, 0)
    const value = { bytes, start: 0, end: bytes.length }
    const renamed = this.#store(key, value, this.kindOf(entry), this.expiryOf(entry), entry)
    if (renamed === 0) return false
    const itemWords = this.#memory.items.wordsOf(entry)
    this.#memory.items.move(entry, renamed)
    this.#content.grow(entry, -itemWords)
    this.#content.grow(renamed, itemWords)
    this.#content.remove(entry)
    this.#content.enforceBounds(renamed)
    return true
  }

  itemCountOf(entry: Entry): number {
    return this.#memory.items.countOf(entry)
  }

  findItem(entry: Entry, key: Span): Item {
    return this.#memory.items.find(entry, key)
  }

  itemAt(entry: Entry, index: number): Item {
    return this.#memory.items.at(entry, index)
  }

  placeOf(entry: Entry, key: Span): number {
    return this.#memory.items.placeOf(entry, key)
  }

  itemKeyOf(item: Item): Uint8Array {
    return this.#memory.items.keyOf(item)
  }

  itemValueOf(item: Item): Uint8Array {
    return this.#memory.items.valueOf(item)
  }

  roomFor(key: Span, count: number, sizeBytes: number): Capacity {
    if (!this.canHold(key.end - key.start, 0)) return 'none'
    const memory = this.#memory
    const { bytesMax = Number.POSITIVE_INFINITY } = this.#bounds
    const currentBytes = memory.items.wordsOf(this.peek(key)) * WORD_BYTES
    const addedBytes = count * (ITEM_HEAD_WORDS + SPARE_WORDS) * WORD_BYTES + sizeBytes
    if (currentBytes + addedBytes > Math.min(memory.itemsBytesMax, bytesMax / 2)) return 'none'
    // The entry cannot be evicted while it grows, so its items count as unevictable. For a cache
    // that never evicts, `memory.unevictableBytes` already includes them.
    const uncountedBytes = this.#content.neverEvicts ? 0 : currentBytes
    const unevictableBytes = memory.unevictableBytes + uncountedBytes + addedBytes
    if (unevictableBytes > memory.bytesMax * UNEVICTABLE_SHARE_MAX) return 'none'
    return unevictableBytes > memory.bytesMax * UNFRAGMENTED_SHARE_MAX ? 'likely' : 'certain'
  }

  hasRoomFor(key: Span, count: number, sizeBytes: number): boolean {
    return this.roomFor(key, count, sizeBytes) !== 'none'
  }

  putItem(entry: Entry, key: Span, value: Span): boolean {
    const allocate = (headWords: number, sizeBytes: number) =>
      this.#memory.allocate(headWords, sizeBytes, entry)
    const words = this.#memory.items.put(entry, key, value, allocate)
    if (words === undefined) return false
    this.#content.grow(entry, words)
    this.#content.enforceBounds(entry)
    return true
  }

  deleteItem(entry: Entry, key: Span): boolean {
    const words = this.#memory.items.delete(entry, key)
    this.#content.grow(entry, -words)
    return words > 0
  }

  expire(entry: Entry, expiryMs: number): void {
    this.#content.setExpiry(entry, expiryMs)
  }

  delete(entry: Entry): void {
    this.#content.remove(entry)
  }

  clear(): void {
    this.#memory.generation++
    this.#memory.discard(this.#content)
    this.#content = this.#newContent()
  }

  scan(cursor: number, visit: (entry: Entry) => void): number {
    return this.#memory.keys.scan(cursor, (entry) => {
      if (this.#isOwn(entry) && !this.#hasExpired(entry)) visit(entry)
    })
  }

  /** Called before an entry is evicted or expires. */
  protected beforeRemoval(reason: Removal, entry: Entry): void {
    this.removed?.(reason, entry)
  }

  #newContent(): Content {
    return this.#memory.register(
      (number) => new Content(this.#memory, this.#bounds, number, this.#onRemoval),
    )
  }

  readonly #onRemoval = (reason: Removal, entry: Entry): void => {
    if (reason === 'evicted') this.#counts.evictions++
    else this.#counts.expirations++
    this.beforeRemoval(reason, entry)
  }

  /**
   * Stores an entry, evicting entries other than `kept` if necessary. Returns 0 if there is no
   * room.
   */
  #store(key: Span, value: Span, kind: Kind, expiryMs: number, kept = 0): Entry {
    const keySize = key.end - key.start
    const valueSize = value.end - value.start
    const size = keySize + valueSize
    const hash = this.#hashOf(key)
    const existing = this.#lookUp(key, hash)
    const { arena, items, keys } = this.#memory
    const content = this.#content
    const priority = this.#hasPriorities ? priorityOf(key, valueSize, expiryMs) : NORMAL
    const hasSamePriority = existing !== 0 && content.priorityOf(existing) === priority
    if (hasSamePriority && fitsInPlace(arena, existing, HEAD_WORDS, size)) {
      content.grow(existing, -items.drop(existing))
      this.#fill(existing, keySize, value, kind, expiryMs)
      content.used(existing)
      return existing
    }
    const entry = this.#memory.allocate(HEAD_WORDS, size, kept)
    if (entry === 0) return 0
    this.#words[entry + HASH] = hash
    this.#words[entry + KEY] = keySize
    this.#words[entry + EXPIRY] = 0
    this.#words[entry + OWNER] = this.#content.number
    writeInto(arena, entry, HEAD_WORDS, 0, key)
    // The allocation may have evicted the old entry, so look it up again.
    const old = existing === 0 ? 0 : this.#lookUp(key, hash)
    this.#fill(entry, keySize, value, kind, expiryMs)
    content.add(entry, priority, wordsOf(arena, entry), old)
    keys.add(entry)
    this.#memory.generation++
    return entry
  }

  #hashOf(key: Span): number {
    const [seed, secret] = this.#memory.seed
    return hashOf(key, seed ^ this.#content.number, secret)
  }

  #lookUp(key: Span, hash: number): Entry {
    const words = this.#words
    const size = key.end - key.start
    let entry = this.#memory.keys.first(hash)
    while (entry !== 0) {
      const isCandidate = words[entry + HASH] === hash && this.#keySizeOf(entry) === size
      if (isCandidate && this.#isOwn(entry) && this.#hasKey(entry, key)) break
      entry = words[entry + CHAIN] as number
    }
    if (entry === 0 || !this.#hasExpired(entry)) return entry
    this.#content.expire(entry)
    return 0
  }

  #isOwn(entry: Entry): boolean {
    return ((this.#words[entry + OWNER] as number) & CACHE_NUMBER_MASK) === this.#content.number
  }

  #hasExpired(entry: Entry): boolean {
    const expiryMs = this.expiryOf(entry)
    return expiryMs !== 0 && expiryMs <= this.#memory.nowMs
  }

  #keySizeOf(entry: Entry): number {
    return (this.#words[entry + KEY] as number) & KEY_SIZE_MASK
  }

  #hasKey(entry: Entry, key: Span): boolean {
    return compareKey(this.#memory.arena, entry, HEAD_WORDS, this.#keySizeOf(entry), key) === 0
  }

  /** Writes the value, kind and expiry time of an entry whose key is already stored. */
  #fill(entry: Entry, keySize: number, value: Span, kind: Kind, expiryMs: number): void {
    const owner = this.#words[entry + OWNER] as number
    const otherBits = owner & ~(KIND_MASK << KIND_SHIFT)
    this.#words[entry + OWNER] = otherBits | (kind << KIND_SHIFT)
    this.#words[entry + VALUE_SIZE] = value.end - value.start
    writeInto(this.#memory.arena, entry, HEAD_WORDS, keySize, value)
    this.#content.setExpiry(entry, expiryMs)
  }
}

/** Maximum overhead of a block beyond its content, in words. */
const SPARE_WORDS = 8
/** Maximum share of memory for unevictable data. The rest is for the key table and for gaps. */
const UNEVICTABLE_SHARE_MAX = 7 / 8
/**
 * Share of memory that unevictable data may take while an allocation is still certain to succeed.
 * Unusable gaps take at most twice as much as the blocks between them.
 */
const UNFRAGMENTED_SHARE_MAX = 1 / 4
