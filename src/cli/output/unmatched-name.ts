import { nearest } from '../../base/nearest.ts'

/** More names than these are no help in one line. */
const LISTED_MAX = 12

/** The sentence that follows when `given` is none of `names`: a near one, or what there is. */
export function alternatives(given: string, names: readonly string[]): string {
  const meant = nearest(given, names)
  if (meant !== undefined) return `Did you mean ${meant}?`
  if (names.length === 0) return 'None exist.'
  const listed = names.toSorted().slice(0, LISTED_MAX).join(', ')
  return `Available: ${listed}${names.length > LISTED_MAX ? ', …' : '.'}`
}
