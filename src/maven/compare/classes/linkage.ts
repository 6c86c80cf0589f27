/** Links a class as the JVM does (JVM specification, sections 5.3.5, 5.4.3 and 5.4.4). */
import type { BreakKind } from '../../../api-types/break-kinds.ts'
import type { BrokenReference, ClassMember, ClassOutline } from '../../../api-types/compare.ts'
import {
  allowsMethodReference,
  CONSTRUCTOR,
  declarationOf,
  dotted,
  has,
  isExposed,
  isMethod,
  type MemberName,
  NOT_FOR_METHOD_REFERENCES,
  packageOf,
} from './declarations.ts'
import type { Hierarchy, Resolved } from './hierarchy.ts'
import { isJdkClass } from './jdk-types.ts'
import type { ParsedClass } from './parse-class.ts'
import type { MemberReference, Reference } from './references.ts'
import type { Steps } from './steps.ts'

export type Fault = {
  readonly kind: BreakKind
  readonly owner: string
  readonly member?: MemberName
  readonly detail?: string
  /** An unknown supertype that may prevent the error. */
  readonly supplier?: string | undefined
  /** Whether the code may be legal in a way that only the verifier sees. */
  readonly needsVerifier?: boolean
  readonly isProbe?: true | undefined
  readonly isGuarded?: true | undefined
}

type Check = (linker: Linker) => Fault | undefined

export type Caller = Pick<ParsedClass, 'outline' | 'references'>

/** Yields the faults that an unchanged class has after an upgrade, and says which are new. */
export function* compareLinks(
  { outline, references }: Caller,
  before: Hierarchy,
  after: Hierarchy,
): Steps<Fault & { readonly isNew: boolean }> {
  const oldLinker = new Linker(before, outline)
  const newLinker = new Linker(after, outline)
  for (const check of checksOf(outline, references, after)) {
    yield
    const fault = check(newLinker)
    // A removed supertype is reported itself, rather than each member that came from it.
    if (fault === undefined || (fault.supplier && before.get(fault.supplier))) continue
    yield { ...fault, isNew: isNew(fault, check(oldLinker)) }
  }
}

/** Yields the certain faults of a class on one class path, including its absent supertypes. */
export function* findFaults({ outline, references }: Caller, hierarchy: Hierarchy): Steps<Fault> {
  for (const owner of hierarchy.ancestryOf(outline).unknown) {
    if (!isJdkClass(owner)) yield { kind: 'removed', owner }
  }
  const linker = new Linker(hierarchy, outline)
  // Which method a lambda implements is known only from an older version of its interface.
  const withoutLambdas = references.filter(({ isLambda }) => !isLambda)
  for (const check of checksOf(outline, withoutLambdas, hierarchy)) {
    const fault = check(linker)
    yield fault && isCertainFault(fault) ? fault : undefined
  }
}

/** Reports whether a fault is certain, even without a class path on which the same check passes. */
export function isCertainFault({ owner, supplier, needsVerifier }: Fault): boolean {
  return supplier === undefined && !needsVerifier && !isJdkClass(owner)
}

/** Ignores what the old version lacks too, which includes the classes of all other libraries. */
function isNew(fault: Fault, previous: Fault | undefined): boolean {
  if (previous === undefined) return true
  if (previous.kind !== 'removed') return previous.kind !== fault.kind
  return previous.supplier !== undefined && fault.supplier === undefined
}

/** Names the class that had the member, instead of the subclass through which it is used. */
export function atOrigin(fault: Fault, old: Hierarchy): Fault {
  const type = old.get(fault.owner)
  const origin = type && fault.member && old.resolve(type, fault.member)
  return origin ? { ...fault, owner: origin.owner.name } : fault
}

export function describeFault(caller: string, fault: Fault): BrokenReference {
  const { kind, owner, member, detail, supplier } = fault
  return {
    kind,
    ...(detail && { detail }),
    ...declarationOf(owner, member),
    unlessInheritedFrom: supplier && dotted(supplier),
    caller: dotted(caller),
  }
}

