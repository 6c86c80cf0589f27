/**
 * Places below `count` by chance: `wanted` different ones, or all when there are fewer; when it is
 * negative, so many of which some may be the same. `random` is below 2^32.
 */
export function randomIndexes(count: number, wanted: number, random: () => number): number[] {
  const below = (end: number) => Math.floor((random() / 2 ** 32) * end)
  if (count === 0) return []
  if (wanted < 0) return Array.from({ length: -wanted }, () => below(count))
  if (wanted >= count) return Array.from({ length: count }, (_, place) => place)
  // Floyd's way: each of the last places stands for itself when the one that was drawn is taken.
  const places = new Set<number>()
  for (let last = count - wanted; last < count; last++) {
    const place = below(last + 1)
    places.add(places.has(place) ? last : place)
  }
  return [...places]
}
