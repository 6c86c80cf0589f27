import { LRUCache } from 'lru-cache'

export type BoundedMap<K extends {}, V extends {}> = LRUCache<K, V>

/**
 * Creates an LRU cache that holds at most `max` entries or, with `sizeOf`, entries with a total
 * size of at most `max`. An entry larger than `max` is not stored. Memory is only allocated as the
 * cache fills.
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
