/**
 * Returns the name that `input` is most likely a typo of, ignoring case, or undefined if none is
 * close. One typo is allowed for every three characters, and at least one typo.
 */
export function nearest(input: string, names: readonly string[]): string | undefined {
  const distanceMax = Math.max(1, Math.floor(input.length / 3))
  const byDistance = names
    .map((name) => ({ name, distance: editDistance(input.toLowerCase(), name.toLowerCase()) }))
    .sort((a, b) => a.distance - b.distance)
  const [first] = byDistance
  return first !== undefined && first.distance <= distanceMax ? first.name : undefined
}

/** Maximum number of suggestions. A longer list would not help. */
const SUGGESTIONS_MAX = 3

/**
 * Returns a suffix such as `; did you mean a or b?`, or an empty string if nothing is similar. It
 * suggests the nearest entry of `candidates`, and the entries that contain `input`, such as
 * `acme/payments` for `payments`. `nameOf` extracts the part to compare.
 */
export function suggestNear(
  input: string,
  candidates: readonly string[],
  nameOf = (text: string) => text,
): string {
  const wanted = nameOf(input).toLowerCase()
  const closest = nearest(wanted, candidates.map(nameOf))
  const suggestions = new Set([
    ...candidates.filter((entry) => nameOf(entry) === closest),
    ...candidates.filter((entry) => nameOf(entry).toLowerCase().includes(wanted)),
  ])
  if (suggestions.size === 0) return ''
  return `; did you mean ${[...suggestions].slice(0, SUGGESTIONS_MAX).join(' or ')}?`
}

/**
 * Returns the optimal string alignment distance: the number of deletions, insertions, substitutions
 * and adjacent transpositions.
 */
function editDistance(a: string, b: string): number {
  let twoRowsBack: number[] = []
  let previousRow = Array.from({ length: b.length + 1 }, (_, index) => index)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const isSame = a[i - 1] === b[j - 1]
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      const deletion = (previousRow[j] ?? 0) + 1
      const insertion = (row[j - 1] ?? 0) + 1
      const substitution = (previousRow[j - 1] ?? 0) + (isSame ? 0 : 1)
      const transposition = isSwapped ? (twoRowsBack[j - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY
      row[j] = Math.min(deletion, insertion, substitution, transposition)
    }
    twoRowsBack = previousRow
    previousRow = row
  }
  return previousRow[b.length] ?? 0
}
