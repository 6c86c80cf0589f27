import type { ClassMember, ClassOutline } from '../../../api-types/compare.ts'

type PackedMember = [name: string, descriptor: string, flags: number, isInternal?: boolean]

const NO_INTERFACES: string[] = []

/**
 * An outline that holds its members as text outside the heap, where the objects of two large jars
 * would not fit. Each read of `members` creates new objects.
 */
export class PackedOutline {
  /** An own property, so that copies and JSON have it. All outlines share its getter. */
  static readonly #MEMBERS = {
    enumerable: true,
    get(this: PackedOutline): ClassMember[] {
      const text = Buffer.from(this.#memory, this.#offset, this.#sizeBytes).toString()
      return (JSON.parse(text) as PackedMember[]).map(([name, descriptor, flags, isInternal]) =>
        isInternal ? { name, descriptor, flags, isInternal } : { name, descriptor, flags },
      )
    },
  }

  /** Small texts share the memory of Node's pool. A `Buffer` for each would take 100 bytes more. */
  readonly #memory: ArrayBufferLike
  readonly #offset: number
  readonly #sizeBytes: number

  private constructor(members: readonly ClassMember[]) {
    const packed = members.map(({ name, descriptor, flags, isInternal }) =>
      isInternal ? [name, descriptor, flags, true] : [name, descriptor, flags],
    )
    const bytes = Buffer.from(JSON.stringify(packed))
    this.#memory = bytes.buffer
    this.#offset = bytes.byteOffset
    this.#sizeBytes = bytes.length
  }

  static of({ members, ...header }: ClassOutline): PackedOutline & ClassOutline {
    const outline = Object.assign(new PackedOutline(members), header)
    if (header.interfaces.length === 0) outline.interfaces = NO_INTERFACES
    return Object.defineProperty(outline, 'members', PackedOutline.#MEMBERS) as PackedOutline &
      ClassOutline
  }

  get packedBytes(): number {
    return this.#sizeBytes
  }
}
