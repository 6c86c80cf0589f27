import type { Span } from '../engine.ts'
import { Collection, EMPTY } from './collections/collection.ts'
import type { Client } from './server/client.ts'

/**
 * Replaces the key's value with an empty collection that has room for `items`, for the caller to
 * fill. If `items` is empty, the key is deleted. If there is no room, changes nothing, replies with
 * an error and returns undefined.
 */
export function replaceCollection(
  client: Client,
  key: Span,
  kind: number,
  items: readonly Uint8Array[],
): Collection | undefined {
  const { cache, nowMs } = client
  const oldEntry = cache.engine.peek(key)
  if (items.length === 0) {
    if (oldEntry !== 0) cache.delete(key, oldEntry)
    return new Collection(cache, key, kind, nowMs)
  }
  const replacesItems = cache.engine.itemCountOf(oldEntry) > 0
  const freedBytes = replacesItems ? cache.engine.sizeOf(oldEntry) : 0
  const sizeBytes = items.reduce((sum, { length }) => sum + length, 0)
  if (!client.hasRoomFor(key, items.length, sizeBytes - freedBytes)) return undefined
  if (!client.put(key, EMPTY, kind, cache.expiryFrom(nowMs))) return undefined
  return new Collection(cache, key, kind, nowMs)
}
