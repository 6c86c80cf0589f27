import { textOfBytes } from '../../byte-text.ts'
import type { Span } from '../../engine.ts'

/**
 * The whole number that the bytes write, as Redis reads it: 64 bits, no blanks, no plus. Undefined
 * when they are none.
 */
export function integerIn(span: Span): number | bigint | undefined {
  const { bytes, start, end } = span
  const isNegative = bytes[start] === MINUS
  const first = isNegative ? start + 1 : start
  const digits = end - first
  if (digits < 1 || digits > 19) return undefined
  if (bytes[first] === ZERO) return digits === 1 && !isNegative ? 0 : undefined
  let number = 0
  for (let at = first; at < end; at++) {
    const digit = (bytes[at] as number) - ZERO
    if (digit < 0 || digit > 9) return undefined
    number = number * 10 + digit
  }
  if (digits <= SAFE_DIGITS) return isNegative ? -number : number
  return inRange(BigInt(textOf(span)))
}

/** Undefined beyond 64 bits. */
export function sumOf(a: number | bigint, b: number | bigint): number | bigint | undefined {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b
    if (Number.isSafeInteger(sum)) return sum
  }
  return inRange(BigInt(a) + BigInt(b))
}

/** A decimal number, which may be infinite; undefined when it is none. */
export function decimalIn(span: Span): number | undefined {
  const text = textOf(span)
  if (/^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text)) return Number(text)
  if (!/^[+-]?inf(inity)?$/i.test(text)) return undefined
  return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
}

/** Without an exponent, as Redis writes it. */
export function decimalText(number: number): string {
  const text = `${number}`
  if (!text.includes('e')) return text
  return Math.abs(number) >= 1 ? `${BigInt(number)}` : number.toFixed(20).replace(/\.?0+$/, '')
}

/**
 * The fewest digits that are read as the same number, and an exponent where Redis 7.2 writes one.
 */
export function doubleText(number: number): string {
  if (Number.isSafeInteger(number)) return `${number}`
  if (!Number.isFinite(number)) return Number.isNaN(number) ? 'nan' : number > 0 ? 'inf' : '-inf'
  if (Number.isInteger(number) && Math.abs(number) < 2 ** 62) return `${BigInt(number)}`
  const [, more = '', power = ''] = /^-?\d\.?(\d*)e(.*)$/.exec(number.toExponential()) ?? []
  const first = Number(power)
  const last = first - more.length
  const isPlain = last >= 0 ? last < 8 : last > -7 || Math.abs(first) < 4
  return isPlain ? `${number}` : number.toExponential()
}

/** What `doubleText` has written. */
export function doubleIn(text: string): number {
  return Number(text.replace('inf', 'Infinity'))
}

/** The text of bytes that are letters and digits, if the client is right. */
export function textOf({ bytes, start, end }: Span): string {
  return textOfBytes(bytes, start, end)
}

function inRange(number: bigint): bigint | undefined {
  return BigInt.asIntN(64, number) === number ? number : undefined
}

const ZERO = 0x30
const MINUS = 0x2d
/** Any number of so many digits is exact. */
const SAFE_DIGITS = 15
