/** Compares the dependencies and the managed versions of two POMs. */
import type { DependencyChange, Requirement } from '../../api-types/compare.ts'
import type { Dependency } from '../dependencies/dependency.ts'
import type { Sides } from './choose-sides.ts'
import { isRequired } from './resolution/resolutions.ts'
import type { Side } from './side.ts'
import { fail } from './visible-files.ts'

export async function comparePoms({ from, to, siblings }: Sides) {
  const notes: string[] = []
  const read = async (side: Side) => {
    const pom = (await side.pom()) ?? fail('not-found', `${side.label} has no POM.`)
    const [fault] = pom.faults
    if (fault) notes.push(`Some dependencies of ${side.label}: ${fault.detail}.`)
    return { ...pom, dependencies: pom.dependencies.filter(({ scope }) => scope !== 'test') }
  }
  const old = await read(from)
  const now = await read(to)
  const dependencies = changesOf(old.dependencies, now.dependencies)
  // The managed versions of a jar do not reach its users.
  const isBom = old.packaging === 'pom' && now.packaging === 'pom'
  const managed = isBom ? changesOf(old.managed, now.managed) : undefined
  // An incomplete POM may only seem to differ.
  const changesClassPaths =
    notes.length === 0 &&
    dependencies.some(
      ({ name, before, after }) =>
        !siblings.has(name) && [before, after].some((it) => it && isRequired(it)),
    )
  return { value: { dependencies, managed, changesClassPaths }, notes }
}

function changesOf(old: readonly Dependency[], now: readonly Dependency[]): DependencyChange[] {
  const oldByName = new Map(old.map(entryOf))
  const newByName = new Map(now.map(entryOf))
  return [...new Set([...oldByName.keys(), ...newByName.keys()])].sort().flatMap((name) => {
    const before = oldByName.get(name)
    const after = newByName.get(name)
    const from = before && showRequirement(before)
    const to = after && showRequirement(after)
    return from === to ? [] : { name, before, after, from, to }
  })
}

function entryOf(dependency: Dependency): [string, Requirement] {
  const { groupId, artifactId, classifier, version, scope, isOptional = false } = dependency
  const name = [groupId, artifactId, classifier].filter(Boolean).join(':')
  return [name, { version: version || undefined, scope: scope || undefined, isOptional }]
}

function showRequirement({ version = 'unknown', scope, isOptional }: Requirement): string {
  return [version, scope !== 'compile' && scope, isOptional && 'optional']
    .filter(Boolean)
    .join(', ')
}
