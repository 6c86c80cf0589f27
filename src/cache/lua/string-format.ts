import { badArgument, integerOf, numberArg, textArg } from './arguments.ts'
import { fixedText, generalText, scientificText } from './number-text.ts'
import type { Run } from './run.ts'
import type { Native, Value } from './values.ts'

/** `string.format`, as C's `printf` does it. */
export const format: Native = (run, args) => {
  const text = textArg(run, args, 0)
  let result = ''
  let place = 1
  let at = 0
  for (;;) {
    const next = text.indexOf('%', at)
    if (next < 0) return run.append(result, text.slice(at))
    result = run.append(result, text.slice(at, next))
    SPECIFIER.lastIndex = next
    const [whole = '', flags = '', width = '', precision, letter = ''] = SPECIFIER.exec(text) ?? []
    at = next + whole.length
    if (whole === '%%') {
      result = run.append(result, '%')
      continue
    }
    if (width.length > 2 || (precision ?? '').length > 2) {
      throw run.fault('invalid format (width or precision too long)')
    }
    if (letter === '' || !LETTERS.includes(letter)) {
      throw run.fault(`invalid option '%${letter}' to 'format'`)
    }
    if (place >= args.length) throw badArgument(run, place, 'no value')
    const digits = precision === undefined ? undefined : Number(precision)
    const written = formatArgument(run, args, place++, letter, digits, flags)
    result = run.append(result, padded(written, letter, flags, Number(width), digits))
  }
}

const SPECIFIER = /%([-+ #0]*)(\d*)(?:\.(\d*))?([\s\S]?)/y
/** The cost of writing a number, and of each of its digits. */
const NUMBER_STEPS = 50
const DIGIT_STEPS = 20
const LETTERS = 'cdiouxXeEfgGqs'

/** What a specifier makes of an argument, without its width. */
function formatArgument(
  run: Run,
  args: readonly Value[],
  place: number,
  letter: string,
  precision: number | undefined,
  flags: string,
): string {
  if (letter === 's') return textArg(run, args, place).slice(0, precision)
  if (letter === 'q') return quoted(textArg(run, args, place))
  const number = numberArg(run, args, place)
  run.spend(NUMBER_STEPS + (precision ?? 0) * DIGIT_STEPS)
  if (letter === 'c') return String.fromCharCode(integerOf(number) & 0xff)
  const text = numberText(number, letter, precision, flags)
  const sign = text.startsWith('-') || !'dieEfgG'.includes(letter) ? '' : /[+ ]/.exec(flags)?.[0]
  const signed = flags.includes('+') && sign === ' ' ? `+${text}` : `${sign ?? ''}${text}`
  return letter === 'E' || letter === 'G' || letter === 'X' ? signed.toUpperCase() : signed
}

function numberText(
  number: number,
  letter: string,
  precision: number | undefined,
  flags: string,
): string {
  const keepsPoint = flags.includes('#')
  if (letter === 'f') return fixedText(number, precision ?? 6)
  if (letter === 'e' || letter === 'E') return scientificText(number, precision ?? 6)
  if (letter === 'g' || letter === 'G') return generalText(number, precision ?? 6, keepsPoint)
  const whole = BigInt(integerOf(number))
  if (letter === 'd' || letter === 'i') {
    const digits = `${whole < 0n ? -whole : whole}`.padStart(precision ?? 1, '0')
    return whole < 0n ? `-${digits}` : digits
  }
  const base = letter === 'o' ? 8 : letter === 'u' ? 10 : 16
  const digits = BigInt.asUintN(64, whole)
    .toString(base)
    .padStart(precision ?? 1, '0')
  if (!keepsPoint || whole === 0n || base === 10) return digits
  return base === 8 ? `0${digits}` : `0x${digits}`
}

function padded(
  text: string,
  letter: string,
  flags: string,
  width: number,
  precision: number | undefined,
): string {
  if (letter === 'q') return text
  if (flags.includes('-')) return text.padEnd(width)
  const isWhole = 'diouxX'.includes(letter)
  const isFilled = flags.includes('0') && !'cs'.includes(letter) && (isWhole || /\d/.test(text))
  if (!isFilled || (isWhole && precision !== undefined)) return text.padStart(width)
  const [sign = ''] = /^[-+ ]?(?:0[xX])?/.exec(text) ?? []
  return `${sign}${text.slice(sign.length).padStart(width - sign.length, '0')}`
}

/** As it would be written in a script. */
function quoted(text: string): string {
  const inner = text.replace(/["\\\n\r\0]/g, (letter) => QUOTED.get(letter) ?? `\\${letter}`)
  return `"${inner}"`
}

const QUOTED = new Map([
  ['\r', '\\r'],
  ['\0', '\\000'],
])