function* checksOf(
  caller: ClassOutline,
  references: readonly Reference[],
  hierarchy: Hierarchy,
): Generator<Check> {
  const { superclass, interfaces, members } = caller
  if (superclass !== undefined) yield (linker) => linker.checkSupertype(superclass, false)
  for (const name of interfaces) yield (linker) => linker.checkSupertype(name, true)
  for (const reference of references) {
    yield (linker) => {
      const fault = linker.checkReference(reference)
      return fault && { ...fault, isProbe: reference.isProbe, isGuarded: reference.isGuarded }
    }
  }
  for (const member of members) yield (linker) => linker.checkOverride(member)
  // A lambda implements the method that was abstract in the old version, and no other.
  const lambdaTypes = references.filter(({ isLambda }) => isLambda).map(({ owner }) => owner)
  for (const name of lambdaTypes) yield (linker) => linker.checkSupertype(name, true)
  const instantiated = has(caller, 'abstract') ? lambdaTypes : [caller.name, ...lambdaTypes]
  for (const type of instantiated.flatMap((name) => hierarchy.get(name) ?? [])) {
    for (const owner of hierarchy.ancestryOf(type).known) {
      for (const member of owner.members) {
        if (has(member, 'abstract')) yield (linker) => linker.checkImplemented(type.name, member)
        else if (has(owner, 'interface') && isVirtual(member)) {
          yield (linker) => linker.checkDefault(type.name, owner.name, member)
        }
      }
    }
  }
}

/** Applies the JVM's checks to one class, on one class path. */
class Linker {
  readonly #hierarchy: Hierarchy
  readonly #caller: ClassOutline

  constructor(hierarchy: Hierarchy, caller: ClassOutline) {
    this.#hierarchy = hierarchy
    this.#caller = caller
  }

  checkSupertype(owner: string, expectsInterface: boolean): Fault | undefined {
    const type = this.#hierarchy.get(owner)
    const fault = this.#checkClass(owner, expectsInterface)
    if (type === undefined || fault !== undefined) return fault
    if (has(type, 'final')) return { kind: 'now-final', owner }
    return type.isSealed ? { kind: 'now-sealed', owner } : undefined
  }

  checkReference({ owner, member }: Reference): Fault | undefined {
    const type = this.#hierarchy.get(owner)
    const expectsInterface = member && isMethod(member) ? member.isInterfaceMethod : undefined
    const fault = this.#checkClass(owner, expectsInterface)
    if (type === undefined || member === undefined || fault !== undefined) return fault
    if (member.usage === 'construct' && has(type, 'abstract'))
      return { kind: 'now-abstract', owner }
    const resolved = this.#hierarchy.resolve(type, member)
    if (resolved === undefined) {
      const supplier = this.#hierarchy.possibleSupplier(type, member, isStaticUse(member))
      return { kind: 'removed', owner, member, supplier }
    }
    const kind = this.#checkMember(type, member, resolved)
    if (kind === undefined) return member.isHandle ? this.#checkHandle(type, resolved) : undefined
    const needsVerifier = kind === 'less-visible' && has(resolved.member, 'protected')
    const mayBeImplemented = kind === 'now-abstract' && has(resolved.owner, 'interface')
    const supplier = mayBeImplemented
      ? this.#hierarchy.possibleSupplier(type, member, false)
      : undefined
    return { kind, owner: resolved.owner.name, member, supplier, needsVerifier }
  }

  /** Checks that a method of the caller does not override a final method. */
  checkOverride(member: ClassMember): Fault | undefined {
    const superclass = this.#hierarchy.get(this.#caller.superclass ?? '')
    if (superclass === undefined || !isVirtual(member)) return undefined
    const found = this.#hierarchy.resolve(superclass, member)
    if (!found || !isVirtual(found.member) || !has(found.member, 'final')) return undefined
    const isOverridden = isExposed(found.member.flags) || this.#sharesPackage(found.owner)
    return isOverridden ? { kind: 'now-final', owner: found.owner.name, member } : undefined
  }

