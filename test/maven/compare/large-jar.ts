/** Jars at the size limit of a comparison, written without a compiler. */
import { crc32 } from 'node:zlib'
import {
  RETAINED_BYTES_MAX,
  retainedBytesOf,
} from '../../../src/maven/compare/classes/jar-classes.ts'
import { parseClass } from '../../../src/maven/compare/classes/parse-class.ts'

export type Shape = { readonly methods: number; readonly nameLength: number }

/** A generated SDK with about 400,000 members, and the two extremes that the limit allows. */
export const SHAPES = {
  sdk: { methods: 40, nameLength: 30 },
  'long names': { methods: 40, nameLength: 1_000 },
  'many classes': { methods: 1, nameLength: 110 },
} satisfies Record<string, Shape>

const PUBLIC_ABSTRACT = 0x401
const JAVA_8 = 52

/** Returns a jar with this share of the limit. Each release renames a method in each class. */
export function largeJar(shape: Shape, release: number, share = 1): Buffer {
  const classFile = (number: number): [string, Buffer] => {
    const id = `${number}`.padStart(6, '0')
    const name = `com/acme/sdk/service${id.slice(0, 3)}/Model${id}`
    const methods = Array.from({ length: shape.methods }, (_, at) => [
      `with${id}_${at === 0 ? `r${release}` : at}_`.padEnd(shape.nameLength, 'x'),
      `(Lcom/acme/sdk/Request${id}_${at};)Ljava/lang/String;`,
    ])
    return [`${name}.class`, abstractClass(name, methods)]
  }
  const classBytes = retainedBytesOf(parseClass(classFile(0)[1], 'api').outline)
  const length = Math.floor((share * RETAINED_BYTES_MAX) / classBytes)
  return zipOf(Array.from({ length }, (_, at) => classFile(at)))
}

/** Stores the files. `yazl` takes quadratic time. As in old JDKs, the count of entries may overflow. */
function zipOf(files: readonly [string, Buffer][]): Buffer {
  const words = (...all: number[]) => Buffer.from(Uint32Array.from(all).buffer)
  const halves = (...all: number[]) => Buffer.from(Uint16Array.from(all).buffer)
  const entries: Buffer[] = []
  const directory: Buffer[] = []
  let offset = 0
  for (const [path, content] of files) {
    const name = Buffer.from(path)
    const sizes = words(crc32(content), content.length, content.length)
    const header = [halves(10, 0, 0, 0, 0x21), sizes, halves(name.length, 0)]
    const entry = Buffer.concat([words(0x04034b50), ...header, name, content])
    const rest = [halves(0, 0, 0), words(0, offset), name]
    entries.push(entry)
    directory.push(Buffer.concat([words(0x02014b50), halves(10), ...header, ...rest]))
    offset += entry.length
  }
  const listed = Buffer.concat(directory)
  const counts = halves(0, 0, files.length, files.length)
  const end = [words(0x06054b50), counts, words(listed.length, offset), halves(0)]
  return Buffer.concat([...entries, listed, ...end])
}

/** Writes a class file (JVM specification, chapter 4) with methods of these names and descriptors. */
function abstractClass(name: string, methods: readonly string[][]): Buffer {
  const numbers = (...all: number[]) =>
    String.fromCharCode(...all.flatMap((it) => [it >> 8, it & 0xff]))
  const text = (value: string) => `\x01${numbers(value.length)}${value}`
  const classConstant = (index: number) => `\x07${numbers(index)}`
  const constants = [text(name), classConstant(1), text('java/lang/Object'), classConstant(3)]
  const firstIndex = constants.length + 1
  constants.push(...methods.flat().map(text))
  const parts = [
    numbers(0xcafe, 0xbabe, 0, JAVA_8, constants.length + 1),
    ...constants,
    numbers(PUBLIC_ABSTRACT, 2, 4, 0, 0, methods.length),
    ...methods.map((_, at) =>
      numbers(PUBLIC_ABSTRACT, firstIndex + 2 * at, firstIndex + 2 * at + 1, 0),
    ),
    numbers(0),
  ]
  return Buffer.from(parts.join(''), 'latin1')
}
