import { type Span, spanOf } from '../../engine.ts'
import { textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { HASH, STRING } from '../values.ts'
import { Collection } from './collection.ts'

/** What SORT reads for an element: a copy, undefined when there is nothing. */
export type Lookup = (element: Uint8Array) => Uint8Array | undefined

/**
 * `weight_*` is the string under the key that has the element instead of the star,
 * `object_*->weight` the field of a hash, and `#` the element itself. Undefined for other patterns,
 * which say nothing of the element.
 */
export function lookupOf(client: Client, pattern: Span): Lookup | undefined {
  const text = textOf(pattern)
  if (text === '#') return (element) => element
  const star = text.indexOf('*')
  if (star < 0) return undefined
  const arrow = text.indexOf('->', star)
  const hasField = arrow >= 0 && arrow + 2 < text.length
  const part = (from: number, to: number) => ({
    ...pattern,
    start: pattern.start + from,
    end: pattern.start + to,
  })
  const [before, after] = [part(0, star), part(star + 1, hasField ? arrow : text.length)]
  const field = hasField ? part(arrow + 2, text.length) : undefined
  return (element) => {
    const key = joined(before, spanOf(element), after)
    const { cache, nowMs } = client
    const entry = cache.engine.find(key)
    if (entry === 0 || cache.engine.kindOf(entry) !== (field === undefined ? STRING : HASH)) {
      return undefined
    }
    if (field === undefined) return client.valueOf(entry)
    return new Collection(cache, key, HASH, nowMs).get(field)
  }
}

function joined(...parts: readonly Span[]): Span {
  const size = parts.reduce((sum, { start, end }) => sum + end - start, 0)
  const whole = new Uint8Array(size)
  let at = 0
  for (const { bytes, start, end } of parts) {
    whole.set(bytes.subarray(start, end), at)
    at += end - start
  }
  return spanOf(whole)
}
