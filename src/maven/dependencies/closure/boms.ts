import { formatGa, type Gav } from '../../model/coordinates.ts'
import { conflictKey, type Dependency } from '../dependency.ts'
import type { EffectivePom } from '../effective-poms.ts'
import { isUnknown } from '../needs.ts'
import type { Versions } from './gradle-graph.ts'

/** Dependency management. Maven applies it by conflict key, and Gradle by name. */
export type Bom = {
  readonly managed: readonly Dependency[]
  readonly byKey: Versions
  readonly byName: Versions
}

export function bomOf(all: readonly Dependency[]): Bom {
  const managed = all.filter(({ version }) => !isUnknown(version))
  // The first rule for an artifact wins.
  const versionsBy = (keyOf: (rule: Dependency) => string) =>
    new Map(managed.toReversed().map((rule) => [keyOf(rule), rule.version]))
  return { managed, byKey: versionsBy(conflictKey), byName: versionsBy(formatGa) }
}

export function changesAny({ byName }: Bom, nodes: readonly Dependency[]): boolean {
  return nodes.some((node) => (byName.get(formatGa(node)) ?? node.version) !== node.version)
}

/** Reports whether the name is usual for a BOM. Some BOMs are also the parents of libraries. */
export function hasBomName({ artifactId }: Gav): boolean {
  return /(?:^|[-_.])(?:bom|dependencies|platform)(?:$|[-_.])/.test(artifactId)
}

/** More dependencies than a parent gives to all of its children. */
const PARENT_DEPENDENCIES_MAX = 30

/**
 * Reports whether a POM that supplies versions also depends on its whole stack, as Vert.x's does.
 * Projects import such a POM, and so get none of its dependencies.
 */
export function isImportedStack(pom: EffectivePom, unversioned: ReadonlySet<string>): boolean {
  const suppliesVersions = pom.managed.some((each) => unversioned.has(formatGa(each)))
  return suppliesVersions && pom.dependencies.length > PARENT_DEPENDENCIES_MAX
}
