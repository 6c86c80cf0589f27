/** Interprets access flags and descriptors, and writes declarations as Java does. */
import type { ClassMember, ClassOutline, Declaration } from '../../../api-types/compare.ts'

export const FLAG = {
  public: 0x1,
  private: 0x2,
  protected: 0x4,
  static: 0x8,
  final: 0x10,
  interface: 0x200,
  abstract: 0x400,
  synthetic: 0x1000,
}

export type MemberName = { readonly name: string; readonly descriptor: string }

export const CONSTRUCTOR = '<init>'

export function has({ flags }: { readonly flags: number }, flag: keyof typeof FLAG): boolean {
  return (flags & FLAG[flag]) !== 0
}

const VISIBILITIES = ['private', 'package-private', 'protected', 'public'] as const

export function visibilityOf(flags: number): (typeof VISIBILITIES)[number] {
  if (flags & FLAG.public) return 'public'
  if (flags & FLAG.protected) return 'protected'
  return flags & FLAG.private ? 'private' : 'package-private'
}

export function isLessVisible(flags: number, than: number): boolean {
  return VISIBILITIES.indexOf(visibilityOf(flags)) < VISIBILITIES.indexOf(visibilityOf(than))
}

/** Reports whether other packages can use a declaration. */
export function isExposed(flags: number): boolean {
  return (flags & (FLAG.public | FLAG.protected)) !== 0
}

export function isApiClass(type: ClassOutline | undefined): boolean {
  if (type === undefined || type.isInternal) return false
  return isExposed(type.declaredFlags) && !has(type, 'synthetic')
}

/** Keeps synthetic members other than accessors, since callers link to Kotlin's `$default`. */
export function isApiMember(member: ClassMember): boolean {
  const isAccessor = has(member, 'synthetic') && member.name.startsWith('access$')
  return isExposed(member.flags) && !member.isInternal && !isAccessor && member.name !== '<clinit>'
}

export function supertypesOf(type: Pick<ClassOutline, 'superclass' | 'interfaces'>): string[] {
  return type.interfaces.concat(type.superclass ?? [])
}

export function isMethod({ descriptor }: MemberName): boolean {
  return descriptor.startsWith('(')
}

export function idOf({ name, descriptor }: MemberName): string {
  return `${name}:${descriptor}`
}

/** Returns the package with its final slash, so that it never equals a class's name. */
export function packageOf(className: string): string {
  return className.slice(0, className.lastIndexOf('/') + 1)
}

/** Deeper than any real package. A crafted name could have thousands of levels. */
const PACKAGE_LEVELS_MAX = 16

/** Lists the class's package and the packages above it, outermost first, as `packageOf` does. */
export function packagesAround(className: string): string[] {
  const levels = packageOf(className).split('/', PACKAGE_LEVELS_MAX).filter(Boolean)
  return levels.map((_, depth) => `${levels.slice(0, depth + 1).join('/')}/`)
}

export function slashed(className: string): string {
  return className.replaceAll('.', '/')
}

export function dotted(className: string): string {
  return className.replaceAll('/', '.')
}

export function declarationOf(owner: string, member?: MemberName): Declaration {
  const className = dotted(owner)
  if (member === undefined) return { className }
  return { className, member: showMember(owner, member), memberId: idOf(member) }
}

const PRIMITIVES: Readonly<Record<string, string>> = {
  B: 'byte',
  C: 'char',
  D: 'double',
  F: 'float',
  I: 'int',
  J: 'long',
  S: 'short',
  V: 'void',
  Z: 'boolean',
}

/** A type in a descriptor: its array dimensions, and then a class or a primitive. */
const TYPE = /(\[{0,255})(?:L([^;]*);?|([^()]))/g

/** The JVM's limit. Only a damaged descriptor has more parameters. */
const PARAMETERS_MAX = 255

/** Returns the descriptor of each parameter. */
export function parametersOf({ descriptor }: MemberName): string[] {
  return Array.from(descriptor.matchAll(TYPE), ([type]) => type).slice(0, -1)
}

/** Writes a member such as `Money plus(long)`, by default without packages. */
export function showMember(owner: string, member: MemberName, showClass = withoutPackage): string {
  const types: string[] = []
  for (const [, dimensions = '', className, letter = ''] of member.descriptor.matchAll(TYPE)) {
    const element = className === undefined ? (PRIMITIVES[letter] ?? letter) : showClass(className)
    types.push(element + '[]'.repeat(dimensions.length))
    if (types.length > PARAMETERS_MAX) break
  }
  const result = types.pop() ?? ''
  const head = member.name === CONSTRUCTOR ? withoutPackage(owner) : `${result} ${member.name}`
  return isMethod(member) ? `${head}(${types.join(', ')})` : head
}

function withoutPackage(className: string): string {
  return className.slice(className.lastIndexOf('/') + 1)
}

/**
 * Reports whether other packages can use a method reference to a method that `type` has from
 * `owner`. Unlike a call, it needs access to the declaring class. For this check, the JVM attributes
 * an interface's method to the class that inherits it.
 */
export function allowsMethodReference(type: ClassOutline, owner: ClassOutline): boolean {
  return has(owner, 'public') || (has(owner, 'interface') && !has(type, 'interface'))
}

/** The detail of a method that has lost only that use. */
export const NOT_FOR_METHOD_REFERENCES = 'inaccessible to method references'
