/** Reads the annotations of a class or member (JVM specification, section 4.7.16). */
import { type Constants, type Cursor, MalformedClass, TAG } from './class-bytes.ts'

/** The integers and strings of each element. Values of other types are left out. */
export type Annotation = ReadonlyMap<string, readonly (number | string)[]>

/** Limit on nested values, which keeps a damaged class from overflowing the stack. */
const DEPTH_MAX = 32

/** Returns the annotations in an attribute, by the descriptors of their types. */
export function readAnnotations(attribute: Cursor, constants: Constants): Map<string, Annotation> {
  const readText = () => constants.text(attribute.uint16())

  function readAnnotation(depth: number): [string, Annotation] {
    const type = readText()
    return [type, new Map(attribute.list(() => [readText(), readValue(depth)] as const))]
  }

  function readValue(depth: number): (number | string)[] {
    if (depth > DEPTH_MAX) throw new MalformedClass()
    const tag = String.fromCharCode(attribute.uint8())
    if (tag === 's') return [readText()]
    if (tag === 'I') return [constants.open(attribute.uint16(), TAG.integer).int32()]
    if (tag === '[') return attribute.list(() => readValue(depth + 1)).flat()
    if (tag === '@') readAnnotation(depth + 1)
    else attribute.skip(tag === 'e' ? 4 : 2)
    return []
  }

  return new Map(attribute.list(() => readAnnotation(0)))
}
