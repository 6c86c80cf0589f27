/** What the linker needs to know about the step from one version of a library to another. */
import type { ApiChanges, BrokenReference, ClassOutline } from '../../../api-types/compare.ts'
import { idOf, supertypesOf } from '../classes/declarations.ts'
import { type Classes, Hierarchy } from '../classes/hierarchy.ts'
import { type Pause, runSteps, type Steps } from '../classes/steps.ts'
import { hashOf } from './class-index.ts'

export type ComparedClasses = {
  readonly before: Classes
  readonly after: Classes
  readonly api: ApiChanges
}

export type Upgrade = ComparedClasses & {
  /** The hashes of all old classes. */
  readonly hashes: readonly number[]
  /** The hashes of the old classes that differ, or whose supertypes do. No others can break. */
  readonly changed: readonly number[]
  /** Why a class's users may break although their references link, by the class's hash. */
  readonly doubts: ReadonlyMap<number, string>
  /** Adds the member's new signature or visibility, which the linker does not look for. */
  withDetail(reference: BrokenReference): BrokenReference
}

export async function upgradeOf(compared: ComparedClasses, pause: Pause): Promise<Upgrade> {
  const { before, after, api } = compared
  const changed: number[] = []
  await runSteps(findChanged(before, after), pause, (name) => changed.push(hashOf(name)))
  const byMember = new Map(api.breaking.map((it) => [`${it.className} ${it.memberId}`, it]))
  return {
    ...compared,
    hashes: Array.from(before.keys(), hashOf),
    changed,
    doubts: doubtsOf(api, changed),
    withDetail(reference) {
      const { className, memberId } = reference
      const change = memberId && byMember.get(`${className} ${memberId}`)
      return change ? { ...reference, kind: change.kind, detail: change.detail } : reference
    },
  }
}

function* findChanged(before: Classes, after: Classes): Steps<string> {
  const different = new Set<string>()
  for (const type of before.values()) {
    yield
    const now = after.get(type.name)
    if (now === undefined || linkedForm(now) !== linkedForm(type)) different.add(type.name)
  }
  const hierarchy = new Hierarchy(before)
  for (const type of before.values()) {
    const isChanged = hierarchy.ancestryOf(type).known.some(({ name }) => different.has(name))
    yield isChanged ? type.name : undefined
  }
}

/** Writes what the JVM checks when it links another class against this one. */
function linkedForm(type: ClassOutline): string {
  const members = type.members.map((member) => `${idOf(member)} ${member.flags}`)
  return [type.flags, type.isSealed, supertypesOf(type), members.sort()].join('\n')
}

/** Finding an assignment to a lost supertype would take the JVM's verifier. */
function doubtsOf(api: ApiChanges, changed: readonly number[]): Map<number, string> {
  const changes = [...api.breaking, ...api.uncertain]
  if (changes.length < api.totalBreaking + api.totalUncertain) {
    return new Map(changed.map((hash) => [hash, 'The library has too many changes.']))
  }
  const lost = changes.filter(({ kind }) => kind === 'supertype-removed')
  return new Map(
    lost.map(({ className, detail }) => [
      hashOf(className.replaceAll('.', '/')),
      `It uses ${className}, and may break if it treats that as a ${detail}.`,
    ]),
  )
}
