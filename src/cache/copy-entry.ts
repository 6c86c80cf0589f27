import type { Span } from './engine.ts'
import type { NamedCache } from './named-cache.ts'

/**
 * Copies the entry under a key with its items, over any other. False, with nothing in its place,
 * when there is no room for it.
 */
export function copyEntry(from: NamedCache, key: Span, to: NamedCache, next: Span): boolean {
  const { engine } = from
  const entry = engine.peek(key)
  const count = engine.itemCountOf(entry)
  const value = new Uint8Array(engine.valueSizeOf(entry))
  engine.copyValue(entry, value, 0)
  const [kind, expiryMs] = [engine.kindOf(entry), engine.expiryOf(entry)]
  if (count > 0 && !to.engine.hasRoomFor(next, 0, engine.sizeOf(entry))) return false
  if (!to.put(next, { bytes: value, start: 0, end: value.length }, kind, expiryMs)) return false
  for (let place = 0; place < count; place++) {
    // Look both entries up again: making room for one may have evicted the other.
    const [source, target] = [engine.peek(key), to.engine.peek(next)]
    if (source === 0 || target === 0) {
      if (target !== 0) to.delete(next, target)
      return false
    }
    const item = engine.itemAt(source, place)
    const [name, content] = [engine.itemKeyOf(item), engine.itemValueOf(item)]
    const span = (bytes: Uint8Array): Span => ({ bytes, start: 0, end: bytes.length })
    if (!to.putItem(next, target, span(name), span(content))) return false
  }
  return true
}
