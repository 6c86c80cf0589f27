import { bytesOfText, textOfBytes } from '../byte-text.ts'
import { badArgument, integerArg, textArg } from './arguments.ts'
import { format } from './string-format.ts'
import { PATTERN_FUNCTIONS } from './string-patterns.ts'
import { type Native, Several } from './values.ts'

/** `string`, which texts have as methods too. */
export const STRING: Readonly<Record<string, Native>> = {
  ...PATTERN_FUNCTIONS,
  format,
  byte: (run, args) => {
    const text = textArg(run, args, 0)
    const first = placeIn(text, integerArg(run, args, 1, 1))
    const last = args[2] === undefined ? first : placeIn(text, integerArg(run, args, 2))
    const letters = text.slice(Math.max(first, 1) - 1, Math.max(last, 0))
    if (letters.length === 1) return letters.charCodeAt(0)
    run.spend(letters.length)
    return new Several(Array.from(letters, (letter) => letter.charCodeAt(0)))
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
    run.size(text.length)
    return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
  },
  rep: (run, args) => {
    const text = textArg(run, args, 0)
    const count = Math.max(integerArg(run, args, 1), 0)
    run.size(text.length * count)
    return text === '' ? '' : text.repeat(count)
  },
  reverse: (run, args) => {
    const text = textArg(run, args, 0)
    run.size(text.length)
    return textOfBytes(bytesOfText(text).reverse())
  },
  sub: (run, args) => {
    const text = textArg(run, args, 0)
    const first = placeIn(text, integerArg(run, args, 1))
    const last = placeIn(text, integerArg(run, args, 2, -1))
    const part = text.slice(Math.max(first, 1) - 1, Math.max(last, 0))
    run.size(part.length)
    return part
  },
  upper: (run, args) => {
    const text = textArg(run, args, 0)
    run.size(text.length)
    return text.replace(/[a-z]+/g, (letters) => letters.toUpperCase())
  },
}

/** Negative ones count from the end. */
function placeIn(text: string, place: number): number {
  return place < 0 ? text.length + place + 1 : place
}
