import { boundedMap } from './bounded-map.ts'

/**
 * Caches the `max` latest results of the pure function `compute`. Callers must not use long keys.
 * A call that is annotated as pure lets the console's bundle drop an unused cache and its library.
 */
export function memoize<T extends object>(
  max: number,
  compute: (key: string) => T,
): (key: string) => T {
  const results = boundedMap<string, T>(max)
  return (key) => {
    const known = results.get(key)
    if (known !== undefined) return known
    const result = compute(key)
    results.set(key, result)
    return result
  }
}
