import type { Span } from '../engine.ts'
import { Collection, EMPTY } from './collections/collection.ts'
import type { Client } from './server/client.ts'

/**
 * Replaces the key's value with an empty collection that has room for `items`, for the caller to
 * fill. If `items` is empty, the key is deleted. If there is no room, changes nothing, replies with
 * an error and returns undefined.
 */
export function replacementFor(
  client: Client,
  key: Span,
  kind: number,
  items: readonly Uint8Array[],
): Collection | undefined {
  const { cache, nowMs } = client
  const old = cache.engine.peek(key)
  if (items.length === 0) {
    if (old !== 0) cache.delete(key, old)
    return new Collection(cache, key, kind, nowMs)
  }
  const freedBytes = cache.engine.itemCountOf(old) === 0 ? 0 : cache.engine.sizeOf(old)
  const sizeBytes = items.reduce((sum, { length }) => sum + length, 0)
  if (!client.hasRoomFor(key, items.length, sizeBytes - freedBytes)) return undefined
  if (!client.put(key, EMPTY, kind, cache.expiryFrom(nowMs))) return undefined
  return new Collection(cache, key, kind, nowMs)
}
