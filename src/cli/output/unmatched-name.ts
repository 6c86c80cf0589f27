import { nearest } from '../../base/nearest.ts'

/** Maximum number of names to list, so that the line stays readable. */
const LISTED_MAX = 12

/** Returns a hint for a name that is not in `names`: the closest match, or the available names. */
export function alternatives(name: string, names: readonly string[]): string {
  const closest = nearest(name, names)
  if (closest !== undefined) return `Did you mean ${closest}?`
  if (names.length === 0) return 'None exist.'
  const listed = names.toSorted().slice(0, LISTED_MAX).join(', ')
  return `Available: ${listed}${names.length > LISTED_MAX ? ', …' : '.'}`
}
