import { compareBytes } from '../../../base/bytes.ts'
import type { Span } from '../../engine.ts'
import type { Collection } from '../collections/collection.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Scored } from './sorted-set.ts'

/** An input of a union, intersection or difference: a sorted set or a plain set. */
export type Source = {
  readonly count: number
  at(index: number): Scored | undefined
  scoreOf(member: Span): number | undefined
}

/** A plain set as a source. Every member has the score 1. */
export class PlainSource implements Source {
  readonly #items: Collection

  constructor(items: Collection) {
    this.#items = items
  }

  get count(): number {
    return this.#items.count
  }

  at(index: number): Scored | undefined {
    const key = this.#items.keyAt(index)
    if (key === undefined) return undefined
    return { member: { bytes: key, start: 0, end: key.length }, score: 1 }
  }

  scoreOf(member: Span): number | undefined {
    return this.#items.has(member) ? 1 : undefined
  }
}

/** A function that combines two scores of the same member. */
export type Aggregate = (a: number, b: number) => number

/** A source with the factor by which its scores are multiplied. */
export type Weighted = { readonly source: Source; readonly weight: number }

export function unionOf(sources: readonly Weighted[], aggregate: Aggregate): readonly Scored[] {
  const found = new Map<string, Scored>()
  for (const { source, weight } of sources) {
    for (const { member, score } of membersOf(source)) {
      const name = decodeLatin1(member)
      const existing = found.get(name)
      const weighted = zeroIfNaN(score * weight)
      const combinedScore =
        existing === undefined ? weighted : zeroIfNaN(aggregate(existing.score, weighted))
      found.set(name, { member, score: combinedScore })
    }
  }
  return sortByScore([...found.values()])
}

/** Returns the members that are in every source, up to `limit`. */
export function intersectionOf(
  sources: readonly Weighted[],
  aggregate: Aggregate,
  limit = Number.POSITIVE_INFINITY,
): readonly Scored[] {
  // Iterate over the smallest source, and only look its members up in the others.
  const [first, ...others] = sources.toSorted((a, b) => a.source.count - b.source.count)
  const found: Scored[] = []
  if (first === undefined) return found
  for (const { member, score } of membersOf(first.source)) {
    let combinedScore: number | undefined = zeroIfNaN(score * first.weight)
    for (const { source, weight } of others) {
      const otherScore = source.scoreOf(member)
      if (otherScore === undefined) {
        combinedScore = undefined
        break
      }
      combinedScore = zeroIfNaN(aggregate(combinedScore, zeroIfNaN(otherScore * weight)))
    }
    if (combinedScore !== undefined) found.push({ member, score: combinedScore })
    if (found.length >= limit) break
  }
  return sortByScore(found)
}

/** Returns the members of the first source that are in no other source. */
export function differenceOf([first, ...others]: readonly Weighted[]): readonly Scored[] {
  if (first === undefined) return []
  const isOnlyInFirst = ({ member }: Scored) =>
    others.every(({ source }) => source.scoreOf(member) === undefined)
  return sortByScore([...membersOf(first.source)].filter(isOnlyInFirst))
}

function* membersOf(source: Source): Generator<Scored> {
  const { count } = source
  for (let index = 0; index < count; index++) {
    const member = source.at(index)
    if (member !== undefined) yield member
  }
}

/** Replaces NaN, such as the sum of opposite infinities, with 0. */
function zeroIfNaN(score: number): number {
  return Number.isNaN(score) ? 0 : score
}

function sortByScore(members: readonly Scored[]): readonly Scored[] {
  return members.toSorted((a, b) => {
    if (a.score !== b.score) return a.score < b.score ? -1 : 1
    return compareBytes(bytesOf(a.member), bytesOf(b.member))
  })
}

function bytesOf({ bytes, start, end }: Span): Uint8Array {
  return bytes.subarray(start, end)
}
