import { assert } from '../../base/assert.ts'
import type { Entry, Item, Span } from '../engine.ts'
import type { Arena } from './arena.ts'
import { fitsInPlace, freeBlocks, readFrom, wordsOf, writeInto } from './blocks.ts'
import { VALUE_SIZE } from './entry.ts'
import { ITEM_HEAD_WORDS, ITEM_KEY_SIZE, ITEM_VALUE_SIZE, ItemTree } from './item-tree.ts'

/**
 * Word offsets in the header block of a collection. An entry with items stores the negated address
 * of this block in `VALUE_SIZE`.
 */
const ROOT = 1
/** Total size of the items and the header block, in words. */
const WORDS = 2
/** Next collection in the list of dropped collections. */
const NEXT = 3
const COLLECTION_HEAD_WORDS = 4

/** Allocates blocks for a header and `sizeBytes` bytes. Returns 0 if there is no room. */
export type Allocate = (headWords: number, sizeBytes: number) => number

/** Stores the items of the entries that are collections. */
export class Items {
  readonly #arena: Arena
  readonly #words: Int32Array
  readonly #tree: ItemTree
  /** Head of the list of dropped collections whose items still have to be freed. */
  #dropped = 0

  constructor(arena: Arena) {
    this.#arena = arena
    this.#words = arena.words
    this.#tree = new ItemTree(arena)
  }

  countOf(entry: Entry): number {
    return this.#tree.countOf(this.#rootOf(entry))
  }

  /** Returns the size of an entry's items, in words. */
  wordsOf(entry: Entry): number {
    const head = this.#headOf(entry)
    return head === 0 ? 0 : (this.#words[head + WORDS] as number)
  }

  find(entry: Entry, key: Span): Item {
    return this.#tree.find(this.#rootOf(entry), key)
  }

  at(entry: Entry, index: number): Item {
    return this.#tree.at(this.#rootOf(entry), index)
  }

  placeOf(entry: Entry, key: Span): number {
    return this.#tree.placeOf(this.#rootOf(entry), key)
  }

  keyOf(item: Item): Uint8Array {
    return this.#read(item, 0, this.#words[item + ITEM_KEY_SIZE] as number)
  }

  valueOf(item: Item): Uint8Array {
    const keySize = this.#words[item + ITEM_KEY_SIZE] as number
    return this.#read(item, keySize, this.#words[item + ITEM_VALUE_SIZE] as number)
  }

  /**
   * Stores an item, and returns the size change in words. Returns undefined and changes nothing if
   * there is no room.
   */
  put(entry: Entry, key: Span, value: Span, allocate: Allocate): number | undefined {
    const keySize = key.end - key.start
    const valueSize = value.end - value.start
    const existing = this.find(entry, key)
    if (
      existing !== 0 &&
      fitsInPlace(this.#arena, existing, ITEM_HEAD_WORDS, keySize + valueSize)
    ) {
      this.#words[existing + ITEM_VALUE_SIZE] = valueSize
      writeInto(this.#arena, existing, ITEM_HEAD_WORDS, keySize, value)
      return 0
    }
    const wordsBefore = this.wordsOf(entry)
    if (wordsBefore === 0 && !this.#createHead(entry, allocate)) return undefined
    const item = allocate(ITEM_HEAD_WORDS, keySize + valueSize)
    if (item === 0) {
      if (wordsBefore === 0) this.drop(entry)
      return undefined
    }
    this.#words[item + ITEM_KEY_SIZE] = keySize
    this.#words[item + ITEM_VALUE_SIZE] = valueSize
    writeInto(this.#arena, item, ITEM_HEAD_WORDS, 0, key)
    writeInto(this.#arena, item, ITEM_HEAD_WORDS, keySize, value)
    const head = this.#headOf(entry)
    this.#words[head + ROOT] = this.#tree.add(this.#rootOf(entry), item, key)
    this.#grow(head, wordsOf(this.#arena, item))
    if (existing !== 0) this.#freeItem(head, existing)
    return this.wordsOf(entry) - wordsBefore
  }

  /** Deletes an item, and returns the number of freed words; 0 if the item does not exist. */
  delete(entry: Entry, key: Span): number {
    const item = this.find(entry, key)
    if (item === 0) return 0
    const head = this.#headOf(entry)
    const wordsBefore = this.wordsOf(entry)
    this.#words[head + ROOT] = this.#tree.remove(this.#rootOf(entry), key)
    this.#freeItem(head, item)
    return wordsBefore - this.wordsOf(entry)
  }

  /**
   * Detaches all items from an entry, and returns their size in words. `free` releases them
   * incrementally.
   */
  drop(entry: Entry): number {
    const head = this.#headOf(entry)
    if (head === 0) return 0
    const words = this.wordsOf(entry)
    this.#words[entry + VALUE_SIZE] = 0
    this.#words[head + NEXT] = this.#dropped
    this.#dropped = head
    return words
  }

  /** Moves the items of `from` to `to`, which must have no value. */
  move(from: Entry, to: Entry): void {
    const head = this.#headOf(from)
    if (head === 0) return
    this.#words[from + VALUE_SIZE] = 0
    this.#words[to + VALUE_SIZE] = -head
  }

  /** Frees up to `limit` dropped items. Returns false if there was nothing to free. */
  free(limit: number): boolean {
    for (let remaining = limit; remaining > 0; remaining--) {
      const head = this.#dropped
      if (head === 0) return remaining < limit
      const root = this.#words[head + ROOT] as number
      if (root !== 0) {
        const freeItem = (item: Item) => freeBlocks(this.#arena, item)
        this.#words[head + ROOT] = this.#tree.dismantle(root, freeItem)
        continue
      }
      this.#dropped = this.#words[head + NEXT] as number
      this.#arena.free(head)
    }
    return true
  }

  #createHead(entry: Entry, allocate: Allocate): boolean {
    assert(
      this.#words[entry + VALUE_SIZE] === 0,
      'wrong type: cannot add collection elements to a cache key that holds a string',
    )
    const head = allocate(COLLECTION_HEAD_WORDS, 0)
    if (head === 0) return false
    this.#words[head + ROOT] = 0
    this.#words[head + WORDS] = this.#arena.sizeOf(head)
    this.#words[entry + VALUE_SIZE] = -head
    return true
  }

  #freeItem(head: number, item: Item): void {
    this.#grow(head, -wordsOf(this.#arena, item))
    freeBlocks(this.#arena, item)
  }

  #grow(head: number, words: number): void {
    this.#words[head + WORDS] = (this.#words[head + WORDS] as number) + words
  }

  #read(item: Item, at: number, size: number): Uint8Array {
    const bytes = new Uint8Array(size)
    readFrom(this.#arena, item, ITEM_HEAD_WORDS, at, size, bytes, 0)
    return bytes
  }

  #rootOf(entry: Entry): number {
    const head = this.#headOf(entry)
    return head === 0 ? 0 : (this.#words[head + ROOT] as number)
  }

  /** Returns the address of the entry's header block, or 0 if it has none or `entry` is 0. */
  #headOf(entry: Entry): number {
    if (entry === 0) return 0
    const valueSize = this.#words[entry + VALUE_SIZE] as number
    return valueSize < 0 ? -valueSize : 0
  }
}
