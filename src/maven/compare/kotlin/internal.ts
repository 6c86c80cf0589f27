/** Marks the declarations that Kotlin keeps within their module. In doubt, they remain API. */
import type { ClassMember, ClassOutline } from '../../../api-types/compare.ts'
import {
  CONSTRUCTOR,
  has,
  idOf,
  isApiMember,
  isMethod,
  parametersOf,
} from '../classes/declarations.ts'
import type { Classes } from '../classes/hierarchy.ts'
import type { Steps } from '../classes/steps.ts'
import type { KotlinClass, KotlinMember } from './metadata.ts'

/** `published` has the class name and member ids with `@PublishedApi`, which inline code calls. */
export type KotlinFacts = KotlinClass & { readonly published: ReadonlySet<string> }

type FactsByClass = ReadonlyMap<string, KotlinFacts>

const CONSTRUCTOR_MARKER = 'Lkotlin/jvm/internal/DefaultConstructorMarker;'

/** Limits on the work for one name. Real classes stay far below them. */
const NESTING_MAX = 16
const OVERLOADS_MAX = 200

/** Yields the classes that have internal declarations, with `isInternal` set on those. */
export function* markInternal(classes: Classes, facts: FactsByClass): Steps<ClassOutline> {
  for (const type of classes.values()) {
    yield
    const own = facts.get(type.name)
    if (own !== undefined) yield* markMembers(type, own, facts)
    else if (isInternalClass(type.name, facts)) yield { ...type, isInternal: true }
  }
}

/** Reports whether the class, or one that encloses it, is internal. */
function isInternalClass(name: string, facts: FactsByClass): boolean {
  return name.split('$', NESTING_MAX).some((_, index, names) => {
    const enclosing = names.slice(0, index + 1).join('$')
    const found = facts.get(enclosing)
    return found?.isHidden && !found.published.has(enclosing)
  })
}

function* markMembers(
  type: ClassOutline,
  own: KotlinFacts,
  facts: FactsByClass,
): Steps<ClassOutline> {
  const sources = [...new Set([type.name, ...own.delegates])].flatMap((name) => {
    const source = facts.get(name)
    return source ? [declaredIn(source, name !== type.name, isInternalClass(name, facts))] : []
  })
  const byName = Map.groupBy(sources.flat(), ({ name }) => name)
  const members: ClassMember[] = []
  for (const member of type.members) {
    yield
    const overloads = byName.get(member.name.replace(/\$default$/, '')) ?? []
    const origins = overloads.length > OVERLOADS_MAX ? [] : originsOf(member, overloads, type.name)
    const companion = `${type.name}$${member.name}`
    const isInternal =
      member.descriptor === `L${companion};`
        ? isInternalClass(companion, facts)
        : origins.length > 0 && origins.every(({ isHidden }) => isHidden)
    members.push(isInternal ? { ...member, isInternal } : member)
  }
  const isInternal = own.isFile ? !members.some(isApiMember) : isInternalClass(type.name, facts)
  yield { ...type, members, isInternal }
}

/** Returns a class's members after `@PublishedApi`. A hidden companion hides all of its own. */
function declaredIn(source: KotlinFacts, isDelegate: boolean, isInternal: boolean): KotlinMember[] {
  const { members, published } = source
  const publishedNames = new Set(Array.from(published, (id) => id.slice(0, id.indexOf(':'))))
  const isPublished = ({ name, descriptor, annotatedBy = '' }: KotlinMember) =>
    published.has(annotatedBy) ||
    (descriptor ? published.has(idOf({ name, descriptor })) : publishedNames.has(name))
  return members
    .filter(({ name }) => !isDelegate || name !== CONSTRUCTOR)
    .map((member) => {
      const isHidden = (isDelegate && isInternal) || (member.isHidden && !isPublished(member))
      return { ...member, isHidden }
    })
}

/** Narrows the declarations with a member's name to those from which it may have been compiled. */
function originsOf(member: ClassMember, named: readonly KotlinMember[], owner: string) {
  const overloads = named.filter(({ isField }) => isField !== isMethod(member))
  const lists = declaredParameters(member, owner)
  const exact = overloads.filter(({ descriptor }) =>
    lists.some((list) => descriptor?.startsWith(`(${list.join('')})`)),
  )
  if (exact.length > 0) return exact
  // `@JvmOverloads` also compiles a function to methods with fewer parameters.
  const fewest = Math.min(...lists.map(({ length }) => length))
  return overloads.filter(({ parameterCount, descriptor }) => {
    return descriptor !== undefined || (parameterCount ?? fewest) >= fewest
  })
}

/**
 * Returns the parameter lists that a method's declaration may have. For default arguments, the
 * compiler appends a bit mask and a marker, and passes the instance first.
 */
function declaredParameters(member: ClassMember, owner: string): string[][] {
  const all = parametersOf(member)
  if (!has(member, 'synthetic')) return [all]
  const withoutMask = all.slice(0, -2)
  if (all.at(-1) === CONSTRUCTOR_MARKER) {
    return all.at(-2) === 'I' ? [all, all.slice(0, -1), withoutMask] : [all, all.slice(0, -1)]
  }
  if (!member.name.endsWith('$default')) return [all]
  return all[0] === `L${owner};` ? [withoutMask, withoutMask.slice(1)] : [withoutMask]
}
