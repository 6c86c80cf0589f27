import { bytesOfText, textOfBytes } from '../byte-text.ts'
import { badArgument, integerArg, textArg } from './arguments.ts'
import { format } from './string-format.ts'
import { PATTERN_FUNCTIONS } from './string-patterns.ts'
import { MultiValue, type Native } from './values.ts'

/** The `string` library. Its functions are also available as methods of strings. */
export const STRING: Readonly<Record<string, Native>> = {
  ...PATTERN_FUNCTIONS,
  format,
  byte: (run, args) => {
    const text = textArg(run, args, 0)
    const first = absolutePosition(text, integerArg(run, args, 1, 1))
    const last = args[2] === undefined ? first : absolutePosition(text, integerArg(run, args, 2))
    const chars = substring(text, first, last)
    if (chars.length === 1) return chars.charCodeAt(0)
    run.spend(chars.length)
    return new MultiValue(Array.from(chars, (char) => char.charCodeAt(0)))
  },
  char: (run, args) => {
    run.spend(args.length)
    return args
      .map((_, at) => {
        const code = integerArg(run, args, at)
        if (code >= 0 && code < 256) return String.fromCharCode(code)
        throw badArgument(run, at, 'invalid value')
      })
      .join('')
  },
  len: (run, args) => textArg(run, args, 0).length,
  lower: (run, args) => {
    const text = textArg(run, args, 0)
    run.chargeString(text.length)
    return text.replace(/[A-Z]+/g, (chars) => chars.toLowerCase())
  },
  rep: (run, args) => {
    const text = textArg(run, args, 0)
    const count = Math.max(integerArg(run, args, 1), 0)
    run.chargeString(text.length * count)
    return text === '' ? '' : text.repeat(count)
  },
  reverse: (run, args) => {
    const text = textArg(run, args, 0)
    run.chargeString(text.length)
    return textOfBytes(bytesOfText(text).reverse())
  },
  sub: (run, args) => {
    const text = textArg(run, args, 0)
    const first = absolutePosition(text, integerArg(run, args, 1))
    const last = absolutePosition(text, integerArg(run, args, 2, -1))
    const part = substring(text, first, last)
    run.chargeString(part.length)
    return part
  },
  upper: (run, args) => {
    const text = textArg(run, args, 0)
    run.chargeString(text.length)
    return text.replace(/[a-z]+/g, (chars) => chars.toUpperCase())
  },
}

/** Resolves a one-based position. A negative position counts from the end. */
function absolutePosition(text: string, position: number): number {
  return position < 0 ? text.length + position + 1 : position
}

/** Returns the characters from one-based `first` through `last`, clamped to the text. */
function substring(text: string, first: number, last: number): string {
  return text.slice(Math.max(first, 1) - 1, Math.max(last, 0))
}
