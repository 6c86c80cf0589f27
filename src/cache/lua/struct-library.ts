import { bytesOfText, textOfBytes } from '../byte-text.ts'
import { badArgument, integerArg, integerOf, numberArg, textArg } from './arguments.ts'
import type { Run } from './run.ts'
import { type Native, Several, type Value } from './values.ts'

/** A part of a format: numbers, texts, or a byte of no meaning. */
type Field = {
  readonly letter: string
  /** In bytes; 0 for strings whose length is given otherwise. */
  readonly size: number
  readonly isBigEndian: boolean
  /** Begins at a multiple of it. */
  readonly multiple: number
}

/** `struct`: values as C keeps them in memory. */
export const STRUCT: Readonly<Record<string, Native>> = {
  pack: (run, args) => {
    let text = ''
    let place = 1
    for (const field of fieldsOf(run, textArg(run, args, 0))) {
      text = run.append(text, '\0'.repeat(gapAt(text.length, field)))
      text = run.append(text, field.letter === 'x' ? '\0' : packed(run, args, place++, field))
    }
    return text
  },
  unpack: (run, args) => {
    const fields = fieldsOf(run, textArg(run, args, 0))
    const text = textArg(run, args, 1)
    const values: Value[] = []
    let at = integerArg(run, args, 2, 1) - 1
    if (at < 0) throw badArgument(run, 2, 'offset must be 1 or greater')
    for (const field of fields) {
      at += gapAt(at, field)
      const size = sizeIn(run, text, at, field, values)
      if (at + size > text.length) throw badArgument(run, 1, 'data string too short')
      run.size(size)
      if (field.letter !== 'x') values.push(unpacked(text.slice(at, at + size), field))
      at += size + (field.letter === 's' ? 1 : 0)
    }
    return new Several([...values, at + 1])
  },
  size: (run, args) => {
    let size = 0
    for (const field of fieldsOf(run, textArg(run, args, 0))) {
      if (field.size === 0) {
        throw badArgument(run, 0, `option '${field.letter}' has no fixed size`)
      }
      size += gapAt(size, field) + field.size
    }
    return size
  },
}

function fieldsOf(run: Run, format: string): readonly Field[] {
  run.spend(format.length * STEPS_PER_LETTER)
  const fields: Field[] = []
  let isBigEndian = false
  let multipleMax = 1
  for (const [, letter = '', digits = ''] of format.matchAll(/([\s\S])(\d*)/g)) {
    const natural = SIZES.get(letter)
    const size = digits === '' || !'iIc'.includes(letter) ? natural : Number(digits)
    if (letter === '!') multipleMax = Number(digits || 8)
    else if (letter === '<' || letter === '>') isBigEndian = letter === '>'
    else if (size !== undefined) {
      if (size > 8 && letter !== 'c') throw run.fault(`integral size ${size} is larger than 8`)
      const multiple = 'xcs'.includes(letter) ? 1 : Math.min(size, multipleMax)
      fields.push({ letter, size, isBigEndian, multiple })
    } else if (letter !== ' ') throw badArgument(run, 0, `invalid format option '${letter}'`)
  }
  return fields
}

const STEPS_PER_LETTER = 16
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

function gapAt(at: number, { multiple }: Field): number {
  return multiple > 1 ? (multiple - (at % multiple)) % multiple : 0
}

function packed(run: Run, args: readonly Value[], place: number, field: Field): string {
  const { letter, size } = field
  if (letter === 's') return `${textArg(run, args, place)}\0`
  if (letter === 'c') {
    const text = textArg(run, args, place)
    if (text.length < size) throw badArgument(run, place, 'string too short')
    return size === 0 ? text : text.slice(0, size)
  }
  const number = numberArg(run, args, place)
  const view = new DataView(new ArrayBuffer(8))
  if (letter === 'f') view.setFloat32(4, number)
  else if (letter === 'd') view.setFloat64(0, number)
  else view.setBigInt64(0, BigInt(integerOf(number)))
  const bytes = new Uint8Array(view.buffer, 8 - size)
  return textOfBytes(field.isBigEndian ? bytes : bytes.reverse())
}

function sizeIn(
  run: Run,
  text: string,
  at: number,
  { letter, size }: Field,
  values: Value[],
): number {
  if (letter === 's') {
    const end = text.indexOf('\0', at)
    if (end < 0) throw run.fault('unfinished string in data')
    return end - at
  }
  if (letter !== 'c' || size > 0) return size
  const before = values.pop()
  if (typeof before === 'number' && before >= 0) return before
  throw run.fault("format 'c0' needs a previous size")
}

function unpacked(text: string, { letter, size, isBigEndian }: Field): Value {
  if (letter === 's' || letter === 'c') return text
  const bytes = new Uint8Array(8)
  const given = bytesOfText(text)
  bytes.set(isBigEndian ? given : given.reverse(), 8 - size)
  const view = new DataView(bytes.buffer)
  if (letter === 'f') return view.getFloat32(4)
  if (letter === 'd') return view.getFloat64(0)
  const bits = view.getBigUint64(0)
  return Number('bhil'.includes(letter) ? BigInt.asIntN(8 * size, bits) : bits)
}
