/** Resolves inherited members as the JVM does (JVM specification, section 5.4.3). */
import type { ClassMember, ClassOutline } from '../../../api-types/compare.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import { refusal } from '../../model/refusal.ts'
import { ReadFailure } from '../../store/read-failure.ts'
import { CONSTRUCTOR, has, idOf, isMethod, type MemberName, supertypesOf } from './declarations.ts'
import { JDK_TYPES, jdkSupertypesOf, OBJECT } from './jdk-types.ts'
import { classesInDescriptor } from './references.ts'

export type Classes = ReadonlyMap<string, ClassOutline>

export type Resolved = { readonly owner: ClassOutline; readonly member: ClassMember }

export type Ancestry = {
  /** The type itself and its known supertypes, in the order in which the JVM looks for a field. */
  readonly known: readonly ClassOutline[]
  /** The supertypes whose members are unknown. */
  readonly unknown: readonly string[]
  /** All supertypes, including those that the JDK's types have. */
  readonly names: ReadonlySet<string>
}

export function isSuperclass({ known, names }: Ancestry, name: string): boolean {
  if (known.some(({ superclass }) => superclass === name)) return true
  return [...names].some((it) => jdkSupertypesOf(it)?.superclass === name)
}

/** Further supertypes count as unknown. Scala's collections, which have the most, have about 50. */
const SUPERTYPES_MAX = 200

/** Classes are checked one after another, so a small cache has most of the hits. */
const CACHED_ANCESTRIES_MAX = 2_000

/** Members by their ids take twice the memory of a class, so only those in use are kept. */
const INDEXED_MEMBERS = { releasedAt: 5_000, max: 100_000 }

type Members = ReadonlyMap<string, ClassMember>

export class Hierarchy {
  readonly #classPath: readonly Classes[]
  readonly #ancestries = boundedMap<string, Ancestry>(CACHED_ANCESTRIES_MAX)
  #members = new Map<ClassOutline, Members>()
  #earlierMembers = new Map<ClassOutline, Members>()
  #memberCount = 0

  constructor(...classPath: Classes[]) {
    this.#classPath = [...classPath, JDK_TYPES]
  }

  get(name: string): ClassOutline | undefined {
    return this.#classPath.find((classes) => classes.has(name))?.get(name)
  }

  ancestryOf(start: ClassOutline): Ancestry {
    const cached = this.#ancestries.get(start.name)
    if (cached !== undefined) return cached
    const known: ClassOutline[] = []
    const unknown: string[] = []
    const names = new Set<string>()
    const visit = (name: string) => {
      if (names.has(name) || names.size > SUPERTYPES_MAX) return
      names.add(name)
      const type = names.size > SUPERTYPES_MAX ? undefined : this.get(name)
      if (type === undefined) {
        unknown.push(name)
        return
      }
      known.push(type)
      for (const parent of type.interfaces.slice(0, SUPERTYPES_MAX)) visit(parent)
      if (type.superclass !== undefined && type.superclass !== OBJECT) visit(type.superclass)
    }
    visit(start.name)
    visit(OBJECT)
    for (const name of names) {
      const inJdk = jdkSupertypesOf(name)
      for (const parent of inJdk ? supertypesOf(inJdk) : []) names.add(parent)
    }
    const ancestry = { known, unknown, names }
    this.#ancestries.set(start.name, ancestry)
    return ancestry
  }

  /** Finds a member in a type or its known supertypes. */
  resolve(type: ClassOutline, wanted: MemberName): Resolved | undefined {
    const own = this.#declared(type, idOf(wanted))
    if (own !== undefined || wanted.name === CONSTRUCTOR) return own
    const candidates = this.#inherited(type, wanted)
    return candidates.find(({ member }) => !has(member, 'abstract')) ?? candidates[0]
  }

  /** Lists the default methods among which the JVM refuses to choose (section 5.4.6), if any. */
  conflictingDefaults(type: ClassOutline, wanted: MemberName): Resolved[] {
    const defaults = this.#inherited(type, wanted).filter(({ member }) => !has(member, 'abstract'))
    return defaults.length > 1 ? defaults : []
  }

  /** Returns the member of the nearest class, or else the most specific methods of interfaces. */
  #inherited(type: ClassOutline, wanted: MemberName): Resolved[] {
    const id = idOf(wanted)
    const inherited = this.ancestryOf(type).known.flatMap((it) => this.#declared(it, id) ?? [])
    if (!isMethod(wanted)) return inherited.slice(0, 1)
    const inClass = inherited.find(({ owner }) => !has(owner, 'interface'))
    // An interface has only the public methods of `Object`.
    if (inClass && (!has(type, 'interface') || has(inClass.member, 'public'))) return [inClass]
    const inInterfaces = inherited.filter(
      ({ owner, member }) =>
        has(owner, 'interface') && has(member, 'public') && !has(member, 'static'),
    )
    const overridden = new Set<ClassOutline>()
    for (const { owner } of inInterfaces) {
      if (overridden.has(owner)) continue
      for (const parent of this.ancestryOf(owner).known.slice(1)) overridden.add(parent)
    }
    return inInterfaces.filter(({ owner }) => !overridden.has(owner))
  }

  /** Reports whether `type` is `ancestor` or one of its subtypes. */
  inherits(type: ClassOutline, ancestor: ClassOutline): boolean {
    return this.ancestryOf(type).names.has(ancestor.name)
  }

  /** Returns an unknown supertype from which the type could inherit the member. */
  possibleSupplier(type: ClassOutline, member: MemberName, isStatic: boolean): string | undefined {
    if (member.name === CONSTRUCTOR) return undefined
    const ancestry = this.ancestryOf(type)
    // An interface passes on only static fields and instance methods.
    const needsClass = isMethod(member) === isStatic
    const fitsJdk = classesInDescriptor(member.descriptor).every((it) => /^javax?\//.test(it))
    return ancestry.unknown.find((name) => {
      if (name.startsWith('java/') && !fitsJdk) return false
      return !needsClass || isSuperclass(ancestry, name)
    })
  }

  /** Returns a class's own members, which are the same objects until `releaseMembers`. */
  membersOf(owner: ClassOutline): Members {
    const current = this.#members.get(owner)
    if (current !== undefined) return current
    const members =
      this.#earlierMembers.get(owner) ?? new Map(owner.members.map((it) => [idOf(it), it]))
    this.#memberCount += members.size
    if (this.#memberCount > INDEXED_MEMBERS.max) {
      throw new ReadFailure(refusal('too-large', 'A class inherits too many members.'))
    }
    this.#members.set(owner, members)
    return members
  }

  /** Frees the members that were not used since the last time. Call it between classes. */
  releaseMembers(): void {
    if (this.#memberCount < INDEXED_MEMBERS.releasedAt) return
    this.#earlierMembers = this.#members
    this.#members = new Map()
    this.#memberCount = 0
  }

  #declared(owner: ClassOutline, id: string): Resolved | undefined {
    const member = this.membersOf(owner).get(id)
    return member && { owner, member }
  }
}
