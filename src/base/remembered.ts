/**
 * Caches the latest results of the pure function `compute`: at least `limit` of them, at most twice
 * as many. Callers must not use long keys.
 */
export function remembered<T extends object>(
  limit: number,
  compute: (key: string) => T,
): (key: string) => T {
  let young = new Map<string, T>()
  let old = new Map<string, T>()
  return (key) => {
    const known = young.get(key)
    if (known !== undefined) return known
    const result = old.get(key) ?? compute(key)
    if (young.size >= limit) {
      old = young
      young = new Map()
    }
    young.set(key, result)
    return result
  }
}
