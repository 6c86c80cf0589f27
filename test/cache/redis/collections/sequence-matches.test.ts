import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { matchesOf } from '../../../../src/cache/redis/collections/sequence-matches.ts'

/** By a table of the lengths for all beginnings. */
function lengthOf(a: Uint8Array, b: Uint8Array): number {
  let lengths = new Array<number>(b.length + 1).fill(0)
  for (const byte of a) {
    const above = lengths
    lengths = [0]
    for (const [at, other] of b.entries()) {
      const [diagonal = 0, upper = 0, left = 0] = [above[at], above[at + 1], lengths[at]]
      lengths.push(byte === other ? diagonal + 1 : Math.max(upper, left))
    }
  }
  return lengths.at(-1) ?? 0
}

/** Few different bytes, so that there is much in common, and more than a word of them. */
const text = fc.uint8Array({ max: 3, maxLength: 100 })

test('the longest common sequence is found, its runs from the last to the first', async () => {
  await fc.assert(
    fc.property(text, text, (a, b) => {
      let [endA, endB, length] = [a.length, b.length, 0]
      for (const match of matchesOf(a, b)) {
        const [nextA, nextB] = [match.a + match.size, match.b + match.size]
        expect(nextA <= endA && nextB <= endB).toBe(true)
        expect(a.slice(match.a, nextA)).toEqual(b.slice(match.b, nextB))
        endA = match.a
        endB = match.b
        length += match.size
      }
      expect(length).toBe(lengthOf(a, b))
    }),
  )
})
