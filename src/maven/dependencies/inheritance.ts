/** Merges a POM with its active profiles and with its parent, before properties are replaced. */
import type { DeclaredPom, Sections } from './declared-pom.ts'
import { type Keyed, managementKey } from './dependency.ts'
import { activeProfiles, type SystemProperties } from './profile-activation.ts'

/** Applies the active profiles. Inactive profiles remain in `profiles`. */
export function withProfiles(pom: DeclaredPom, system: SystemProperties): DeclaredPom {
  const active = activeProfiles(pom.profiles, system)
  const profiles = pom.profiles.filter((profile) => !active.includes(profile))
  return { ...withSections(pom, active), profiles }
}

/**
 * Merges profile sections into a POM. A later declaration replaces an earlier declaration in place.
 */
export function withSections(pom: DeclaredPom, added: readonly Sections[]): DeclaredPom {
  const all = [pom, ...added]
  const managed = added.flatMap((profile) => profile.managed)
  return {
    ...pom,
    properties: new Map(all.flatMap(({ properties }) => [...properties])),
    dependencies: [...byKey(all.flatMap((each) => each.dependencies)).values()],
    managed: managed.length === 0 ? pom.managed : [...byKey([...pom.managed, ...managed]).values()],
    plugins: all.flatMap(({ plugins }) => plugins),
    modules: all.flatMap(({ modules }) => modules),
  }
}

/** Merges a parent into its child. The child's declarations take precedence and come first. */
export function withParent(child: DeclaredPom, parent: DeclaredPom): DeclaredPom {
  const inheritUrl = (url: string | undefined, appendsArtifactId = true) => {
    if (!url || !appendsArtifactId) return url
    return `${url.replace(/\/$/, '')}/${child.coordinates.artifactId}`
  }
  return {
    ...child,
    inherited: inheritedFields(child, parent),
    description: child.description ?? parent.description,
    url: child.url ?? inheritUrl(parent.url, parent.appendsToUrl),
    scmUrl: child.scmUrl ?? inheritUrl(parent.scmUrl, parent.appendsToScmUrl),
    appendsToUrl: child.appendsToUrl ?? parent.appendsToUrl,
    appendsToScmUrl: child.appendsToScmUrl ?? parent.appendsToScmUrl,
    licences: child.licences.length > 0 ? child.licences : parent.licences,
    properties: new Map([...parent.properties, ...child.properties]),
    dependencies: mergeByKey(child.dependencies, parent.dependencies),
    managed:
      parent.managed.length === 0 ? child.managed : mergeByKey(child.managed, parent.managed),
    plugins: [...child.plugins, ...parent.plugins],
    profiles: [...child.profiles, ...parent.profiles],
  }
}

function inheritedFields(child: DeclaredPom, parent: DeclaredPom) {
  const texts = (['description', 'url', 'scmUrl'] as const).filter(
    (field) => child[field] === undefined && parent[field] !== undefined,
  )
  const inheritsLicences = child.licences.length === 0 && parent.licences.length > 0
  return inheritsLicences ? [...texts, 'licenses' as const] : texts
}

/**
 * Returns `own`, followed by the entries of `others` whose key is not in `own`. If `own` repeats a
 * key, its last entry wins.
 */
export function mergeByKey<Each extends Keyed>(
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
