/**
 * Reads visibilities from the annotation `kotlin.Metadata`, since `internal` is public to the JVM.
 * The field numbers are those of `metadata.proto` and `jvm_metadata.proto` in Kotlin's compiler.
 */
import type { Annotation } from '../classes/annotations.ts'
import { Cursor, MalformedClass } from '../classes/class-bytes.ts'
import { CONSTRUCTOR } from '../classes/declarations.ts'

export type KotlinMember = {
  readonly name: string
  readonly isField: boolean
  /** Absent if it follows from the Kotlin types. `parameterCount` then tells overloads apart. */
  readonly descriptor: string | undefined
  readonly parameterCount?: number
  readonly isHidden: boolean
  /** The id of the synthetic method that has the annotations of a property. */
  readonly annotatedBy?: string | undefined
}

export type KotlinClass = {
  /** Whether it holds the top-level declarations of source files. */
  readonly isFile: boolean
  readonly isHidden: boolean
  readonly members: readonly KotlinMember[]
  /** The classes that declare its other static members: a companion, or the parts of a facade. */
  readonly delegates: readonly string[]
}

const KIND = { class: 1, file: 2, facade: 4, part: 5 }
const CLASS = { flags: 1, companion: 4, constructors: 8, functions: 9, properties: 10 }
const FILE = { functions: 3, properties: 4 }
const INITIALIZER = { flags: 1, signature: 100 }
const FUNCTION = { name: 2, receiver: 5, parameters: 6, receiverId: 8, flags: 9, signature: 100 }
const PROPERTY = { name: 2, setterFlags: 8, flags: 11, signature: 100 }
const ACCESSORS = { field: 1, annotations: 2, getter: 3, setter: 4 }
const SIGNATURE = { name: 1, descriptor: 2 }
const VISIBILITY = { protected: 2, public: 3 }
const WIRE_TYPE = { varint: 0, bytes: 2 }

/** Returns undefined for a synthetic class or an unknown encoding. Throws `MalformedClass`. */
export function parseKotlinMetadata(name: string, metadata: Annotation): KotlinClass | undefined {
  const [kind = KIND.class] = metadata.get('k') ?? []
  const data = (metadata.get('d1') ?? []).map(String)
  if (kind === KIND.facade) return { isFile: true, isHidden: false, members: [], delegates: data }
  const isFile = kind === KIND.file || kind === KIND.part
  if (!(isFile || kind === KIND.class) || !data[0]?.startsWith('\0')) return undefined

  // After that marker, each character is a byte. A table that only types need comes first.
  const cursor = new Cursor(Uint8Array.from(data.join('').slice(1), (it) => it.charCodeAt(0)))
  cursor.skip(readVarint(cursor))
  const root = new Message(cursor, (metadata.get('d2') ?? []).map(String))
  const fields = isFile ? FILE : CLASS
  const members = [
    ...root.messages(fields.functions).map(readFunction),
    ...root.messages(fields.properties).flatMap(readProperty),
  ]
  if (isFile) return { isFile, isHidden: false, members, delegates: [] }
  const companion = root.text(CLASS.companion)
  return {
    isFile,
    isHidden: isHidden(root.number(CLASS.flags)),
    members: members.concat(root.messages(CLASS.constructors).map(readConstructor)),
    delegates: companion === undefined ? [] : [`${name}$${companion}`],
  }
}

/** Reports whether other modules cannot use a declaration. Without flags, it is public. */
function isHidden(flags: number | undefined): boolean {
  const visibility = flags === undefined ? VISIBILITY.public : (flags >> 1) & 7
  return visibility !== VISIBILITY.public && visibility !== VISIBILITY.protected
}

function readConstructor(message: Message): KotlinMember {
  const [signature] = message.messages(INITIALIZER.signature)
  return memberOf(signature, CONSTRUCTOR, message.number(INITIALIZER.flags))
}

function readFunction(message: Message): KotlinMember {
  const [signature] = message.messages(FUNCTION.signature)
  const member = memberOf(signature, message.text(FUNCTION.name), message.number(FUNCTION.flags))
  const receivers = message.count(FUNCTION.receiver) + message.count(FUNCTION.receiverId)
  return { ...member, parameterCount: receivers + message.count(FUNCTION.parameters) }
}

function readProperty(message: Message): KotlinMember[] {
  const [accessors] = message.messages(PROPERTY.signature)
  if (accessors === undefined) return []
  const [holder] = accessors.messages(ACCESSORS.annotations)
  const annotatedBy =
    holder && `${holder.text(SIGNATURE.name)}:${holder.text(SIGNATURE.descriptor)}`
  return Object.values(ACCESSORS).flatMap((field) => {
    const [signature] = accessors.messages(field)
    if (signature === undefined) return []
    const ownFlags = field === ACCESSORS.setter ? message.number(PROPERTY.setterFlags) : undefined
    const flags = ownFlags ?? message.number(PROPERTY.flags)
    const member = memberOf(signature, message.text(PROPERTY.name), flags)
    return { ...member, isField: field === ACCESSORS.field, annotatedBy }
  })
}

function memberOf(signature?: Message, kotlinName = '', flags?: number): KotlinMember {
  return {
    name: signature?.text(SIGNATURE.name) ?? kotlinName,
    isField: false,
    descriptor: signature?.text(SIGNATURE.descriptor),
    isHidden: isHidden(flags),
  }
}

/** A Protocol Buffers message, whose texts are indexes into `strings`. */
class Message {
  readonly #fields = new Map<number, (number | Uint8Array)[]>()
  readonly #strings: readonly string[]

  constructor(cursor: Cursor, strings: readonly string[]) {
    this.#strings = strings
    while (!cursor.isAtEnd) {
      const key = readVarint(cursor)
      const wireType = key & 7
      if (wireType !== WIRE_TYPE.varint && wireType !== WIRE_TYPE.bytes) throw new MalformedClass()
      const number = readVarint(cursor)
      const values = this.#fields.get(key >> 3) ?? []
      values.push(wireType === WIRE_TYPE.bytes ? cursor.take(number) : number)
      this.#fields.set(key >> 3, values)
    }
  }

  count(field: number): number {
    return this.#fields.get(field)?.length ?? 0
  }

  number(field: number): number | undefined {
    return this.#fields.get(field)?.find((value) => typeof value === 'number')
  }

  text(field: number): string | undefined {
    return this.#strings[this.number(field) ?? -1]
  }

  messages(field: number): Message[] {
    const encoded = (this.#fields.get(field) ?? []).filter((value) => typeof value !== 'number')
    return encoded.map((bytes) => new Message(new Cursor(bytes), this.#strings))
  }
}

/** Reads the lower 32 bits of a variable-length integer. */
function readVarint(cursor: Cursor): number {
  let value = 0
  for (let shift = 0; ; shift += 7) {
    const byte = cursor.uint8()
    if (shift < 32) value |= (byte & 0x7f) << shift
    if (byte < 0x80) return value
  }
}
