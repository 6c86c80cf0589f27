/** Links a jar that stays on the class path against the classes before and after an upgrade. */
import type { BreakingChange, BrokenReference } from '../../../api-types/compare.ts'
import { compareClass } from '../classes/api-changes.ts'
import { dotted, packageOf, supertypesOf } from '../classes/declarations.ts'
import type { Hierarchy } from '../classes/hierarchy.ts'
import {
  atOrigin,
  type Caller,
  compareLinks,
  describeFault,
  type Fault,
  isCertainFault,
} from '../classes/linkage.ts'
import { classesInDescriptor } from '../classes/references.ts'
import { runSteps, type Steps } from '../classes/steps.ts'
import { hashOf, type IndexedClass } from './class-index.ts'
import type { ClassLoader } from './class-loader.ts'
import { type LinkResult, LinkResults } from './link-results.ts'

export type Effect = {
  /** The changed classes, their subtypes in any jar, and the `watched` packages. */
  readonly affected: ReadonlySet<number>
  /** The classes of the jars that leave the class path. */
  readonly replaced: ReadonlySet<number>
  /** The packages into which references that fail before and after are reported. */
  readonly watched: ReadonlySet<number>
}

export async function linkUnchangedJar(
  candidates: readonly IndexedClass[],
  before: ClassLoader,
  after: ClassLoader,
  { affected, replaced, watched }: Effect,
): Promise<readonly LinkResult[]> {
  const { reader, home } = after
  const isWatched = (name: string) => watched.has(hashOf(packageOf(name)))
  const isAffected = (name: string) => affected.has(hashOf(name)) || isWatched(name)
  const results = new LinkResults()
  for await (const batch of reader.callers(home, candidates)) {
    const callers = batch.map((caller) => ({ ...caller, names: namesIn(caller) }))
    const wanted = callers.flatMap(({ names }) => [...names].filter(isAffected))
    const old = await before.load(callers, wanted)
    const now = await after.load(callers, wanted)
    const broken: { caller: string; fault: Fault }[] = []
    for (const { outline, references, names } of callers) {
      const caller = outline.name
      const relevant = { outline, references: references.filter((it) => isAffected(it.owner)) }
      await runSteps(
        compareLinks(relevant, old.hierarchy, now.hierarchy),
        reader.pause,
        (fault) => {
          const hash = hashOf(fault.owner)
          if (fault.isNew) {
            broken.push({
              caller,
              fault: replaced.has(hash) ? fault : atOrigin(fault, old.hierarchy),
            })
          } else if (isWatched(fault.owner) && isUnresolved(fault)) {
            results.add('already-broken', { ...describeFault(caller, fault), isMissing: true })
          }
        },
      )
      const lost = findLostSupertypes(caller, names, old.hierarchy, now.hierarchy)
      await runSteps(lost, reader.pause, (it) => results.add('lost-supertype', it))
    }

    // The linker does not look for a member's new signature or visibility.
    for (const [owner, faults] of Map.groupBy(broken, ({ fault }) => fault.owner)) {
      const changes = new Map<string | undefined, Pick<BreakingChange, 'kind' | 'detail'>>()
      await runSteps(compareClass(owner, old, now), reader.pause, (change) => {
        if (change.kind === 'added' || !change.memberId || change.unlessInheritedFrom) return
        changes.set(change.memberId, { kind: change.kind, detail: change.detail })
      })
      for (const { caller, fault } of faults) {
        const reference = describeFault(caller, fault)
        results.add('broken', { ...reference, ...changes.get(reference.memberId) })
      }
    }
  }
  return results.items
}

function isUnresolved(fault: Fault): boolean {
  return fault.kind === 'removed' && !fault.isProbe && isCertainFault(fault)
}

/** Lists the classes that a class is, extends, uses, passes or returns. */
function namesIn({ outline, references }: Caller): ReadonlySet<string> {
  const members = [...outline.members, ...references.flatMap(({ member }) => member ?? [])]
  return new Set([
    outline.name,
    ...supertypesOf(outline),
    ...references.map(({ owner }) => owner),
    ...members.flatMap(({ descriptor }) => classesInDescriptor(descriptor)),
  ])
}

/**
 * Finding an assignment to a lost supertype would take the JVM's verifier. But only a class that
 * names both types can have one, unless it throws the object.
 */
function* findLostSupertypes(
  caller: string,
  names: ReadonlySet<string>,
  before: Hierarchy,
  after: Hierarchy,
): Steps<BrokenReference> {
  for (const name of names) {
    const old = before.get(name)
    const now = after.get(name)
    if (old === undefined || now === undefined) continue
    yield
    const kept = after.ancestryOf(now).names
    for (const lost of before.ancestryOf(old).names) {
      if (kept.has(lost) || !(names.has(lost) || lost === 'java/lang/Throwable')) continue
      const reference = describeFault(caller, { kind: 'supertype-removed', owner: name })
      yield { ...reference, detail: dotted(lost) }
    }
  }
}
