/** Compares the public and protected declarations of two sets of classes. */

import { BREAK_KINDS, type BreakKind } from '../../../api-types/break-kinds.ts'
import type {
  ApiChanges,
  BreakingChange,
  ClassMember,
  ClassOutline,
  Declaration,
} from '../../../api-types/compare.ts'
import {
  allowsMethodReference,
  CONSTRUCTOR,
  declarationOf,
  dotted,
  has,
  isApiClass,
  isApiMember,
  isExposed,
  isLessVisible,
  isMethod,
  NOT_FOR_METHOD_REFERENCES,
  showMember,
  visibilityOf,
} from './declarations.ts'
import { type Classes, Hierarchy, isSuperclass } from './hierarchy.ts'
import { findJavaRise } from './java-level.ts'
import { jdkSupertypesOf } from './jdk-types.ts'
import { FirstItems, type Pause, runSteps, type Steps } from './steps.ts'

/** Length of each list in a comparison, which keeps a response to a few megabytes. */
export const LISTED_MAX = 5_000

/** A class in one version of the library. */
type Side = Version & { readonly type: ClassOutline }
type Version = { readonly classes: Classes; readonly hierarchy: Hierarchy }

/** The supertypes that each version gets from its dependencies. */
export type Inherited = { readonly before: Classes; readonly after: Classes }

type Change = BreakingChange | (Declaration & { readonly kind: 'added' })
type Difference = Omit<BreakingChange, keyof Declaration>

const NOW_INTERNAL: Difference = { kind: 'less-visible', detail: 'internal' }

export async function compareApis(
  before: Classes,
  after: Classes,
  pause: Pause,
  isIgnored: (change: BreakingChange) => boolean = () => false,
  inherited: Inherited = { before: new Map(), after: new Map() },
): Promise<ApiChanges> {
  const old = { classes: before, hierarchy: new Hierarchy(before, inherited.before) }
  const now = { classes: after, hierarchy: new Hierarchy(after, inherited.after) }
  const breaking = new FirstItems<BreakingChange>(LISTED_MAX)
  const uncertain = new FirstItems<BreakingChange>(LISTED_MAX)
  const added = new FirstItems<Declaration>(LISTED_MAX)
  await runSteps(findChanges(old, now), pause, ({ kind, ...declaration }) => {
    if (kind === 'added') return added.add(declaration)
    const change: BreakingChange = { kind, ...declaration }
    if (isIgnored(change)) return
    const list = change.unlessInheritedFrom === undefined ? breaking : uncertain
    list.add(change)
  })
  const rankOf = ({ kind }: BreakingChange) => BREAK_KINDS.indexOf(kind)
  return {
    breaking: breaking.items.sort((a, b) => rankOf(a) - rankOf(b)),
    totalBreaking: breaking.total,
    uncertain: uncertain.items,
    totalUncertain: uncertain.total,
    added: added.items,
    totalAdded: added.total,
    java: findJavaRise(before, after),
  }
}

function* findChanges(before: Version, after: Version): Steps<Change> {
  for (const name of [...new Set([...before.classes.keys(), ...after.classes.keys()])].sort()) {
    yield
    yield* compareClass(name, before, after)
  }
}

export function* compareClass(name: string, before: Version, after: Version): Steps<Change> {
  before.hierarchy.releaseMembers()
  after.hierarchy.releaseMembers()
  const oldType = before.classes.get(name)
  const newType = after.classes.get(name)
  const declaration = declarationOf(name)
  if (oldType === undefined || !isApiClass(oldType)) {
    if (isApiClass(newType)) yield { ...declaration, kind: 'added' }
    return
  }
  if (newType === undefined) {
    yield { ...declaration, kind: 'removed' }
    return
  }
  if (isLessVisible(newType.declaredFlags, oldType.declaredFlags)) {
    yield { ...declaration, kind: 'less-visible', detail: visibilityOf(newType.declaredFlags) }
  } else if (newType.isInternal) {
    yield { ...declaration, ...NOW_INTERNAL }
  }
  if (!isExposed(newType.declaredFlags)) return
  const old = { ...before, type: oldType }
  const now = { ...after, type: newType }
  const kind = compareClassFlags(oldType, newType)
  if (kind !== undefined) yield { ...declaration, kind }
  for (const difference of compareSupertypes(old, now)) yield { ...declaration, ...difference }
  yield* compareMembers(old, now)
}

