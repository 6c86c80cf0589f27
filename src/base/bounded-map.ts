import { LRUCache } from 'lru-cache'

export type BoundedMap<K extends {}, V extends {}> = LRUCache<K, V>

/**
 * An LRU cache: a map that forgets its least recently used entries beyond `max` of them, or beyond
 * that sum of `sizeOf`. An entry that is larger than `max` by itself is not kept. It takes memory
 * only as it fills.
 */
export function boundedMap<K extends {}, V extends {}>(
  max: number,
  sizeOf: (value: V, key: K) => number = () => 1,
): BoundedMap<K, V> {
  return new LRUCache({
    maxSize: max,
    sizeCalculation: (value, key) => Math.max(1, Math.ceil(sizeOf(value, key))),
  })
}
