/**
 * Answers "What does it need?". The needs of a version are the other versions that a build may
 * request because it uses this version. Cleanup keeps all of them. Other callers count those that
 * are `isTransitive`, or that one of the predicates here selects.
 */

import type { Gav } from '../model/coordinates.ts'
import { isSameOrganisation } from '../model/organisation.ts'
import { baseVersionOf } from '../model/version.ts'
import { parseVersionRange, type VersionRange } from '../model/version-range.ts'
import type { Dependency } from './dependency.ts'
import type { EffectivePom } from './effective-poms.ts'
import { sharedResults } from './shared-results.ts'

export type Role =
  'parent' | 'BOM' | 'dependency' | 'managed dependency' | 'plugin' | 'relocation' | 'variant'

/**
 * A reference to another version. `version` may be a range, empty, or an unresolved property. For a
 * timestamped SNAPSHOT build, it is the `-SNAPSHOT` version.
 */
export type Need = Gav & {
  readonly role: Role
  /**
   * True if builds that use the referring version also request this version, unless they exclude or
   * override it.
   */
  readonly isTransitive: boolean
  /** The timestamped version, if the POM refers to a specific SNAPSHOT build. */
  readonly build?: string | undefined
}

/** Estimated memory of a need, whose texts are counted elsewhere. */
export const NEED_BYTES = 100

/** Managed dependencies in one list of needs. Spring Boot's fill four. */
const SLICE_ENTRIES = 400

/**
 * Returns the needs of an effective POM's variants, including inherited declarations. Grandparents
 * and nested BOMs are omitted: they are needs of the parent or BOM that refers to them. The managed
 * dependencies, including imported ones, come in lists that the modules of a parent share.
 */
export function needsOf(variants: readonly EffectivePom[]) {
  const lists = new Set(variants.map(({ managed }) => managed))
  return {
    own: variants.flatMap((pom) => [...ownNeedsOf(pom)]),
    managed: [...new Set([...lists].flatMap(slicesOf).map(managedNeedsOf))],
  }
}

/**
 * Counts slices from the end. The entries of distant parents and of BOMs come last, and stay the
 * same when a module's version or properties change the entries before them.
 */
function slicesOf(managed: readonly Dependency[]): readonly (readonly Dependency[])[] {
  const slices = []
  for (let end = managed.length; end > 0; end -= SLICE_ENTRIES) {
    slices.unshift(managed.slice(Math.max(0, end - SLICE_ENTRIES), end))
  }
  return slices
}

function managedNeedsOf(slice: readonly Dependency[]): readonly Need[] {
  const derive = () =>
    slice
      .filter(({ version }) => version !== '')
      .map((each) => need(each, 'managed dependency', false))
  // Comparing the entries is cheaper than a key that names them all.
  const shared = sharedResults.of(
    [`needs ${slice.length}`, ...slice.slice(0, 1), ...slice.slice(-1)],
    () => ({ slice, needs: derive() }),
    () => NEED_BYTES * slice.length,
  )
  return shared.slice.every((each, at) => each === slice[at]) ? shared.needs : derive()
}

/** A version that a POM requires directly. `scope` is `parent`, `import` or a dependency's. */
type Requirement = Gav & {
  readonly role: Role
  readonly scope: string
  readonly isTransitive: boolean
}

/** Returns the parent, the dependencies and the imported BOMs. "Used by" shows these. */
export function requirementsOf({ parent, dependencies, imports }: EffectivePom): Requirement[] {
  const always = (gav: Gav, role: Role, scope: string) => ({
    ...gav,
    role,
    scope,
    isTransitive: true,
  })
  return [
    ...(parent === undefined ? [] : [always(parent, 'parent', 'parent')]),
    ...imports.map((bom) => always(bom, 'BOM', 'import')),
    ...dependencies.map(({ groupId, artifactId, version, scope, isOptional }): Requirement => {
      const isTransitive = !isOptional && ['compile', 'runtime'].includes(scope)
      return { groupId, artifactId, version, scope, role: 'dependency', isTransitive }
    }),
  ]
}

function* ownNeedsOf(pom: EffectivePom): Generator<Need> {
  for (const each of requirementsOf(pom)) {
    if (each.scope !== 'system') yield need(each, each.role, each.isTransitive)
  }
  if (pom.relocation !== undefined) yield need(pom.relocation, 'relocation', true)
  for (const each of pom.plugins) {
    if (each.version !== '') yield need(each, 'plugin', false)
  }
}

/** Reports whether building the version resolves the need as a library, in any scope. */
export function isResolved({ role }: Need): boolean {
  return role !== 'managed dependency' && role !== 'plugin'
}

/**
 * Reports whether a need matters to the consumers of a release in `groupId`. Plugins do not, and
 * neither do managed versions of other organisations: a BOM manages hundreds that nobody uses.
 */
export function affectsConsumers(need: Need, groupId: string): boolean {
  return isResolved(need) || (need.role !== 'plugin' && isSameOrganisation(need.groupId, groupId))
}

/**
 * Reports whether a version is empty or contains a property that the available POMs do not define.
 */
export function isUnknown(version: string): boolean {
  return version === '' || version.includes('${')
}

/**
 * Parses a Maven range or a dynamic Gradle version such as `1.+`. Returns undefined for an exact
 * version.
 */
export function rangeOf(version: string): VersionRange | undefined {
  if (/^(?:LATEST|RELEASE|latest\.\w+)$/.test(version)) return () => true
  if (version.endsWith('+')) return (other) => other.startsWith(version.slice(0, -1))
  // Gradle also excludes a bound with a bracket that faces outwards, as in `]1,2[`.
  return parseVersionRange(version.replace(/^]/, '(').replace(/\[$/, ')'))
}

export function need(
  { groupId, artifactId, version }: Gav,
  role: Role,
  isTransitive: boolean,
): Need {
  // No version list has builds, but Maven resolves a range that consists of one.
  const named = /^\[([^,]+)\]$/.exec(version)?.[1]?.trim() ?? version
  const base = baseVersionOf(named)
  const found = { groupId, artifactId, version, role, isTransitive }
  return base === named ? found : { ...found, version: base, build: named }
}

/** Returns the SNAPSHOT builds that a need names, as its version or in a range. */
export function buildsNamedBy({ version, build }: Need): readonly string[] {
  if (build !== undefined) return [build]
  if (!version.includes(',')) return []
  return version.split(/[[\](),\s]+/).filter((bound) => baseVersionOf(bound) !== bound)
}
