import { textOfBytes } from '../../byte-text.ts'
import type { Span } from '../../engine.ts'

/**
 * Parses an integer as Redis does: signed 64-bit, without spaces, a plus sign or leading zeros.
 * Returns undefined for any other input.
 */
export function parseInteger(span: Span): number | bigint | undefined {
  const { bytes, start, end } = span
  const isNegative = bytes[start] === MINUS
  const first = isNegative ? start + 1 : start
  const digits = end - first
  if (digits < 1 || digits > INT64_DIGITS_MAX) return undefined
  if (bytes[first] === ZERO) {
    // Only "0" itself may begin with a zero.
    return end - start === 1 ? 0 : undefined
  }
  let number = 0
  for (let at = first; at < end; at++) {
    const digit = (bytes[at] as number) - ZERO
    if (digit < 0 || digit > 9) return undefined
    number = number * 10 + digit
  }
  if (digits <= SAFE_DIGITS) return isNegative ? -number : number
  return checkInt64(BigInt(decodeLatin1(span)))
}

/** Adds two integers. Returns undefined if the sum overflows 64 bits. */
export function sumOf(a: number | bigint, b: number | bigint): number | bigint | undefined {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b
    if (Number.isSafeInteger(sum)) return sum
  }
  return checkInt64(BigInt(a) + BigInt(b))
}

/** Parses a decimal number or an infinity. Returns undefined for any other input. */
export function parseDecimal(span: Span): number | undefined {
  const text = decodeLatin1(span)
  if (/^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text)) return Number(text)
  if (!/^[+-]?inf(inity)?$/i.test(text)) return undefined
  return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
}

/** Formats a number without an exponent, as Redis does. */
export function decimalText(number: number): string {
  const text = `${number}`
  if (!text.includes('e')) return text
  if (Math.abs(number) >= 1) return `${BigInt(number)}`
  // Round a tiny fraction to 20 places, and remove the trailing zeros.
  const rounded = number.toFixed(20).replace(/\.?0+$/, '')
  return rounded === '-0' ? '0' : rounded
}

/**
 * Formats a double with the fewest digits that parse back to the same value. Uses an exponent where
 * Redis 7.2 does.
 */
export function doubleText(number: number): string {
  if (Number.isSafeInteger(number)) return `${number}`
  if (Number.isNaN(number)) return 'nan'
  if (!Number.isFinite(number)) return number > 0 ? 'inf' : '-inf'
  // Redis prints all digits of an integer in the inner half of the 64-bit range.
  if (Number.isInteger(number) && Math.abs(number) < INT64_LIMIT / 2) return `${BigInt(number)}`
  if (usesExponent(number)) return number.toExponential()
  return Number.isInteger(number) ? zeroPaddedText(number) : `${number}`
}

/**
 * Formats an integer as its significant digits followed by zeros. JavaScript does so only below
 * 1e21, and `BigInt` gives the exact digits instead of the zeros.
 */
function zeroPaddedText(integer: number): string {
  const [mantissa = '', exponent = ''] = Math.abs(integer).toExponential().split('e')
  const digits = mantissa.replace('.', '').padEnd(Number(exponent) + 1, '0')
  return integer < 0 ? `-${digits}` : digits
}

/** Reports whether Redis 7.2 formats this double with an exponent. */
function usesExponent(number: number): boolean {
  const [, fraction = '', exponent = ''] = /^-?\d\.?(\d*)e(.*)$/.exec(number.toExponential()) ?? []
  // The powers of ten of the first and last significant digits.
  const firstDigitPower = Number(exponent)
  const lastDigitPower = firstDigitPower - fraction.length
  // An integer needs an exponent if it has at least eight trailing zeros.
  if (lastDigitPower >= 0) return lastDigitPower >= 8
  // A fraction needs one if it has at least seven decimal places, and is very large or very small.
  return lastDigitPower <= -7 && Math.abs(firstDigitPower) >= 4
}

/** Parses the output of `doubleText`. */
export function parseDouble(text: string): number {
  return Number(text.replace('inf', 'Infinity'))
}

/** Decodes bytes as Latin-1, one character per byte. Meant for arguments that should be ASCII. */
export function decodeLatin1({ bytes, start, end }: Span): string {
  return textOfBytes(bytes, start, end)
}

function checkInt64(number: bigint): bigint | undefined {
  return BigInt.asIntN(64, number) === number ? number : undefined
}

/** The smallest signed 64-bit integer. Its negation overflows. */
export const INT64_MIN = -(2n ** 63n)
/** The smallest positive number that does not fit into a signed 64-bit integer. */
export const INT64_LIMIT = 2 ** 63
const INT64_DIGITS_MAX = 19

const ZERO = 0x30
const MINUS = 0x2d
/** Every integer with up to this many digits is exact as a double. */
const SAFE_DIGITS = 15
