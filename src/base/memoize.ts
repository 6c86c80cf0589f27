import { boundedMap } from './bounded-map.ts'
import { CacheAdmission } from './cache-admission.ts'

/**
 * Caches up to `max` recently used results of the pure function `compute`. Only the number of
 * entries is limited, so keys must be short. Annotate a top-level call as pure, so that the
 * console's bundler can drop an unused cache and its library.
 */
export function memoize<T extends object>(
  max: number,
  compute: (key: string) => T,
): (key: string) => T {
  const results = boundedMap<string, T>(max)
  const admission = new CacheAdmission()
  // A request often needs a result several times, even if the cache has not admitted it.
  let latest: { readonly key: string; readonly result: T } | undefined
  return (key) => {
    const cached = results.get(key)
    if (cached !== undefined) return cached
    if (latest?.key === key) return latest.result
    const result = compute(key)
    latest = { key, result }
    if (admission.admits(results.size >= max)) results.set(key, result)
    return result
  }
}
