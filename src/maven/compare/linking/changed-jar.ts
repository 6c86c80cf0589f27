/**
 * Links a jar that an upgrade brings. Libraries are full of references that never resolve, so each
 * is held against the jar's old version on the old class path.
 */
import { idOf, packageOf } from '../classes/declarations.ts'
import { isJdkClass } from '../classes/jdk-types.ts'
import { describeFault, type Fault, findFaults } from '../classes/linkage.ts'
import { runSteps } from '../classes/steps.ts'
import { fail } from '../visible-files.ts'
import { hashOf } from './class-index.ts'
import { type ClassLoader, withSubtypes } from './class-loader.ts'
import { type LinkResult, LinkResults, REFERENCES_MAX } from './link-results.ts'
import type { Effect } from './unchanged-jar.ts'

type Unresolved = Fault & { readonly caller: string }

/** `before` is undefined for a jar that is new on the class path. */
export async function linkChangedJar(
  before: ClassLoader | undefined,
  after: ClassLoader,
  { watched }: Effect,
): Promise<readonly LinkResult[]> {
  const faults = await findUnresolved(after)
  const suspects = new Set(faults.flatMap(({ caller, owner }) => [hashOf(caller), hashOf(owner)]))
  const oldFaults = before && faults.length > 0 ? await findUnresolved(before, suspects) : []
  const oldTargets = new Set(oldFaults.map(targetOf))
  const oldCallers = new Set(oldFaults.map(({ caller }) => caller))
  const results = new LinkResults()
  for (const fault of faults) {
    const { kind, caller, owner, member, isProbe, isGuarded } = fault
    const isMissing = kind === 'removed'
    const reference = { ...describeFault(caller, fault), isMissing: isMissing || undefined }
    const isOld = oldTargets.has(targetOf(fault)) || oldTargets.has(owner)
    const packageHash = hashOf(packageOf(owner))
    if (isMissing && member === undefined && !after.hasLibraryOf(owner)) {
      const hasLinked = before?.home.index.byName.has(hashOf(caller)) && !oldCallers.has(caller)
      const absence = isOld ? 'still-absent' : 'absent'
      if (hasLinked && !isProbe) results.add(isGuarded ? 'guarded' : absence, reference)
      else if (!isOld && !isProbe) results.add('optional', reference)
    } else if (!isOld) {
      results.add('broken', reference)
    } else if (
      isMissing &&
      !isProbe &&
      watched.has(packageHash) &&
      !after.home.index.packages.has(packageHash)
    ) {
      results.add('already-broken', reference)
    }
  }
  return results.items
}

function targetOf({ owner, member }: Fault): string {
  return member ? `${owner} ${idOf(member)}` : owner
}

/** Links the classes that use other jars. With `only`, those must also mention one of these. */
async function findUnresolved(loader: ClassLoader, only?: ReadonlySet<number>) {
  const { reader, home } = loader
  const { byName, byMention, packages } = home.index
  const foreign = [...byMention.hashes()].filter((it) => !byName.has(it) && !packages.has(it))
  const outward = await withSubtypes(foreign, [home], reader.pause)
  const isOutward = (name: string) => outward.has(hashOf(name)) && !isJdkClass(name)
  const mentioning = [...(only ?? outward)].flatMap((hash) => byMention.get(hash))
  const withoutVariants = mentioning.filter(({ java }) => java !== 0)
  const faults = new Map<string, Unresolved>()
  for await (const batch of reader.callers(home, withoutVariants)) {
    const callers = batch.map(({ outline, references }) => {
      return { outline, references: references.filter(({ owner }) => isOutward(owner)) }
    })
    const names = callers.flatMap((it) => [
      it.outline.name,
      ...it.references.map(({ owner }) => owner),
    ])
    const { hierarchy } = await loader.load(callers, names)
    for (const each of callers) {
      const caller = each.outline.name
      await runSteps(findFaults(each, hierarchy), reader.pause, (fault) => {
        // The jar was compiled as a whole, so only a member that it inherits can be wrong.
        if (fault.kind !== 'removed' && byName.has(hashOf(fault.owner))) return
        const key = [caller, targetOf(fault), fault.isProbe, fault.isGuarded].join(' ')
        faults.set(key, { ...fault, caller })
      })
    }
    if (faults.size > REFERENCES_MAX) fail('too-large', 'It has too many unresolved references.')
  }
  return [...faults.values()]
}
