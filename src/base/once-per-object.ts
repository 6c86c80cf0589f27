/** Caches the result of the pure function `compute` for as long as its immutable argument lives. */
export function oncePerObject<Key extends object, T extends {}>(
  compute: (key: Key) => T,
): (key: Key) => T {
  const results = new WeakMap<Key, T>()
  return (key) => {
    const cached = results.get(key)
    if (cached !== undefined) return cached
    const result = compute(key)
    results.set(key, result)
    return result
  }
}
