/** Parses the declarations and references of a class file (JVM specification, chapter 4). */
import type { ClassMember, ClassOutline } from '../../../api-types/compare.ts'
import { UTF8_TAG } from '../../advisories/archive/constant-pool.ts'
import type { KotlinFacts } from '../kotlin/internal.ts'
import { parseKotlinMetadata } from '../kotlin/metadata.ts'
import { readAnnotations } from './annotations.ts'
import { Constants, Cursor, MalformedClass, unlessMalformed } from './class-bytes.ts'
import { idOf } from './declarations.ts'
import { type Reference, readReferences } from './references.ts'

export type ParsedClass = {
  readonly outline: ClassOutline
  readonly sourceFile: string | undefined
  /** Empty unless the code was read. */
  readonly references: readonly Reference[]
  /** Set for a Kotlin class that was read for its API. */
  readonly kotlin: KotlinFacts | undefined
}

export type Depth = 'declarations' | 'api' | 'code'

type Attributes = ReadonlyMap<string, Cursor>

const MAGIC = 0xcafebabe | 0

/** The difference between a class file's major version and its Java version. */
const JAVA_VERSION_OFFSET = 44

/** Returns undefined if the bytes are not a class file. */
export function parseClass(bytes: Uint8Array, depth: Depth): ParsedClass | undefined {
  return unlessMalformed(() => parse(bytes, depth))
}

/** Reads a class file up to its members, at which it leaves `cursor`. Throws `MalformedClass`. */
export function readHeader(bytes: Uint8Array) {
  const cursor = new Cursor(bytes)
  if (cursor.int32() !== MAGIC) throw new MalformedClass()
  const majorVersion = cursor.int32() & 0xffff
  const constants = new Constants(bytes)
  cursor.position = constants.end
  const flags = cursor.uint16()
  const name = constants.className(cursor.uint16())
  const superIndex = cursor.uint16()
  const interfaces = cursor.list(() => constants.className(cursor.uint16()))
  const superclass = superIndex === 0 ? undefined : constants.className(superIndex)
  const java = majorVersion - JAVA_VERSION_OFFSET
  return { cursor, constants, name, flags, java, superclass, interfaces }
}

/**
 * Reports whether a class file names a class below a package, anywhere in its constants. Code has
 * such names with slashes, and strings have them with dots.
 */
export function namesClassBelow(bytes: Uint8Array, root: string): boolean {
  if (!Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(root)) return false
  const isName = (text: string) =>
    text.includes(`L${root}`) || (text.startsWith(root) && /[./][A-Z][\w$]*$/.test(text))
  const found = unlessMalformed(() => {
    const constants = new Constants(bytes)
    return constants.indexesOf(UTF8_TAG).some((index) => isName(constants.text(index)))
  })
  return found === true
}

function parse(bytes: Uint8Array, depth: Depth): ParsedClass {
  const { cursor, constants, name, flags, java, superclass, interfaces } = readHeader(bytes)
  const attributesById = new Map<string, Attributes>()
  const bodies: Cursor[] = []
  const readMember = (): ClassMember => {
    const flags = cursor.uint16()
    const name = constants.text(cursor.uint16())
    const descriptor = constants.text(cursor.uint16())
    const attributes = readAttributes(cursor, constants)
    if (depth === 'api') attributesById.set(idOf({ name, descriptor }), attributes)
    const code = attributes.get('Code')
    if (code !== undefined) bodies.push(code)
    return { name, descriptor, flags }
  }
  const fields = cursor.list(readMember)
  const methods = cursor.list(readMember)
  const attributes = readAttributes(cursor, constants)
  if (depth === 'api') attributesById.set(name, attributes)
  const sourceFile = attributes.get('SourceFile')
  const innerClasses = attributes.get('InnerClasses')
  return {
    outline: {
      name,
      flags,
      declaredFlags: (innerClasses && readNestedFlags(innerClasses, constants, name)) ?? flags,
      isSealed: attributes.has('PermittedSubclasses'),
      java,
      superclass,
      interfaces,
      members: [...fields, ...methods],
    },
    sourceFile: sourceFile && constants.text(sourceFile.uint16()),
    references: depth === 'code' ? readReferences(constants, bodies) : [],
    // The JVM ignores damaged metadata too.
    kotlin: unlessMalformed(() => readKotlin(name, attributesById, constants)),
  }
}

/** `attributesById` has the attributes of the class by its name, and of each member by its id. */
function readKotlin(
  name: string,
  attributesById: ReadonlyMap<string, Attributes>,
  constants: Constants,
): KotlinFacts | undefined {
  const find = (id: string, attributeName: string, type: string) => {
    const attribute = attributesById.get(id)?.get(attributeName)
    return attribute && readAnnotations(attribute, constants).get(type)
  }
  const metadata = find(name, 'RuntimeVisibleAnnotations', 'Lkotlin/Metadata;')
  const parsed = metadata && parseKotlinMetadata(name, metadata)
  if (parsed === undefined) return undefined
  const published = [...attributesById.keys()].filter((id) =>
    find(id, 'RuntimeInvisibleAnnotations', 'Lkotlin/PublishedApi;'),
  )
  return { ...parsed, published: new Set(published) }
}

function readAttributes(cursor: Cursor, constants: Constants): Attributes {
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
