import type { Span } from '../engine.ts'
import type { Arena } from './arena.ts'
import { compareKey } from './blocks.ts'

/** How an item lies in the arena: these words, its key and its value (`blocks.ts`). */
const LEFT = 2
const RIGHT = 3
/** How many items there are in the tree below it, itself included. */
const COUNT = 4
export const ITEM_KEY_SIZE = 5
export const ITEM_VALUE_SIZE = 6
export const ITEM_HEAD_WORDS = 7

/**
 * Items in the order of their keys, each with its place: a binary tree that is balanced by the
 * number of items below each one (Nievergelt and Reingold, SICOMP '73, with the parameters that
 * Hirai and Yamamoto have proven, JFP '11). A tree is named by its root, 0 when it is empty.
 */
export class ItemTree {
  readonly #arena: Arena
  readonly #words: Int32Array
  /**
   * From the root to the item that was found last by its place. Empty after a change of any tree.
   */
  readonly #path: number[] = []
  #place = 0

  constructor(arena: Arena) {
    this.#arena = arena
    this.#words = arena.words
  }

  countOf(root: number): number {
    return root === 0 ? 0 : this.#at(root, COUNT)
  }

  /** 0 without one. */
  find(root: number, key: Span): number {
    let item = root
    while (item !== 0) {
      const order = this.#compare(item, key)
      if (order === 0) return item
      item = this.#at(item, order < 0 ? LEFT : RIGHT)
    }
    return 0
  }

  /** The item after so many others; 0 without one. From one to the next it takes a step or two. */
  at(root: number, place: number): number {
    if (place < 0 || place >= this.countOf(root)) return 0
    const distance = root === this.#path[0] ? place - this.#place : Number.POSITIVE_INFINITY
    if (distance === 1) this.#step(RIGHT, LEFT)
    else if (distance === -1) this.#step(LEFT, RIGHT)
    else if (distance !== 0) this.#descend(root, place)
    this.#place = place
    return this.#path.at(-1) as number
  }

  /** How many items have smaller keys. */
  placeOf(root: number, key: Span): number {
    let place = 0
    let item = root
    while (item !== 0) {
      const isAfter = this.#compare(item, key) > 0
      if (isAfter) place += this.countOf(this.#at(item, LEFT)) + 1
      item = this.#at(item, isAfter ? RIGHT : LEFT)
    }
    return place
  }

  /** Adds an item, which takes the place of one with the same key. Returns the root. */
  add(root: number, item: number, key: Span): number {
    this.#path.length = 0
    if (root === 0) return this.#link(item, 0, 0)
    const order = this.#compare(root, key)
    const [left, right] = [this.#at(root, LEFT), this.#at(root, RIGHT)]
    if (order === 0) return this.#link(item, left, right)
    return order < 0
      ? this.#balance(root, this.add(left, item, key), right)
      : this.#balance(root, left, this.add(right, item, key))
  }

  /** Takes out the item under the key, which has to be there. Returns the root. */
  remove(root: number, key: Span): number {
    this.#path.length = 0
    const order = this.#compare(root, key)
    const [left, right] = [this.#at(root, LEFT), this.#at(root, RIGHT)]
    if (order < 0) return this.#balance(root, this.remove(left, key), right)
    if (order > 0) return this.#balance(root, left, this.remove(right, key))
    if (left === 0 || right === 0) return left || right
    if (this.countOf(left) > this.countOf(right)) {
      const last = this.#end(left, RIGHT)
      return this.#balance(last, this.#withoutLast(left), right)
    }
    const first = this.#end(right, LEFT)
    return this.#balance(first, left, this.#withoutFirst(right))
  }

  /**
   * Takes out one item of a tree that is of no more use, and calls `free` with it. Returns the root
   * of the rest, which is not balanced.
   */
  dismantle(root: number, free: (item: number) => void): number {
    this.#path.length = 0
    let item = root
    for (let left = this.#at(item, LEFT); left !== 0; left = this.#at(item, LEFT)) {
      // All that is larger goes to the right, so that no way back has to be kept.
      this.#words[item + LEFT] = this.#at(left, RIGHT)
      this.#words[left + RIGHT] = item
      item = left
    }
    const rest = this.#at(item, RIGHT)
    free(item)
    return rest
  }

  /** Sets the path. */
  #descend(root: number, place: number): void {
    this.#path.length = 0
    let item = root
    for (let left = place; ; ) {
      this.#path.push(item)
      const smaller = this.#at(item, LEFT)
      const before = this.countOf(smaller)
      if (left === before) return
      item = left < before ? smaller : this.#at(item, RIGHT)
      if (left > before) left -= before + 1
    }
  }

  /** Moves the path to the next item on one side. */
  #step(side: typeof LEFT | typeof RIGHT, back: typeof LEFT | typeof RIGHT): void {
    const path = this.#path
    let item = path.at(-1) as number
    if (this.#at(item, side) === 0) {
      // Up to the first one that lies on that side.
      let below: number
      do {
        below = path.pop() as number
        item = path.at(-1) as number
      } while (this.#at(item, side) === below)
      return
    }
    for (item = this.#at(item, side); item !== 0; item = this.#at(item, back)) path.push(item)
  }

  #withoutFirst(root: number): number {
    const [left, right] = [this.#at(root, LEFT), this.#at(root, RIGHT)]
    return left === 0 ? right : this.#balance(root, this.#withoutFirst(left), right)
  }

  #withoutLast(root: number): number {
    const [left, right] = [this.#at(root, LEFT), this.#at(root, RIGHT)]
    return right === 0 ? left : this.#balance(root, left, this.#withoutLast(right))
  }

  #end(root: number, side: typeof LEFT | typeof RIGHT): number {
    let item = root
    while (this.#at(item, side) !== 0) item = this.#at(item, side)
    return item
  }

  /**
   * Links an item with two trees that were in balance until one of them has changed by one item.
   * Returns the root.
   */
  #balance(item: number, left: number, right: number): number {
    const [leftWeight, rightWeight] = [this.#weightOf(left), this.#weightOf(right)]
    if (rightWeight > WEIGHT_RATIO * leftWeight) {
      const [inner, outer] = [this.#at(right, LEFT), this.#at(right, RIGHT)]
      if (this.#weightOf(inner) < INNER_RATIO * this.#weightOf(outer)) {
        return this.#link(right, this.#link(item, left, inner), outer)
      }
      const [before, after] = [this.#at(inner, LEFT), this.#at(inner, RIGHT)]
      return this.#link(inner, this.#link(item, left, before), this.#link(right, after, outer))
    }
    if (leftWeight > WEIGHT_RATIO * rightWeight) {
      const [outer, inner] = [this.#at(left, LEFT), this.#at(left, RIGHT)]
      if (this.#weightOf(inner) < INNER_RATIO * this.#weightOf(outer)) {
        return this.#link(left, outer, this.#link(item, inner, right))
      }
      const [before, after] = [this.#at(inner, LEFT), this.#at(inner, RIGHT)]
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
    return compareKey(this.#arena, item, ITEM_HEAD_WORDS, this.#at(item, ITEM_KEY_SIZE), key)
  }

  #at(item: number, word: number): number {
    return this.#words[item + word] as number
  }
}

/** One side has at most three times the weight of the other. */
const WEIGHT_RATIO = 3
/** Where the heavy side is heavy on its inner side, that one has to be divided. */
const INNER_RATIO = 2
