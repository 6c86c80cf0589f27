/** The keys of the service's entries in the map. */

/** A sort key that ascends with `number`. */
export function numberedKey(prefix: string, number: number): string {
  return prefix + number.toString(16).padStart(14, '0')
}
