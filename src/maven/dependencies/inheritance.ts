/** Merges a POM with its active profiles and with its parent, before properties are replaced. */
import type { DeclaredDependency, DeclaredPom, Sections } from './declared-pom.ts'
import { type Keyed, managementKey } from './dependency.ts'
import { conditionInterpolator } from './interpolation.ts'
import { activeProfiles, type Project, type SystemProperties } from './profile-activation.ts'
import { sharedResults } from './shared-results.ts'

/** A POM merged with its parents, except for their managed dependencies. See `management.ts`. */
export type InheritedPom = DeclaredPom & {
  /** The `managed` of each parent, nearest first. */
  readonly managedByParents?: readonly (readonly DeclaredDependency[])[]
}

/** Estimated memory of a list's reference to an entry that is counted elsewhere. */
export const REFERENCE_BYTES = 32

/** Applies the active profiles. Inactive profiles remain in `profiles`. */
export function withProfiles(
  pom: DeclaredPom,
  system: SystemProperties,
  project?: Project,
): DeclaredPom {
  const interpolate = conditionInterpolator(pom, system)
  const active = activeProfiles(pom.profiles, { system, interpolate, project })
  const profiles = pom.profiles.filter((profile) => !active.includes(profile))
  return { ...withSections(pom, active), profiles }
}

/**
 * Merges profile sections into a POM. A later declaration replaces an earlier declaration in place.
 */
export function withSections(pom: InheritedPom, added: readonly Sections[]): InheritedPom {
  const all = [pom, ...added]
  return {
    ...pom,
    properties: new Map(all.flatMap(({ properties }) => [...properties])),
    dependencies: mergeByKey(
      all.flatMap((each) => each.dependencies),
      [],
    ),
    managed: withManagedOf(pom.managed, added),
    plugins: all.flatMap(({ plugins }) => plugins),
    modules: all.flatMap(({ modules }) => modules),
  }
}

/** Returns the same list for the same sections, so that what is derived from it can be shared. */
function withManagedOf(own: Sections['managed'], added: readonly Sections[]) {
  const lists = added.map(({ managed }) => managed).filter(({ length }) => length > 0)
  if (lists.length === 0) return own
  const merge = () => mergeByKey([own, ...lists].flat(), [])
  return sharedResults.of(['profiles', own, ...lists], merge, (it) => REFERENCE_BYTES * it.length)
}

/** Merges a parent into its child. The child's declarations take precedence and come first. */
export function withParent(child: DeclaredPom, parent: InheritedPom): InheritedPom {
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
    managedByParents: [parent.managed, ...(parent.managedByParents ?? [])],
    plugins: [...child.plugins, ...parent.plugins],
    profiles: [...child.profiles, ...parent.profiles],
  }
}

export function countEntries(pom: InheritedPom): number {
  let count = pom.properties.size + pom.licences.length
  for (const list of [pom.dependencies, pom.managed, ...(pom.managedByParents ?? [])]) {
    for (const { exclusions } of list) count += 1 + exclusions.length
  }
  return count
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
  return mergeBy(managementKey, own, others)
}

/** Merges like `mergeByKey`, by any key. */
export function mergeBy<Each>(
  keyOf: (each: Each) => string,
  own: readonly Each[],
  others: readonly Each[],
): readonly Each[] {
  const merged = new Map(own.map((each) => [keyOf(each), each]))
  for (const other of others) {
    const key = keyOf(other)
    if (!merged.has(key)) merged.set(key, other)
  }
  return [...merged.values()]
}
