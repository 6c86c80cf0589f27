import { bytesOfText, textOfBytes } from '../byte-text.ts'
import { badArgument, integerArg, integerOf, numberArg, textArg } from './arguments.ts'
import type { Run } from './run.ts'
import { MultiValue, type Native, type Value } from './values.ts'

/** One field of a format string: a number, a string or a padding byte. */
type Field = {
  readonly option: string
  /** Size in bytes; 0 for a variable-length string. */
  readonly size: number
  readonly isBigEndian: boolean
  /** The field starts at a multiple of this many bytes. */
  readonly alignment: number
}

/** The `struct` library, which packs and unpacks values in the memory layout of C. */
export const STRUCT: Readonly<Record<string, Native>> = {
  pack: (run, args) => {
    let text = ''
    let argIndex = 1
    for (const field of parseFormat(run, textArg(run, args, 0))) {
      text = run.append(text, '\0'.repeat(paddingAt(text.length, field)))
      if (field.option === 'x') {
        text = run.append(text, '\0')
      } else {
        text = run.append(text, packField(run, args, argIndex, field))
        argIndex++
      }
    }
    return text
  },
  unpack: (run, args) => {
    const fields = parseFormat(run, textArg(run, args, 0))
    const text = textArg(run, args, 1)
    const values: Value[] = []
    let at = integerArg(run, args, 2, 1) - 1
    if (at < 0) throw badArgument(run, 2, 'offset must be 1 or greater')
    for (const field of fields) {
      at += paddingAt(at, field)
      const size = readFieldSize(run, text, at, field, values)
      if (at + size > text.length) throw badArgument(run, 1, 'data string too short')
      run.chargeString(size)
      if (field.option !== 'x') values.push(unpackField(text.slice(at, at + size), field))
      const terminatorSize = field.option === 's' ? 1 : 0
      at += size + terminatorSize
    }
    return new MultiValue([...values, at + 1])
  },
  size: (run, args) => {
    let size = 0
    for (const field of parseFormat(run, textArg(run, args, 0))) {
      if (field.size === 0) {
        throw badArgument(run, 0, `option '${field.option}' has no fixed size`)
      }
      size += paddingAt(size, field) + field.size
    }
    return size
  },
}

function parseFormat(run: Run, format: string): readonly Field[] {
  run.spend(format.length * STEPS_PER_FORMAT_CHAR)
  const fields: Field[] = []
  let isBigEndian = false
  let alignmentMax = 1
  for (const [, option = '', digits = ''] of format.matchAll(/([\s\S])(\d*)/g)) {
    const hasExplicitSize = digits !== '' && 'iIc'.includes(option)
    const size = hasExplicitSize ? Number(digits) : SIZES.get(option)
    if (option === '!') {
      alignmentMax = Number(digits || 8)
    } else if (option === '<' || option === '>') {
      isBigEndian = option === '>'
    } else if (size !== undefined) {
      if (size > 8 && option !== 'c') throw run.fault(`integral size ${size} is larger than 8`)
      const alignment = 'xcs'.includes(option) ? 1 : Math.min(size, alignmentMax)
      fields.push({ option, size, isBigEndian, alignment })
    } else if (option !== ' ') {
      throw badArgument(run, 0, `invalid format option '${option}'`)
    }
  }
  return fields
}

const STEPS_PER_FORMAT_CHAR = 16

/**
 * Default size in bytes of each format option: `x` is padding, `c` a string of fixed length, `s` a
 * zero-terminated string, `f` and `d` are floats, and the others are integers.
 */
const SIZES: ReadonlyMap<string, number> = new Map(
  Object.entries({
    x: 1,
    c: 1,
    s: 0,
    T: 8,
    f: 4,
    d: 8,
    b: 1,
    h: 2,
    i: 4,
    l: 8,
    B: 1,
    H: 2,
    I: 4,
    L: 8,
  }),
)

function paddingAt(at: number, { alignment }: Field): number {
  return alignment > 1 ? (alignment - (at % alignment)) % alignment : 0
}

function packField(run: Run, args: readonly Value[], argIndex: number, field: Field): string {
  const { option, size } = field
  if (option === 's') return `${textArg(run, args, argIndex)}\0`
  if (option === 'c') {
    const text = textArg(run, args, argIndex)
    if (text.length < size) throw badArgument(run, argIndex, 'string too short')
    return size === 0 ? text : text.slice(0, size)
  }
  const number = numberArg(run, args, argIndex)
  // Write the number big-endian at the end of eight bytes, and keep the last `size` bytes.
  const view = new DataView(new ArrayBuffer(8))
  if (option === 'f') view.setFloat32(4, number)
  else if (option === 'd') view.setFloat64(0, number)
  else view.setBigInt64(0, BigInt(integerOf(number)))
  const bytes = new Uint8Array(view.buffer, 8 - size)
  return textOfBytes(field.isBigEndian ? bytes : bytes.reverse())
}

/** Returns a field's size in the data. For `c0`, pops the size from the values read so far. */
function readFieldSize(
  run: Run,
  text: string,
  at: number,
  { option, size }: Field,
  values: Value[],
): number {
  if (option === 's') {
    const end = text.indexOf('\0', at)
    if (end < 0) throw run.fault('unfinished string in data')
    return end - at
  }
  if (option !== 'c' || size > 0) return size
  const previous = values.pop()
  if (typeof previous === 'number' && previous >= 0) return previous
  throw run.fault("format 'c0' needs a previous size")
}

function unpackField(text: string, { option, size, isBigEndian }: Field): Value {
  if (option === 's' || option === 'c') return text
  const bytes = new Uint8Array(8)
  const fieldBytes = bytesOfText(text)
  bytes.set(isBigEndian ? fieldBytes : fieldBytes.reverse(), 8 - size)
  const view = new DataView(bytes.buffer)
  if (option === 'f') return view.getFloat32(4)
  if (option === 'd') return view.getFloat64(0)
  const bits = view.getBigUint64(0)
  const isSigned = 'bhil'.includes(option)
  return Number(isSigned ? BigInt.asIntN(8 * size, bits) : bits)
}
