/** The other versions that a build may ask for because it uses one version. */

import type { Gav } from '../model/coordinates.ts'
import { baseVersionOf } from '../model/version.ts'
import { parseVersionRange, type VersionRange } from '../model/version-range.ts'
import type { EffectivePom } from './effective-poms.ts'

export type Role =
  | 'parent'
  | 'BOM'
  | 'dependency'
  | 'managed dependency'
  | 'plugin'
  | 'relocation'
  | 'variant'

/** `version` is as the POM has it: it may be a range, empty, or an unknown property. */
export type Need = Gav & {
  readonly role: Role
  /** Every build that uses the version asks for this too. */
  readonly isTransitive: boolean
  /** The timestamped version, if the POM names one build of a SNAPSHOT. */
  readonly build?: string | undefined
}

/** The direct needs. Those of a parent or a BOM are in its own POM. */
export function* needsOf(pom: EffectivePom): Generator<Need> {
  const { parent, imports, relocation, dependencies, managed, plugins } = pom
  if (parent !== undefined) yield need(parent, 'parent', true)
  for (const bom of imports) yield need(bom, 'BOM', true)
  if (relocation !== undefined) yield need(relocation, 'relocation', true)
  for (const each of dependencies) {
    const isTransitive = !each.isOptional && ['compile', 'runtime'].includes(each.scope)
    if (each.scope !== 'system') yield need(each, 'dependency', isTransitive)
  }
  for (const each of managed) {
    if (each.version !== '') yield need(each, 'managed dependency', false)
  }
  for (const each of plugins) if (each.version !== '') yield need(each, 'plugin', false)
}

/** Whether the POMs that are here do not tell which version is meant. */
export function isUnknown(version: string): boolean {
  return version === '' || version.includes('${')
}

/** A range of Maven, or `1.+` of Gradle. Undefined for a single version. */
export function rangeOf(version: string): VersionRange | undefined {
  if (/^(?:LATEST|RELEASE|latest\.\w+)$/.test(version)) return () => true
  if (version.endsWith('+')) return (other) => other.startsWith(version.slice(0, -1))
  return parseVersionRange(version)
}

export function need(
  { groupId, artifactId, version }: Gav,
  role: Role,
  isTransitive: boolean,
): Need {
  const base = baseVersionOf(version)
  const found = { groupId, artifactId, version: base, role, isTransitive }
  return base === version ? found : { ...found, build: version }
}
