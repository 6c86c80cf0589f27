import type { Span } from '../engine.ts'
import type { Arena } from './arena.ts'
import { compareKey } from './blocks.ts'

/** The layout of an item in the arena: these header words, its key and its value (`blocks.ts`). */
const LEFT = 2
const RIGHT = 3
/** Number of items in the item's subtree, including the item itself. */
const COUNT = 4
export const ITEM_KEY_SIZE = 5
export const ITEM_VALUE_SIZE = 6
export const ITEM_HEAD_WORDS = 7

/**
 * A weight-balanced binary tree of items, sorted by key and addressable by index (Nievergelt and
 * Reingold, SICOMP '73, with the parameters proven by Hirai and Yamamoto, JFP '11). A tree is
 * identified by its root, which is 0 for an empty tree.
 */
export class ItemTree {
  readonly #arena: Arena
  readonly #words: Int32Array
  /** Path from the root to the item that `at` returned last. Cleared when any tree changes. */
  readonly #path: number[] = []
  #pathIndex = 0

  constructor(arena: Arena) {
    this.#arena = arena
    this.#words = arena.words
  }

  countOf(root: number): number {
    return root === 0 ? 0 : this.#field(root, COUNT)
  }

  /** Returns the item with this key, or 0 if there is none. */
  find(root: number, key: Span): number {
    let item = root
    while (item !== 0) {
      const order = this.#compare(item, key)
      if (order === 0) return item
      item = this.#field(item, order < 0 ? LEFT : RIGHT)
    }
    return 0
  }

  /**
   * Returns the item at a zero-based index, or 0. Sequential access takes constant time on average.
   */
  at(root: number, index: number): number {
    if (index < 0 || index >= this.countOf(root)) return 0
    const distance = root === this.#path[0] ? index - this.#pathIndex : Number.POSITIVE_INFINITY
    if (distance === 1) this.#step(RIGHT, LEFT)
    else if (distance === -1) this.#step(LEFT, RIGHT)
    else if (distance !== 0) this.#descend(root, index)
    this.#pathIndex = index
    return this.#path.at(-1) as number
  }

