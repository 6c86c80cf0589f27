import { type Span, spanOf } from '../../engine.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { HASH, STRING } from '../values.ts'
import { Collection } from './collection.ts'

/**
 * A function that returns a copy of the value that a SORT pattern selects for an element, or
 * undefined if there is no such value.
 */
export type Lookup = (element: Uint8Array) => Uint8Array | undefined

/**
 * Compiles a BY or GET pattern of SORT. The star stands for the element:
 * - `weight_*` selects the string under that key.
 * - `object_*->weight` selects a field of the hash under that key.
 * - `#` selects the element itself.
 *
 * Returns undefined for any other pattern, since it does not depend on the element.
 */
export function lookupOf(client: Client, pattern: Span): Lookup | undefined {
  const text = decodeLatin1(pattern)
  if (text === '#') return (element) => element
  const star = text.indexOf('*')
  if (star < 0) return undefined
  const arrow = text.indexOf('->', star)
  const fieldStart = arrow + '->'.length
  const hasField = arrow >= 0 && fieldStart < text.length
  const slice = (from: number, to: number) => ({
    ...pattern,
    start: pattern.start + from,
    end: pattern.start + to,
  })
  const prefix = slice(0, star)
  const suffix = slice(star + 1, hasField ? arrow : text.length)
  const field = hasField ? slice(fieldStart, text.length) : undefined
  return (element) => {
    const key = concatSpans(prefix, spanOf(element), suffix)
    const { cache, nowMs } = client
    const entry = cache.engine.find(key)
    const expectedKind = field === undefined ? STRING : HASH
    if (entry === 0 || cache.engine.kindOf(entry) !== expectedKind) return undefined
    if (field === undefined) return client.valueOf(entry)
    return new Collection(cache, key, HASH, nowMs).get(field)
  }
}

function concatSpans(...parts: readonly Span[]): Span {
  const size = parts.reduce((sum, { start, end }) => sum + end - start, 0)
  const result = new Uint8Array(size)
  let at = 0
  for (const { bytes, start, end } of parts) {
    result.set(bytes.subarray(start, end), at)
    at += end - start
  }
  return spanOf(result)
}
