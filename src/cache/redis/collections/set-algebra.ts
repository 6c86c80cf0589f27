import { compareBytes } from '../../../base/bytes.ts'
import { spanOf } from '../../engine.ts'
import type { Collection } from './collection.ts'

/** An operation that combines sets into a list of distinct members. */
export type Combination = (sets: readonly Collection[]) => Uint8Array[]

/** Returns the members that are in every set, up to `limit`. */
export function intersection(
  sets: readonly Collection[],
  limit = Number.POSITIVE_INFINITY,
): Uint8Array[] {
  const [smallest, ...others] = sets.toSorted((a, b) => a.count - b.count)
  const found: Uint8Array[] = []
  for (const member of membersOf(smallest)) {
    if (others.every((other) => other.has(spanOf(member)))) found.push(member)
    if (found.length >= limit) break
  }
  return found
}

/** Returns the members that are in any of the sets. */
export function union(sets: readonly Collection[]): Uint8Array[] {
  // Each set is already sorted, so this sort only has to merge.
  const all = sets.flatMap((set) => [...membersOf(set)]).sort(compareBytes)
  return all.filter((member, at) => {
    const previous = all[at - 1]
    return previous === undefined || compareBytes(previous, member) !== 0
  })
}

/** Returns the members of the first set that are in no other set. */
export function difference([first, ...others]: readonly Collection[]): Uint8Array[] {
  return [...membersOf(first)].filter(
    (member) => !others.some((other) => other.has(spanOf(member))),
  )
}

export function* membersOf(set: Collection | undefined): Generator<Uint8Array> {
  const count = set?.count ?? 0
  for (let index = 0; index < count; index++) {
    const member = set?.keyAt(index)
    if (member !== undefined) yield member
  }
}
