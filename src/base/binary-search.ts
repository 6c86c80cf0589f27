/**
 * Returns the index of the first item that satisfies `isReached`, or the list's length. All later
 * items must satisfy it too.
 */
export function firstWhere<T>(items: readonly T[], isReached: (item: T) => boolean): number {
  let [low, high] = [0, items.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isReached(items[middle] as T)) high = middle
    else low = middle + 1
  }
  return low
}
