/**
 * Returns random indexes below `count`. A positive `wanted` gives that many distinct indexes, or
 * all of them if there are fewer. A negative `wanted` gives `-wanted` indexes that may repeat.
 * `random` must return an integer below 2^32.
 */
export function randomIndexes(count: number, wanted: number, random: () => number): number[] {
  const randomBelow = (end: number) => Math.floor((random() / 2 ** 32) * end)
  if (count === 0) return []
  if (wanted < 0) return Array.from({ length: -wanted }, () => randomBelow(count))
  if (wanted >= count) return Array.from({ length: count }, (_, index) => index)
  // Floyd's sampling algorithm: if the drawn index is already taken, take `last` instead.
  const indexes = new Set<number>()
  for (let last = count - wanted; last < count; last++) {
    const index = randomBelow(last + 1)
    indexes.add(indexes.has(index) ? last : index)
  }
  return [...indexes]
}
