import { assert } from '../../base/assert.ts'
import type { Entry, Item, Span } from '../engine.ts'
import type { Arena } from './arena.ts'
import { freeBlocks, isFitting, readFrom, wordsOf, writeInto } from './blocks.ts'
import { VALUE_SIZE } from './entry.ts'
import { ITEM_HEAD_WORDS, ITEM_KEY_SIZE, ITEM_VALUE_SIZE, ItemTree } from './item-tree.ts'

/**
 * An entry with items has a block with these words, whose place with a minus is in `VALUE_SIZE`.
 */
const ROOT = 1
/** The size in words of all items and this block. */
const WORDS = 2
/** The next one of those that are of no more use. */
const NEXT = 3

/** Blocks for a head and so many bytes; 0 when there is no room. */
export type Allocate = (headWords: number, sizeBytes: number) => number

/** The items of the entries that have some. */
export class Items {
  readonly #arena: Arena
  readonly #words: Int32Array
  readonly #tree: ItemTree
  /** The first collection whose items are still to be freed. */
  #dropped = 0

  constructor(arena: Arena) {
    this.#arena = arena
    this.#words = arena.words
    this.#tree = new ItemTree(arena)
  }

  countOf(entry: Entry): number {
    return this.#tree.countOf(this.#rootOf(entry))
  }

  /** What the items of an entry take. */
  wordsOf(entry: Entry): number {
    const head = this.#headOf(entry)
    return head === 0 ? 0 : (this.#words[head + WORDS] as number)
  }

  find(entry: Entry, key: Span): Item {
    return this.#tree.find(this.#rootOf(entry), key)
  }

  at(entry: Entry, place: number): Item {
    return this.#tree.at(this.#rootOf(entry), place)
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
   * Returns by how many words there is more now; undefined, with nothing changed, when there is no
   * room.
   */
  put(entry: Entry, key: Span, value: Span, allocate: Allocate): number | undefined {
    const [keySize, valueSize] = [key.end - key.start, value.end - value.start]
    const known = this.find(entry, key)
    if (known !== 0 && isFitting(this.#arena, known, ITEM_HEAD_WORDS, keySize + valueSize)) {
      this.#words[known + ITEM_VALUE_SIZE] = valueSize
      writeInto(this.#arena, known, ITEM_HEAD_WORDS, keySize, value)
      return 0
    }
    const before = this.wordsOf(entry)
    if (before === 0 && !this.#begin(entry, allocate)) return undefined
    const item = allocate(ITEM_HEAD_WORDS, keySize + valueSize)
    if (item === 0) {
      if (before === 0) this.drop(entry)
      return undefined
    }
    this.#words[item + ITEM_KEY_SIZE] = keySize
    this.#words[item + ITEM_VALUE_SIZE] = valueSize
    writeInto(this.#arena, item, ITEM_HEAD_WORDS, 0, key)
    writeInto(this.#arena, item, ITEM_HEAD_WORDS, keySize, value)
    const head = this.#headOf(entry)
    this.#words[head + ROOT] = this.#tree.add(this.#rootOf(entry), item, key)
    this.#grow(head, wordsOf(this.#arena, item))
    if (known !== 0) this.#free(head, known)
    return this.wordsOf(entry) - before
  }

  /** Returns how many words are free now; 0 without such an item. */
  delete(entry: Entry, key: Span): number {
    const item = this.find(entry, key)
    if (item === 0) return 0
    const head = this.#headOf(entry)
    const before = this.wordsOf(entry)
    this.#words[head + ROOT] = this.#tree.remove(this.#rootOf(entry), key)
    this.#free(head, item)
    return before - this.wordsOf(entry)
  }

  /**
   * Takes all items from an entry, and returns how many words they have had. They are freed bit by
   * bit.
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

  /** Gives an entry without a value the items of another one. */
  move(from: Entry, to: Entry): void {
    const head = this.#headOf(from)
    if (head === 0) return
    this.#words[from + VALUE_SIZE] = 0
    this.#words[to + VALUE_SIZE] = -head
  }

  /** Frees so many items that nobody has any more. False when there was nothing. */
  free(most: number): boolean {
    for (let left = most; left > 0; left--) {
      const head = this.#dropped
      if (head === 0) return left < most
      const root = this.#words[head + ROOT] as number
      if (root !== 0) {
        this.#words[head + ROOT] = this.#tree.dismantle(root, (it) => freeBlocks(this.#arena, it))
        continue
      }
      this.#dropped = this.#words[head + NEXT] as number
      this.#arena.free(head)
    }
    return true
  }

  #begin(entry: Entry, allocate: Allocate): boolean {
    assert(
      this.#words[entry + VALUE_SIZE] === 0,
      'wrong type: cannot add collection elements to a cache key that holds a string',
    )
    const head = allocate(NEXT + 1, 0)
    if (head === 0) return false
    this.#words[head + ROOT] = 0
    this.#words[head + WORDS] = this.#arena.sizeOf(head)
    this.#words[entry + VALUE_SIZE] = -head
    return true
  }

  #free(head: number, item: Item): void {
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

  /** 0 without one, also for no entry. */
  #headOf(entry: Entry): number {
    return entry === 0 ? 0 : Math.max(0, -(this.#words[entry + VALUE_SIZE] as number))
  }
}
