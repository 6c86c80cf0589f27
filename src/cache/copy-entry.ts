import { type Span, spanOf } from './engine.ts'
import type { NamedCache } from './named-cache.ts'

/**
 * Copies an entry and its items to `newKey`, replacing any entry there. If there is no room, it
 * removes the partial copy and returns false, or throws a `LimitError` while an undo log is being
 * recorded.
 */
export function copyEntry(from: NamedCache, key: Span, to: NamedCache, newKey: Span): boolean {
  const { engine } = from
  const entry = engine.peek(key)
  const itemCount = engine.itemCountOf(entry)
  const value = new Uint8Array(engine.valueSizeOf(entry))
  engine.copyValue(entry, value, 0)
  const kind = engine.kindOf(entry)
  const expiryMs = engine.expiryOf(entry)
  if (itemCount > 0 && !to.engine.hasRoomFor(newKey, 0, engine.sizeOf(entry))) return false
  if (!to.put(newKey, spanOf(value), kind, expiryMs)) return false
  for (let index = 0; index < itemCount; index++) {
    // Look both entries up again: making room for one may have evicted the other.
    const source = engine.peek(key)
    const target = to.engine.peek(newKey)
    if (source === 0 || target === 0) {
      if (target !== 0) to.delete(newKey, target)
      return false
    }
    const item = engine.itemAt(source, index)
    const itemKey = engine.itemKeyOf(item)
    const itemValue = engine.itemValueOf(item)
    if (!to.putItem(newKey, target, spanOf(itemKey), spanOf(itemValue))) return false
  }
  return true
}
