/** Sort keys for the service's map entries. */

/** Returns a sort key that sorts in numeric order of `number`. */
export function numberedKey(prefix: string, number: number): string {
  return prefix + number.toString(16).padStart(14, '0')
}