  /** Checks that a type has code for a supertype's abstract method. */
  checkImplemented(name: string, member: ClassMember): Fault | undefined {
    const type = this.#hierarchy.get(name)
    if (type === undefined) return { kind: 'removed', owner: name }
    const found = this.#hierarchy.resolve(type, member)
    if (found === undefined || !has(found.member, 'abstract')) return undefined
    const supplier = has(found.owner, 'interface')
      ? this.#hierarchy.possibleSupplier(type, member, false)
      : undefined
    return { kind: 'must-be-implemented', owner: found.owner.name, member, supplier }
  }

  /** Checks that a type does not inherit a rival of an interface's default method. */
  checkDefault(name: string, owner: string, member: ClassMember): Fault | undefined {
    const type = this.#hierarchy.get(name)
    if (type === undefined) return { kind: 'removed', owner: name }
    const owners = this.#hierarchy.conflictingDefaults(type, member).map((it) => it.owner.name)
    const rival = owners.find((it) => it !== owner)
    if (rival === undefined || !owners.includes(owner)) return undefined
    const supplier = this.#hierarchy.possibleSupplier(type, member, false)
    const detail = `in conflict with the default method of ${dotted(rival)}`
    return { kind: 'must-be-implemented', owner, member, detail, supplier }
  }

  #checkClass(owner: string, expectsInterface: boolean | undefined): Fault | undefined {
    const type = this.#hierarchy.get(owner)
    if (type === undefined) return { kind: 'removed', owner }
    if (!has(type, 'public') && !this.#sharesPackage(type)) return { kind: 'less-visible', owner }
    if (expectsInterface === undefined || expectsInterface === has(type, 'interface'))
      return undefined
    return { kind: expectsInterface ? 'now-class' : 'now-interface', owner }
  }

  #checkHandle(type: ClassOutline, { owner, member }: Resolved): Fault | undefined {
    if (allowsMethodReference(type, owner) || this.#sharesPackage(owner)) return undefined
    return { kind: 'less-visible', owner: owner.name, member, detail: NOT_FOR_METHOD_REFERENCES }
  }

  #checkMember(type: ClassOutline, use: MemberReference, found: Resolved): BreakKind | undefined {
    const { member } = found
    if (has(member, 'static') !== isStaticUse(use)) {
      return has(member, 'static') ? 'now-static' : 'no-longer-static'
    }
    if (!this.#mayAccess(type, use, found)) return 'less-visible'
    const isWrite = use.usage === 'write' || use.usage === 'static-write'
    if (isWrite && has(member, 'final')) return 'now-final'
    return use.usage === 'inherited' && has(member, 'abstract') ? 'now-abstract' : undefined
  }

  #mayAccess(type: ClassOutline, { usage }: MemberReference, { owner, member }: Resolved): boolean {
    if (has(member, 'public')) return true
    if (has(member, 'private')) return false
    if (this.#sharesPackage(owner)) return true
    if (!has(member, 'protected') || !this.#hierarchy.inherits(this.#caller, owner)) return false
    // A subclass may use a protected instance member only on its own instances.
    const isOwnInstance = usage === 'inherited' || this.#hierarchy.inherits(type, this.#caller)
    return has(member, 'static') || isOwnInstance
  }

  #sharesPackage(type: ClassOutline): boolean {
    return packageOf(type.name) === packageOf(this.#caller.name)
  }
}

function isStaticUse({ usage }: MemberReference): boolean {
  return usage === 'static' || usage === 'static-write'
}

function isVirtual(member: ClassMember): boolean {
  if (!isMethod(member) || member.name === CONSTRUCTOR) return false
  return !has(member, 'static') && !has(member, 'private')
}
