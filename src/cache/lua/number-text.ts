/** Formats a number as Lua does, with up to 14 significant digits. */
export function textOfNumber(number: number): string {
  const magnitude = Math.abs(number)
  if (magnitude >= PLAIN_FROM && magnitude < PLAIN_BELOW) {
    const text = `${number}`
    if (text.length <= DEFAULT_DIGITS || Number.isInteger(number)) return text
  }
  return Object.is(number, 0) ? '0' : generalText(number, DEFAULT_DIGITS)
}

/** Significant digits with which Lua formats a number. */
export const DEFAULT_DIGITS = 14
/** Range in which JavaScript formats short numbers in the same way as Lua. */
const PLAIN_FROM = 1e-4
const PLAIN_BELOW = 1e14

/** Parses a Lua number. Returns undefined if the text is not a number. */
export function numberIn(text: string): number | undefined {
  if (text.length > TEXT_LENGTH_MAX) return undefined
  const found = NUMBER.exec(text)
  if (found === null) return undefined
  const [, sign, hexWhole, hexFraction = '', binaryPower = '0', decimal, nonFinite] = found
  const factor = sign === '-' ? -1 : 1
  if (decimal !== undefined) return factor * Number(decimal)
  if (nonFinite !== undefined) {
    return /^i/i.test(nonFinite) ? factor * Number.POSITIVE_INFINITY : Number.NaN
  }
  const digits = `${hexWhole}${hexFraction}`
  if (digits === '') return undefined
  const exponent = Number(binaryPower) - hexFraction.length * BITS_PER_HEX_DIGIT
  return factor * parseHex(digits) * 2 ** exponent
}

/**
 * The number syntax of C, which Lua uses. Each part can match in only one way, so long input cannot
 * cause excessive backtracking.
 */
const NUMBER = new RegExp(
  [
    '^[\\t-\\r ]*([+-]?)(?:',
    '0x([\\da-f]*)(?:\\.([\\da-f]*))?(?:p([+-]?\\d+))?|',
    '((?:\\d+(?:\\.\\d*)?|\\.\\d+)(?:e[+-]?\\d+)?)|',
    '(inf(?:inity)?|nan))[\\t-\\r ]*$',
  ].join(''),
  'i',
)

/** Maximum length of a number's text. No real script has a longer number. */
const TEXT_LENGTH_MAX = 1_000

const BITS_PER_HEX_DIGIT = 4

function parseHex(digits: string): number {
  return Number(`0x${digits}`)
}

/** Formats a number like C's `%g`: in fixed or scientific notation, depending on the exponent. */
export function generalText(number: number, precision: number, keepsZeros = false): string {
  if (!Number.isFinite(number)) return nonFiniteText(number)
  const digits = Math.max(precision, 1)
  const [mantissa = '', power = ''] = exponential(number, digits - 1).split('e')
  const exponent = Number(power)
  const isPlain = exponent >= -4 && exponent < digits
  const text = isPlain ? shiftPoint(mantissa, exponent) : mantissa
  const trimmed = keepsZeros || !text.includes('.') ? text : text.replace(/\.?0+$/, '')
  return isPlain ? trimmed : `${trimmed}e${exponentText(exponent)}`
}

/** Formats a number like C's `%e`. */
export function scientificText(number: number, places: number): string {
  if (!Number.isFinite(number)) return nonFiniteText(number)
  const [mantissa = '', power = ''] = exponential(number, places).split('e')
  return `${mantissa}e${exponentText(Number(power))}`
}

/** Formats a number like C's `%f`. */
export function fixedText(number: number, places: number): string {
  if (!Number.isFinite(number)) return nonFiniteText(number)
  // From 1e21 on, `toFixed` would use scientific notation.
  if (Math.abs(number) >= 1e21) {
    const decimals = places > 0 ? `.${'0'.repeat(places)}` : ''
    return `${BigInt(number)}${decimals}`
  }
  const magnitude = Math.abs(number)
  const text = roundHalfEven(magnitude, (digits) => magnitude.toFixed(digits), places)
  return isNegative(number) ? `-${text}` : text
}

/** Formats infinity or NaN. JavaScript hides the sign of a NaN, so this uses the usual `-nan`. */
function nonFiniteText(number: number): string {
  if (Number.isNaN(number)) return '-nan'
  return number > 0 ? 'inf' : '-inf'
}

function exponentText(exponent: number): string {
  const sign = exponent < 0 ? '-' : '+'
  return sign + `${Math.abs(exponent)}`.padStart(2, '0')
}

function isNegative(number: number): boolean {
  return number < 0 || Object.is(number, -0)
}

function exponential(number: number, places: number): string {
  const magnitude = Math.abs(number)
  const text = roundHalfEven(magnitude, (digits) => magnitude.toExponential(digits), places)
  return isNegative(number) ? `-${text}` : text
}

/** Moves the decimal point of `d.ddd` to the right by `exponent` places. */
function shiftPoint(mantissa: string, exponent: number): string {
  const sign = mantissa.startsWith('-') ? '-' : ''
  const digits = mantissa.replace(/[-.]/g, '')
  if (exponent < 0) return `${sign}0.${'0'.repeat(-exponent - 1)}${digits}`
  const fraction = digits.slice(exponent + 1)
  const whole = digits.slice(0, exponent + 1)
  return fraction === '' ? `${sign}${whole}` : `${sign}${whole}.${fraction}`
}

/** Formats a number with `format`, but rounds ties to even as C does. JavaScript rounds them up. */
function roundHalfEven(number: number, format: (places: number) => string, places: number): string {
  const endsWithFive = /5(?:e|$)/.test(`${number}`)
  if (!endsWithFive) return format(places)
  const [digits = '', power] = format(Math.min(places + TIE_DIGITS, PLACES_MAX)).split('e')
  const end = digits.indexOf('.') + 1 + places
  const truncated = digits.slice(0, places === 0 ? end - 1 : end)
  const isTie = /^50*$/.test(digits.slice(end))
  const roundsDown = isTie && /[02468]$/.test(truncated)
  if (!roundsDown) return format(places)
  return power === undefined ? truncated : `${truncated}e${power}`
}

/** Number of extra digits that are examined to decide whether a value is an exact tie. */
const TIE_DIGITS = 25
/** The most decimal places that `toFixed` and `toExponential` accept. */
const PLACES_MAX = 100
