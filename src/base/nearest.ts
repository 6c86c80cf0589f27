/**
 * The one of `names` that `given` was probably meant to be: a slip or two away, more in a longer
 * name. Letter case does not count.
 */
export function nearest(given: string, names: readonly string[]): string | undefined {
  const limit = Math.max(1, Math.floor(given.length / 3))
  const byDistance = names
    .map((name) => ({ name, distance: distanceOf(given.toLowerCase(), name.toLowerCase()) }))
    .sort((a, b) => a.distance - b.distance)
  const [first] = byDistance
  return first !== undefined && first.distance <= limit ? first.name : undefined
}

/** More suggestions than these are a list to search, not a help. */
const SUGGESTIONS_MAX = 3

/**
 * `; did you mean a or b?` with the nearest of `known`, and those that contain what was given, as
 * `acme/payments` does `payments`. Empty if none is near. `nameOf` is the part that is compared.
 */
export function suggestNear(
  given: string,
  known: readonly string[],
  nameOf = (text: string) => text,
): string {
  const wanted = nameOf(given).toLowerCase()
  const closest = nearest(wanted, known.map(nameOf))
  const near = new Set([
    ...known.filter((each) => nameOf(each) === closest),
    ...known.filter((each) => nameOf(each).toLowerCase().includes(wanted)),
  ])
  if (near.size === 0) return ''
  return `; did you mean ${[...near].slice(0, SUGGESTIONS_MAX).join(' or ')}?`
}

/**
 * Letters left out, added, exchanged, or swapped with their neighbour (the optimal string alignment
 * distance).
 */
function distanceOf(a: string, b: string): number {
  let beforeLast: number[] = []
  let last = Array.from({ length: b.length + 1 }, (_, at) => at)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const isSame = a[i - 1] === b[j - 1]
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      row[j] = Math.min(
        (last[j] ?? 0) + 1,
        (row[j - 1] ?? 0) + 1,
        (last[j - 1] ?? 0) + (isSame ? 0 : 1),
        isSwapped ? (beforeLast[j - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY,
      )
    }
    beforeLast = last
    last = row
  }
  return last[b.length] ?? 0
}
