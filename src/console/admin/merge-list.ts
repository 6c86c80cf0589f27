/**
 * Applies a user's edit of a list to its current value, which someone else may have changed since
 * the form was opened.
 */
export function mergeList(
  opened: readonly string[],
  entered: readonly string[],
  current: readonly string[],
): string[] {
  const merged = entered.filter((item) => current.includes(item) || !opened.includes(item))
  for (const [index, item] of current.entries()) {
    if (!opened.includes(item) && !merged.includes(item)) merged.splice(index, 0, item)
  }
  return merged
}