function compareClassFlags(old: ClassOutline, now: ClassOutline): BreakKind | undefined {
  if (has(old, 'interface') !== has(now, 'interface')) {
    return has(now, 'interface') ? 'now-interface' : 'now-class'
  }
  if (has(now, 'final') && isExtensible(old)) return 'now-final'
  if (now.isSealed && isExtensible(old)) return 'now-sealed'
  const wasInstantiable = !has(old, 'abstract') && hasExposedConstructor(old)
  return wasInstantiable && has(now, 'abstract') ? 'now-abstract' : undefined
}

function hasExposedConstructor({ members }: ClassOutline): boolean {
  return members.some((member) => member.name === CONSTRUCTOR && isApiMember(member))
}

function isExtensible(type: ClassOutline): boolean {
  if (has(type, 'final') || type.isSealed) return false
  if (type.interfaces.includes('java/lang/annotation/Annotation')) return false
  return has(type, 'interface') || hasExposedConstructor(type)
}

function compareSupertypes(old: Side, now: Side): Difference[] {
  const before = old.hierarchy.ancestryOf(old.type)
  const after = now.hierarchy.ancestryOf(now.type)
  const lost = [...before.names].filter((name) => !after.names.has(name))
  const opaque = after.unknown.filter((name) => jdkSupertypesOf(name) === undefined)
  return lost.flatMap((name) => {
    const supertype = old.hierarchy.get(name)
    if (supertype !== undefined && !isApiClass(supertype)) return []
    const isForeign = !old.classes.has(name)
    // An interface cannot supply a class.
    const supplier = isForeign
      ? opaque.find((it) => isSuperclass(after, it) || !isSuperclass(before, name))
      : undefined
    const unlessInheritedFrom = supplier && dotted(supplier)
    return { kind: 'supertype-removed', detail: dotted(name), unlessInheritedFrom }
  })
}

/**
 * Returns the members that a class offers, except those of a public supertype that it has in both
 * versions. A change to such a member is reported once, for the supertype.
 */
function* offeredMembers(
  { type, hierarchy }: Side,
  other: Side,
): Generator<undefined, ClassMember[]> {
  const { known } = hierarchy.ancestryOf(type)
  const otherNames = other.hierarchy.ancestryOf(other.type).names
  const shared = known.filter(
    (it) =>
      it !== type &&
      otherNames.has(it.name) &&
      isApiClass(it) &&
      isApiClass(other.hierarchy.get(it.name)),
  )
  const members: ClassMember[] = []
  for (const owner of known) {
    yield
    if (shared.some((it) => hierarchy.inherits(it, owner))) continue
    for (const member of hierarchy.membersOf(owner).values()) {
      yield
      if (isApiMember(member) && hierarchy.resolve(type, member)?.member === member) {
        members.push(member)
      }
    }
  }
  return members
}

