import type { Span } from '../engine.ts'
import { Collection, EMPTY } from './collections/collection.ts'
import type { Client } from './server/client.ts'

/**
 * Puts a collection for these items in place of whatever is under the key, for the caller to fill;
 * without items nothing is there any more. Undefined, and answered, when there is no room for them:
 * then nothing has changed.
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
  const freed = cache.engine.itemCountOf(old) === 0 ? 0 : cache.engine.sizeOf(old)
  const sizeBytes = items.reduce((sum, { length }) => sum + length, 0)
  if (!client.hasRoomFor(key, items.length, sizeBytes - freed)) return undefined
  if (!client.put(key, EMPTY, kind, cache.expiryFrom(nowMs))) return undefined
  return new Collection(cache, key, kind, nowMs)
}
