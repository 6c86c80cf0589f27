import { compareBytes } from '../../../base/bytes.ts'
import type { Span } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import { textOf } from '../protocol/number.ts'
import type { Scored } from './sorted-set.ts'

/** Members with scores: a sorted set, or a set. */
export type Source = {
  readonly count: number
  at(place: number): Scored | undefined
  scoreOf(member: Span): number | undefined
}

/** A set, whose members all have the score 1. */
export class PlainSource implements Source {
  readonly #items: Collection

  constructor(items: Collection) {
    this.#items = items
  }

  get count(): number {
    return this.#items.count
  }

  at(place: number): Scored | undefined {
    const key = this.#items.keyAt(place)
    if (key === undefined) return undefined
    return { member: { bytes: key, start: 0, end: key.length }, score: 1 }
  }

  scoreOf(member: Span): number | undefined {
    return this.#items.has(member) ? 1 : undefined
  }
}

/** What the scores of one member become together. */
export type Aggregate = (a: number, b: number) => number

/** A source whose scores count so many times. */
export type Weighted = { readonly source: Source; readonly weight: number }

export function unionOf(sources: readonly Weighted[], aggregate: Aggregate): readonly Scored[] {
  const found = new Map<string, Scored>()
  for (const { source, weight } of sources) {
    for (const { member, score } of membersOf(source)) {
      const name = textOf(member)
      const before = found.get(name)
      const own = numberOr0(score * weight)
      const sum = before === undefined ? own : numberOr0(aggregate(before.score, own))
      found.set(name, { member, score: sum })
    }
  }
  return inOrder([...found.values()])
}

/** At most so many members that all sources have. */
export function intersectionOf(
  sources: readonly Weighted[],
  aggregate: Aggregate,
  most = Number.POSITIVE_INFINITY,
): readonly Scored[] {
  // The smallest first, since the others are only asked for its members.
  const [first, ...others] = sources.toSorted((a, b) => a.source.count - b.source.count)
  const found: Scored[] = []
  if (first === undefined) return found
  for (const { member, score } of membersOf(first.source)) {
    let sum: number | undefined = numberOr0(score * first.weight)
    for (const { source, weight } of others) {
      const other = source.scoreOf(member)
      sum = other === undefined ? undefined : numberOr0(aggregate(sum, numberOr0(other * weight)))
      if (sum === undefined) break
    }
    if (sum !== undefined) found.push({ member, score: sum })
    if (found.length >= most) break
  }
  return inOrder(found)
}

/** The members that only the first source has. */
export function differenceOf([first, ...others]: readonly Weighted[]): readonly Scored[] {
  if (first === undefined) return []
  const isOnlyThere = ({ member }: Scored) =>
    others.every(({ source }) => source.scoreOf(member) === undefined)
  return inOrder([...membersOf(first.source)].filter(isOnlyThere))
}

function* membersOf(source: Source): Generator<Scored> {
  const { count } = source
  for (let place = 0; place < count; place++) {
    const member = source.at(place)
    if (member !== undefined) yield member
  }
}

/** What is no number, such as the sum of both infinities, is 0. */
function numberOr0(score: number): number {
  return Number.isNaN(score) ? 0 : score
}

function inOrder(members: readonly Scored[]): readonly Scored[] {
  return members.toSorted((a, b) => {
    if (a.score !== b.score) return a.score < b.score ? -1 : 1
    return compareBytes(bytesOf(a.member), bytesOf(b.member))
  })
}

function bytesOf({ bytes, start, end }: Span): Uint8Array {
  return bytes.subarray(start, end)
}
