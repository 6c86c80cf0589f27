/** Merges a POM with its active profiles and with its parent, before properties are replaced. */
import type { DeclaredPom } from './declared-pom.ts'
import { type Keyed, managementKey } from './dependency.ts'
import { activeProfiles, type SystemProperties } from './profile-activation.ts'

/** A later declaration replaces an earlier one, and takes its place in the order. */
export function withProfiles(pom: DeclaredPom, system: SystemProperties): DeclaredPom {
  const active = activeProfiles(pom.profiles, system)
  const managed = active.flatMap((profile) => profile.managed)
  return {
    ...pom,
    properties: new Map([pom, ...active].flatMap(({ properties }) => [...properties])),
    dependencies: [...byKey([pom, ...active].flatMap((each) => each.dependencies)).values()],
    managed: managed.length === 0 ? pom.managed : [...byKey([...pom.managed, ...managed]).values()],
    profiles: [],
  }
}

/** The child's declarations win, and come first. */
export function withParent(child: DeclaredPom, parent: DeclaredPom): DeclaredPom {
  const below = (url: string | undefined) =>
    url && `${url.replace(/\/$/, '')}/${child.coordinates.artifactId}`
  return {
    ...child,
    description: child.description ?? parent.description,
    url: child.url ?? below(parent.url),
    scmUrl: child.scmUrl ?? below(parent.scmUrl),
    licences: child.licences.length > 0 ? child.licences : parent.licences,
    properties: new Map([...parent.properties, ...child.properties]),
    dependencies: completed(child.dependencies, parent.dependencies),
    managed: parent.managed.length === 0 ? child.managed : completed(child.managed, parent.managed),
  }
}

/** `own`, and those of `others` that it lacks. Of two with one key in `own` the last one counts. */
export function completed<Each extends Keyed>(
  own: readonly Each[],
  others: readonly Each[],
): readonly Each[] {
  const merged = byKey(own)
  for (const other of others) {
    const key = managementKey(other)
    if (!merged.has(key)) merged.set(key, other)
  }
  return [...merged.values()]
}

function byKey<Each extends Keyed>(all: readonly Each[]) {
  return new Map(all.map((each) => [managementKey(each), each]))
}
