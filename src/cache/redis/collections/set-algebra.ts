import { compareBytes } from '../../../base/bytes.ts'
import { spanOf } from '../../engine.ts'
import type { Collection } from './collection.ts'

/** Members of some sets, each once. */
export type Combination = (sets: readonly Collection[]) => Uint8Array[]

/** The members that are in every set, up to the limit. */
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

/** The members that are in any of the sets. */
export function union(sets: readonly Collection[]): Uint8Array[] {
  // Each set comes in order, which makes this a merge.
  const all = sets.flatMap((set) => [...membersOf(set)]).sort(compareBytes)
  return all.filter((member, at) => {
    const last = all[at - 1]
    return last === undefined || compareBytes(last, member) !== 0
  })
}

/** The members of the first set that are in no other. */
export function difference([first, ...others]: readonly Collection[]): Uint8Array[] {
  return [...membersOf(first)].filter(
    (member) => !others.some((other) => other.has(spanOf(member))),
  )
}

export function* membersOf(set: Collection | undefined): Generator<Uint8Array> {
  const count = set?.count ?? 0
  for (let place = 0; place < count; place++) {
    const member = set?.keyAt(place)
    if (member !== undefined) yield member
  }
}