  /** Returns the number of items with smaller keys. */
  placeOf(root: number, key: Span): number {
    let index = 0
    let item = root
    while (item !== 0) {
      const isAfter = this.#compare(item, key) > 0
      if (isAfter) index += this.countOf(this.#field(item, LEFT)) + 1
      item = this.#field(item, isAfter ? RIGHT : LEFT)
    }
    return index
  }

  /** Adds an item, replacing any item with the same key. Returns the new root. */
  add(root: number, item: number, key: Span): number {
    this.#path.length = 0
    if (root === 0) return this.#link(item, 0, 0)
    const order = this.#compare(root, key)
    const [left, right] = [this.#field(root, LEFT), this.#field(root, RIGHT)]
    if (order === 0) return this.#link(item, left, right)
    return order < 0
      ? this.#balance(root, this.add(left, item, key), right)
      : this.#balance(root, left, this.add(right, item, key))
  }

  /** Removes the item with this key, which must exist. Returns the new root. */
  remove(root: number, key: Span): number {
    this.#path.length = 0
    const order = this.#compare(root, key)
    const [left, right] = [this.#field(root, LEFT), this.#field(root, RIGHT)]
    if (order < 0) return this.#balance(root, this.remove(left, key), right)
    if (order > 0) return this.#balance(root, left, this.remove(right, key))
    if (left === 0) return right
    if (right === 0) return left
    if (this.countOf(left) > this.countOf(right)) {
      const last = this.#outermost(left, RIGHT)
      return this.#balance(last, this.#withoutLast(left), right)
    }
    const first = this.#outermost(right, LEFT)
    return this.#balance(first, left, this.#withoutFirst(right))
  }

  /**
   * Removes one item from a discarded tree and passes it to `free`. Returns the root of the
   * remaining items, which are not rebalanced.
   */
  dismantle(root: number, free: (item: number) => void): number {
    this.#path.length = 0
    let item = root
    for (let left = this.#field(item, LEFT); left !== 0; left = this.#field(item, LEFT)) {
      // Rotate right until the smallest item is the root, so that no stack is needed.
      this.#words[item + LEFT] = this.#field(left, RIGHT)
      this.#words[left + RIGHT] = item
      item = left
    }
    const rest = this.#field(item, RIGHT)
    free(item)
    return rest
  }

  /** Sets `#path` to the path of the item at `index`. */
  #descend(root: number, index: number): void {
    this.#path.length = 0
    let item = root
    let remaining = index
    for (;;) {
      this.#path.push(item)
      const left = this.#field(item, LEFT)
      const leftCount = this.countOf(left)
      if (remaining === leftCount) return
      if (remaining < leftCount) {
        item = left
      } else {
        item = this.#field(item, RIGHT)
        remaining -= leftCount + 1
      }
    }
  }

  /** Moves `#path` to the adjacent item in the direction `side`. */
  #step(side: typeof LEFT | typeof RIGHT, opposite: typeof LEFT | typeof RIGHT): void {
    const path = this.#path
    let item = path.at(-1) as number
    if (this.#field(item, side) === 0) {
      // Climb to the first ancestor that is in that direction.
      let child: number
      do {
        child = path.pop() as number
        item = path.at(-1) as number
      } while (this.#field(item, side) === child)
      return
    }
    for (item = this.#field(item, side); item !== 0; item = this.#field(item, opposite)) {
      path.push(item)
    }
  }

  #withoutFirst(root: number): number {
    const [left, right] = [this.#field(root, LEFT), this.#field(root, RIGHT)]
    return left === 0 ? right : this.#balance(root, this.#withoutFirst(left), right)
  }

  #withoutLast(root: number): number {
    const [left, right] = [this.#field(root, LEFT), this.#field(root, RIGHT)]
    return right === 0 ? left : this.#balance(root, left, this.#withoutLast(right))
  }

  #outermost(root: number, side: typeof LEFT | typeof RIGHT): number {
    let item = root
    while (this.#field(item, side) !== 0) item = this.#field(item, side)
    return item
  }

  /**
   * Links an item with two subtrees that were balanced before one of them gained or lost one item,
   * and rotates if necessary. Returns the new root.
   */
  #balance(item: number, left: number, right: number): number {
    const [leftWeight, rightWeight] = [this.#weightOf(left), this.#weightOf(right)]
    if (rightWeight > WEIGHT_RATIO * leftWeight) {
      const [inner, outer] = [this.#field(right, LEFT), this.#field(right, RIGHT)]
      if (this.#weightOf(inner) < INNER_RATIO * this.#weightOf(outer)) {
        return this.#link(right, this.#link(item, left, inner), outer)
      }
      const [before, after] = [this.#field(inner, LEFT), this.#field(inner, RIGHT)]
      return this.#link(inner, this.#link(item, left, before), this.#link(right, after, outer))
    }
    if (leftWeight > WEIGHT_RATIO * rightWeight) {
      const [outer, inner] = [this.#field(left, LEFT), this.#field(left, RIGHT)]
      if (this.#weightOf(inner) < INNER_RATIO * this.#weightOf(outer)) {
        return this.#link(left, outer, this.#link(item, inner, right))
      }
      const [before, after] = [this.#field(inner, LEFT), this.#field(inner, RIGHT)]
      return this.#link(inner, this.#link(left, outer, before), this.#link(item, after, right))
    }
    return this.#link(item, left, right)
  }

  #link(item: number, left: number, right: number): number {
    this.#words[item + LEFT] = left
    this.#words[item + RIGHT] = right
    this.#words[item + COUNT] = this.countOf(left) + this.countOf(right) + 1
    return item
  }

  #weightOf(root: number): number {
    return this.countOf(root) + 1
  }

  #compare(item: number, key: Span): number {
    return compareKey(this.#arena, item, ITEM_HEAD_WORDS, this.#field(item, ITEM_KEY_SIZE), key)
  }

  #field(item: number, word: number): number {
    return this.#words[item + word] as number
  }
}

/** Maximum ratio between the weights of two sibling subtrees. */
const WEIGHT_RATIO = 3
/** Ratio of inner to outer weight in the heavy subtree from which a double rotation is needed. */
const INNER_RATIO = 2
