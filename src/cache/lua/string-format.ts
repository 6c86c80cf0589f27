import { badArgument, integerOf, numberArg, textArg } from './arguments.ts'
import { fixedText, generalText, scientificText } from './number-text.ts'
import type { Run } from './run.ts'
import type { Native, Value } from './values.ts'

/** Lua's `string.format`, which follows C's `printf`. */
export const format: Native = (run, args) => {
  const text = textArg(run, args, 0)
  let result = ''
  let argIndex = 1
  let at = 0
  for (;;) {
    const next = text.indexOf('%', at)
    if (next < 0) return run.append(result, text.slice(at))
    result = run.append(result, text.slice(at, next))
    SPECIFIER.lastIndex = next
    const [whole = '', flags = '', width = '', precision, conversion = ''] =
      SPECIFIER.exec(text) ?? []
    at = next + whole.length
    if (whole === '%%') {
      result = run.append(result, '%')
      continue
    }
    if (width.length > 2 || (precision ?? '').length > 2) {
      throw run.fault('invalid format (width or precision too long)')
    }
    if (conversion === '' || !CONVERSIONS.includes(conversion)) {
      throw run.fault(`invalid option '%${conversion}' to 'format'`)
    }
    if (argIndex >= args.length) throw badArgument(run, argIndex, 'no value')
    const specifier = {
      flags,
      width: Number(width),
      precision: precision === undefined ? undefined : Number(precision),
      conversion,
    }
    const formatted = formatArgument(run, args, argIndex, specifier)
    result = run.append(result, pad(formatted, specifier))
    argIndex++
  }
}

/** A conversion specifier, such as `%-8.3f`. */
type Specifier = {
  readonly flags: string
  readonly width: number
  readonly precision: number | undefined
  readonly conversion: string
}

const SPECIFIER = /%([-+ #0]*)(\d*)(?:\.(\d*))?([\s\S]?)/y
/** Cost of formatting a number, and of each digit of its precision. */
const NUMBER_STEPS = 50
const DIGIT_STEPS = 20
const CONVERSIONS = 'cdiouxXeEfgGqs'

/** Formats one argument for a conversion specifier, without padding it to its width. */
function formatArgument(
  run: Run,
  args: readonly Value[],
  argIndex: number,
  specifier: Specifier,
): string {
  const { flags, precision, conversion } = specifier
  if (conversion === 's') return textArg(run, args, argIndex).slice(0, precision)
  if (conversion === 'q') return quote(textArg(run, args, argIndex))
  const number = numberArg(run, args, argIndex)
  run.spend(NUMBER_STEPS + (precision ?? 0) * DIGIT_STEPS)
  if (conversion === 'c') return String.fromCharCode(integerOf(number) & 0xff)
  const text = numberText(number, specifier)
  const isSigned = 'dieEfgG'.includes(conversion)
  const signed = isSigned && !text.startsWith('-') ? positiveSign(flags) + text : text
  return 'EGX'.includes(conversion) ? signed.toUpperCase() : signed
}

/** Returns the prefix that the flags request for a non-negative number. */
function positiveSign(flags: string): string {
  if (flags.includes('+')) return '+'
  return flags.includes(' ') ? ' ' : ''
}

function numberText(number: number, { flags, precision, conversion }: Specifier): string {
  const isAlternateForm = flags.includes('#')
  if (conversion === 'f') return fixedText(number, precision ?? 6)
  if (conversion === 'e' || conversion === 'E') return scientificText(number, precision ?? 6)
  if (conversion === 'g' || conversion === 'G') {
    return generalText(number, precision ?? 6, isAlternateForm)
  }
  const whole = BigInt(integerOf(number))
  if (conversion === 'd' || conversion === 'i') {
    const digits = `${whole < 0n ? -whole : whole}`.padStart(precision ?? 1, '0')
    return whole < 0n ? `-${digits}` : digits
  }
  const base = radixOf(conversion)
  const digits = BigInt.asUintN(64, whole)
    .toString(base)
    .padStart(precision ?? 1, '0')
  if (!isAlternateForm || whole === 0n || base === 10) return digits
  return base === 8 ? `0${digits}` : `0x${digits}`
}

/** Returns the base of an unsigned conversion: `o`, `u`, `x` or `X`. */
function radixOf(conversion: string): number {
  if (conversion === 'o') return 8
  return conversion === 'u' ? 10 : 16
}

function pad(text: string, { flags, width, precision, conversion }: Specifier): string {
  if (conversion === 'q') return text
  if (flags.includes('-')) return text.padEnd(width)
  const isInteger = 'diouxX'.includes(conversion)
  if (!flags.includes('0') || 'cs'.includes(conversion)) return text.padStart(width)
  // As in C, the flag `0` is ignored for an integer with a precision, and for `inf` and `nan`.
  const padsWithZeros = isInteger ? precision === undefined : /\d/.test(text)
  if (!padsWithZeros) return text.padStart(width)
  // The zeros go after the sign and `0x`.
  const [prefix = ''] = /^[-+ ]?(?:0[xX])?/.exec(text) ?? []
  const digits = text.slice(prefix.length)
  return prefix + digits.padStart(width - prefix.length, '0')
}

/** Quotes a string as a Lua string literal, for `%q`. */
function quote(text: string): string {
  const inner = text.replace(/["\\\n\r\0]/g, (char) => ESCAPES.get(char) ?? `\\${char}`)
  return `"${inner}"`
}

const ESCAPES = new Map([
  ['\r', '\\r'],
  ['\0', '\\000'],
])
