/** Parses the declarations and references of a class file (JVM specification, chapter 4). */
import type { ClassMember, ClassOutline } from '../../../api-types/compare.ts'
import { Constants, Cursor, MalformedClass } from './class-bytes.ts'
import { type Reference, readReferences } from './references.ts'

export type ParsedClass = {
  readonly outline: ClassOutline
  readonly sourceFile: string | undefined
  /** Empty unless the code was read. */
  readonly references: readonly Reference[]
}

export type Depth = 'declarations' | 'code'

const MAGIC = 0xcafebabe | 0

/** The difference between a class file's major version and its Java version. */
const JAVA_VERSION_OFFSET = 44

/** Returns undefined if the bytes are not a class file. */
export function parseClass(bytes: Uint8Array, depth: Depth): ParsedClass | undefined {
  try {
    return parse(bytes, depth)
  } catch (cause) {
    if (cause instanceof MalformedClass) return undefined
    throw cause
  }
}

function parse(bytes: Uint8Array, depth: Depth): ParsedClass {
  const cursor = new Cursor(bytes)
  if (cursor.int32() !== MAGIC) throw new MalformedClass()
  const majorVersion = cursor.int32() & 0xffff
  const constants = new Constants(bytes)
  cursor.position = constants.end
  const flags = cursor.uint16()
  const name = constants.className(cursor.uint16())
  const superIndex = cursor.uint16()
  const interfaces = cursor.list(() => constants.className(cursor.uint16()))

  const bodies: Cursor[] = []
  const readMember = (): ClassMember => {
    const flags = cursor.uint16()
    const name = constants.text(cursor.uint16())
    const descriptor = constants.text(cursor.uint16())
    const code = readAttributes(cursor, constants).get('Code')
    if (code !== undefined) bodies.push(code)
    return { name, descriptor, flags }
  }
  const fields = cursor.list(readMember)
  const methods = cursor.list(readMember)
  const attributes = readAttributes(cursor, constants)
  const sourceFile = attributes.get('SourceFile')
  const innerClasses = attributes.get('InnerClasses')
  return {
    outline: {
      name,
      flags,
      declaredFlags: (innerClasses && readNestedFlags(innerClasses, constants, name)) ?? flags,
      isSealed: attributes.has('PermittedSubclasses'),
      java: majorVersion - JAVA_VERSION_OFFSET,
      superclass: superIndex === 0 ? undefined : constants.className(superIndex),
      interfaces,
      members: [...fields, ...methods],
    },
    sourceFile: sourceFile && constants.text(sourceFile.uint16()),
    references: depth === 'code' ? readReferences(constants, bodies) : [],
  }
}

function readAttributes(cursor: Cursor, constants: Constants): Map<string, Cursor> {
  const attributes = cursor.list(() => {
    const name = constants.text(cursor.uint16())
    return [name, new Cursor(cursor.take(cursor.int32()))] as const
  })
  return new Map(attributes)
}

/** Returns the flags of a nested class, 0 for a local or anonymous class, or else undefined. */
function readNestedFlags(table: Cursor, constants: Constants, name: string): number | undefined {
  const rows = table.list(() => ({
    classIndex: table.uint16(),
    outerIndex: table.uint16(),
    nameIndex: table.uint16(),
    flags: table.uint16(),
  }))
  const own = rows.find(({ classIndex }) => constants.className(classIndex) === name)
  return own?.outerIndex === 0 ? 0 : own?.flags
}
