/** Finds what the entries of a list will be used with, without adding to the site's files. */
import { formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { dependencyOn } from '../dependency.ts'
import { Descriptors } from '../descriptors.ts'
import { EffectivePoms } from '../effective-poms.ts'
import type { TransferList } from '../lists/wanted.ts'
import { isValidGav, type PomSource } from '../pom-source.ts'
import { type Bom, bomOf } from './boms.ts'
import type { ClosureFiles } from './closure-files.ts'
import type { SiteContents } from './companions.ts'
import { inheritedFrom, walkGraph } from './dependency-graph.ts'
import { SUREFIRE } from './first-uses.ts'

export type Surroundings = {
  readonly boms: readonly Bom[]
  /** The libraries and tools that are in use, the newest versions first. */
  readonly libraries: readonly Gav[]
}

/** A list for projects says what they have. For any other, the site's contents stand in. */
export async function surroundingsOf(
  list: TransferList,
  site: SiteContents,
  files: ClosureFiles,
  system: ReadonlyMap<string, string>,
): Promise<Surroundings> {
  const source: PomSource = { pom: (gav) => files.unrecordedPom(gav) }
  const poms = new EffectivePoms(source, system)
  const managers = [...list.under, ...site.boms]
  const boms: Bom[] = []
  for (const gav of new Map(managers.map((it) => [formatGav(it), it])).values()) {
    const pom = await poms.of(gav)
    if (pom !== undefined) boms.push(bomOf(pom.managed))
    else files.skip(formatGav(gav), 'missing', 'projects build under it, but it is not available')
  }
  const descriptors = new Descriptors(poms, source)
  const used = await walkGraph(list.uses.map(dependencyOn), {
    versionOf: async (declared, isRoot) => {
      const managed = isRoot ? [] : boms.map(({ byName }) => byName.get(formatGa(declared)))
      const version = managed.find(Boolean) ?? declared.version
      return isValidGav({ ...declared, version }) ? version : undefined
    },
    dependenciesOf: async (node) =>
      SUREFIRE.test(formatGa(node)) ? [] : inheritedFrom(node, await descriptors.of(node)),
  })
  const libraries = list.kind === 'projects' ? used : [...used, ...site.libraries]
  return { boms, libraries: libraries.toSorted((a, b) => compareVersions(b.version, a.version)) }
}
