/** Finds the POM that a developer must change to change a version. An effective POM has lost it. */
import type { Decision } from '../../api-types/dependency-tree.ts'
import { formatGav } from '../model/coordinates.ts'
import { parseDeclaredPom, type Sections } from './declared-pom.ts'
import { type Dependency, type Keyed, managementKey } from './dependency.ts'
import type { EffectivePom, EffectivePoms } from './effective-poms.ts'
import type { PomSource } from './pom-source.ts'

/** Returns the origin of a direct dependency's version, or of a managed version. */
export type OriginOf = (dependency: Dependency, isDirect: boolean) => Decision

type Section = 'dependencies' | 'managed'

/** One section of a POM: its effective versions, and the entries that it gives a version itself. */
type Versions = {
  readonly pom: string
  readonly effective: ReadonlyMap<string, string>
  readonly written: ReadonlySet<string>
}

export async function readVersionOrigins(
  project: EffectivePom,
  poms: EffectivePoms,
  source: PomSource,
): Promise<OriginOf> {
  const declared: Versions[] = []
  const managed: Versions[] = []
  const unvisited = new Set(project.sources)
  let pom: EffectivePom | undefined = project
  while (pom !== undefined && unvisited.delete(formatGav(pom))) {
    const bytes = await source.pom(pom)
    const parsed = bytes instanceof Uint8Array ? parseDeclaredPom(bytes) : undefined
    const written = parsed?.ok ? parsed.value : undefined
    declared.push(versionsIn(pom, 'dependencies', written))
    managed.push(versionsIn(pom, 'managed', written))
    pom = pom.parent && (await poms.of(pom.parent))
  }
  const boms: Versions[] = []
  for (const gav of project.imports.filter((it) => project.sources.has(formatGav(it)))) {
    const bom = await poms.of(gav)
    if (bom !== undefined) boms.push(versionsIn(bom, 'managed'))
  }
  return (dependency, isDirect) => {
    const key = managementKey(dependency)
    const version = (isDirect ? declared : managed)[0]?.effective.get(key)
    const agrees = ({ effective }: Versions) => effective.get(key) === version
    // A POM that disagrees with its parent has overridden the entry, or a property in it.
    const deciderIn = (lineage: readonly Versions[]) =>
      lineage.find((it, at) => {
        const parent = lineage[at + 1]
        return writes(it, dependency) || parent === undefined || !agrees(parent)
      })?.pom ?? formatGav(project)
    const isWrittenIn = (lineage: readonly Versions[]) =>
      lineage.some((it) => writes(it, dependency))
    if (isDirect && (isWrittenIn(declared) || !managed.some(agrees))) {
      return { rule: 'declared', pom: deciderIn(declared) }
    }
    const bom = isWrittenIn(managed) ? undefined : boms.find(agrees)
    return { rule: 'managed', pom: bom?.pom ?? deciderIn(managed) }
  }
}

function versionsIn(pom: EffectivePom, section: Section, written?: Sections): Versions {
  const keys = written?.[section]
    .filter(({ version }) => version !== '')
    .map((it) => (it.groupId.includes('${') ? keyWithoutGroup(it) : managementKey(it)))
  return {
    pom: formatGav(pom),
    effective: new Map(pom[section].map((it) => [managementKey(it), it.version])),
    written: new Set(keys),
  }
}

function writes({ written }: Versions, dependency: Keyed): boolean {
  return written.has(managementKey(dependency)) || written.has(keyWithoutGroup(dependency))
}

function keyWithoutGroup(dependency: Keyed): string {
  return managementKey({ ...dependency, groupId: '' })
}
