import { boundedMap } from './bounded-map.ts'

/**
 * Caches the `max` most recently used results of the pure function `compute`. Only the number of
 * entries is limited, so keys must be short. Annotate a top-level call as pure, so that the
 * console's bundler can drop an unused cache and its library.
 */
export function memoize<T extends object>(
  max: number,
  compute: (key: string) => T,
): (key: string) => T {
  const results = boundedMap<string, T>(max)
  return (key) => {
    const cached = results.get(key)
    if (cached !== undefined) return cached
    const result = compute(key)
    results.set(key, result)
    return result
  }
}