function* compareMembers(old: Side, now: Side): Steps<Change> {
  const { name } = old.type
  const canOverride = isExtensible(old.type)
  const oldMembers = new Set(yield* offeredMembers(old, now))
  const added = new Set<ClassMember>()
  for (const member of yield* offeredMembers(now, old)) {
    yield
    const previous = old.hierarchy.resolve(old.type, member)?.member
    // A new override may restrict a member that was inherited.
    if (previous !== undefined && isApiMember(previous)) oldMembers.add(previous)
    else if (!has(member, 'synthetic') && !previous?.isInternal) added.add(member)
  }

  const missing: ClassMember[] = []
  for (const member of oldMembers) {
    const current = now.hierarchy.resolve(now.type, member)?.member
    if (current === undefined) missing.push(member)
    const difference =
      current &&
      (compareMemberFlags(member, current, canOverride) ?? compareOwners(old, now, member))
    const doubt = difference?.kind === 'now-abstract' ? doubtOf(now, member, current) : {}
    yield difference && { ...declarationOf(name, member), ...difference, ...doubt }
  }

  const replacements = pairReplacements(missing, added)
  for (const member of missing) {
    const replacement = replacements.get(member)
    const kind = replacement ? 'descriptor-changed' : 'removed'
    const detail = replacement && showReplacement(name, member, replacement)
    yield { ...declarationOf(name, member), kind, detail, ...doubtOf(now, member) }
  }
  for (const member of added) {
    const declaration = declarationOf(name, member)
    yield canOverride && has(member, 'abstract')
      ? { ...declaration, kind: 'must-be-implemented', ...doubtOf(old, member) }
      : { ...declaration, kind: 'added' }
  }
}

/** Names an unknown supertype that may supply the member, unless the class declares `found`. */
function doubtOf({ type, hierarchy }: Side, member: ClassMember, found?: ClassMember) {
  if (found !== undefined && hierarchy.resolve(type, found)?.owner === type) return {}
  const supplier = hierarchy.possibleSupplier(type, member, has(member, 'static'))
  return { unlessInheritedFrom: supplier && dotted(supplier) }
}

/** Detects a public method that has moved to a supertype that is not public. */
function compareOwners(old: Side, now: Side, member: ClassMember): Difference | undefined {
  if (!isMethod(member) || !has(member, 'public')) return undefined
  const isReferable = ({ type, hierarchy }: Side) =>
    allowsMethodReference(type, hierarchy.resolve(type, member)?.owner ?? type)
  if (isReferable(now) || !isReferable(old)) return undefined
  return { kind: 'less-visible', detail: NOT_FOR_METHOD_REFERENCES }
}

function compareMemberFlags(
  old: ClassMember,
  now: ClassMember,
  canOverride: boolean,
): Difference | undefined {
  if (isLessVisible(now.flags, old.flags)) {
    return { kind: 'less-visible', detail: visibilityOf(now.flags) }
  }
  if (now.isInternal) return NOW_INTERNAL
  if (has(old, 'static') !== has(now, 'static')) {
    return { kind: has(now, 'static') ? 'now-static' : 'no-longer-static' }
  }
  const isOverridable = canOverride && !has(old, 'static')
  if (isMethod(old) && !isOverridable) return undefined
  if (has(now, 'final') && !has(old, 'final')) return { kind: 'now-final' }
  if (has(now, 'abstract') && !has(old, 'abstract')) return { kind: 'now-abstract' }
  return undefined
}

/**
 * Pairs missing members with their replacements, which it takes out of `added`. A replacement has
 * the same name, and either has the same parameters or is the only candidate.
 */
function pairReplacements(missing: readonly ClassMember[], added: Set<ClassMember>) {
  const byParameters = (it: ClassMember) =>
    it.name + it.descriptor.slice(0, it.descriptor.indexOf(')') + 1)
  const byName = (it: ClassMember) => `${it.name} ${isMethod(it)}`
  const pairs = new Map<ClassMember, ClassMember>()
  for (const keyOf of [byParameters, byName]) {
    const candidates = Map.groupBy(added, keyOf)
    const unpaired = missing.filter((it) => !pairs.has(it) && !has(it, 'synthetic'))
    for (const [key, [member, otherMember]] of Map.groupBy(unpaired, keyOf)) {
      const [candidate, otherCandidate] = candidates.get(key) ?? []
      if (!member || !candidate || otherMember || otherCandidate) continue
      pairs.set(member, candidate)
      added.delete(candidate)
    }
  }
  return pairs
}

/** Includes the packages if only they differ, as after a move from `javax` to `jakarta`. */
function showReplacement(owner: string, old: ClassMember, now: ClassMember): string {
  const short = showMember(owner, now)
  return short === showMember(owner, old) ? showMember(owner, now, dotted) : short
}
