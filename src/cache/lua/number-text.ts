/** A number as the language writes it: with 14 digits, if it needs so many. */
export function textOfNumber(number: number): string {
  const size = Math.abs(number)
  if (size >= PLAIN_FROM && size < PLAIN_BELOW) {
    const text = `${number}`
    if (text.length <= DIGITS || Number.isInteger(number)) return text
  }
  return number === 0 && !Object.is(number, -0) ? '0' : generalText(number, DIGITS)
}

const DIGITS = 14
/** Between these, JavaScript writes short numbers in the same way. */
const PLAIN_FROM = 1e-4
const PLAIN_BELOW = 1e14

/** The number that a text is; undefined if it is none. */
export function numberIn(text: string): number | undefined {
  if (text.length > LETTERS_MAX) return undefined
  const found = NUMBER.exec(text)
  if (found === null) return undefined
  const [, sign, whole, fraction, power, decimal, other] = found
  const factor = sign === '-' ? -1 : 1
  if (decimal !== undefined) return factor * Number(decimal)
  if (other !== undefined) return /^i/i.test(other) ? factor * Number.POSITIVE_INFINITY : Number.NaN
  const digits = `${whole}${fraction ?? ''}`
  const shift = 4 * (fraction?.length ?? 0)
  return digits === ''
    ? undefined
    : factor * hexadecimal(digits) * 2 ** (Number(power ?? 0) - shift)
}

/**
 * The syntax of a number in C, from which Lua takes it. Each part can match in one way only, so
 * there is no backtracking.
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

/** No real script has a longer number. */
const LETTERS_MAX = 1_000

function hexadecimal(digits: string): number {
  return Number(`0x${digits}`)
}

/** As `%g` writes it: plain or with an exponent, whichever suits. */
export function generalText(number: number, precision: number, keepsZeros = false): string {
  if (!Number.isFinite(number)) return infiniteText(number)
  const digits = Math.max(precision, 1)
  const [mantissa = '', power = ''] = exponential(number, digits - 1).split('e')
  const exponent = Number(power)
  const isPlain = exponent >= -4 && exponent < digits
  const text = isPlain ? shifted(mantissa, exponent) : mantissa
  const short = keepsZeros || !text.includes('.') ? text : text.replace(/\.?0+$/, '')
  return isPlain ? short : `${short}e${exponentText(exponent)}`
}

/** As `%e` writes it. */
export function scientificText(number: number, places: number): string {
  if (!Number.isFinite(number)) return infiniteText(number)
  const [mantissa = '', power = ''] = exponential(number, places).split('e')
  return `${mantissa}e${exponentText(Number(power))}`
}

/** As `%f` writes it. */
export function fixedText(number: number, places: number): string {
  if (!Number.isFinite(number)) return infiniteText(number)
  if (Math.abs(number) >= 1e21) {
    return `${BigInt(number)}${places > 0 ? `.${'0'.repeat(places)}` : ''}`
  }
  const size = Math.abs(number)
  const text = toEven(size, (digits) => size.toFixed(digits), places)
  return isNegative(number) ? `-${text}` : text
}

/** JavaScript hides the sign of a NaN; this is the usual one. */
function infiniteText(number: number): string {
  if (Number.isNaN(number)) return '-nan'
  return number > 0 ? 'inf' : '-inf'
}

function exponentText(exponent: number): string {
  return `${exponent < 0 ? '-' : '+'}${`${Math.abs(exponent)}`.padStart(2, '0')}`
}

function isNegative(number: number): boolean {
  return number < 0 || Object.is(number, -0)
}

function exponential(number: number, places: number): string {
  const size = Math.abs(number)
  const text = toEven(size, (digits) => size.toExponential(digits), places)
  return isNegative(number) ? `-${text}` : text
}

/** Moves the point of `d.ddd` by so many places. */
function shifted(mantissa: string, exponent: number): string {
  const sign = mantissa.startsWith('-') ? '-' : ''
  const digits = mantissa.replace(/[-.]/g, '')
  if (exponent < 0) return `${sign}0.${'0'.repeat(-exponent - 1)}${digits}`
  const fraction = digits.slice(exponent + 1)
  return `${sign}${digits.slice(0, exponent + 1)}${fraction === '' ? '' : `.${fraction}`}`
}

/** JavaScript rounds up what lies in the middle, C to the even digit. */
function toEven(number: number, written: (places: number) => string, places: number): string {
  if (!/5(?:e|$)/.test(`${number}`)) return written(places)
  const [digits = '', power] = written(Math.min(places + MIDDLE_DIGITS, 100)).split('e')
  const end = digits.indexOf('.') + 1 + places
  const cut = digits.slice(0, places === 0 ? end - 1 : end)
  if (!/^50*$/.test(digits.slice(end)) || !/[02468]$/.test(cut)) return written(places)
  return power === undefined ? cut : `${cut}e${power}`
}

/** If so many digits show the middle, it is the middle. */
const MIDDLE_DIGITS = 25
