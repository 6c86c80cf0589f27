/**
 * Finds the latest versions and running applications that have a parent or BOM, at any depth. No
 * index has an upstream's parents, so this reads the POM of each.
 */
import { abbreviateList } from '../../../api-types/advisories-text.ts'
import type { AdminCall } from '../../../slice/index.ts'
import { type Analysis, mayRead } from '../../advisories/contents/analysis.ts'
import { isSameArtifact } from '../../advisories/contents/names.ts'
import { formatGa, parseGav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { LibraryFiles } from '../resolution/library-files.ts'
import { resolutionsByOrganisation } from '../resolution/resolutions.ts'
import type { Side } from '../side.ts'
import type { CheckerOptions, Target } from './dependent-checker.ts'
import { type FindUses, indexScopeOf, unknownUse } from './find-dependents.ts'
import { PUBLISH_DEPENDENCIES } from './path-planner.ts'

type Context = CheckerOptions & Pick<AdminCall, 'progress'>

export async function findPomUses(context: Context, wanted: Target): Promise<FindUses> {
  const { pause, progress } = context
  const files = context.files.everywhere()
  const storedOnly = resolutionsByOrganisation(() => new LibraryFiles(files, pause, () => true))
  const findChanged = await changedLibraryFinder(context, wanted)
  let done = 0
  return async ({ gav, analysis }) => {
    progress({ message: 'reading POMs', done: done++ })
    const resolutions = storedOnly('')
    const bytes = await resolutions.files.pom(gav)
    const pom = bytes instanceof Uint8Array ? await resolutions.project(gav, bytes) : undefined
    const missing = pom?.faults.flatMap(({ missing }) => missing ?? []) ?? []
    const sources = [...Array.from(pom?.sources ?? [], parseGav), ...missing]
    const found = sources.filter((it) => isSameArtifact(it, wanted))
    if (found.length > 0) {
      return found.map(({ version }) => ({ kind: 'declared', version, chain: [] }))
    }
    // A missing parent or BOM may lead to it. The check then fetches that POM, or names it.
    if (missing.length > 0) return [{ kind: 'declared', version: undefined, chain: [] }]
    // Gradle publishes a fat jar with a POM that lists nothing, whichever BOMs the build used.
    const isBare = !pom?.dependencies.some(({ scope }) => scope !== 'test')
    const changed = isBare ? findChanged(await analysis()) : []
    if (changed.length === 0) return []
    const problem =
      `It contains ${abbreviateList(changed)}, which the upgrade changes, ` +
      `but no POM says whether it uses ${wanted.artifactId}. ${PUBLISH_DEPENDENCIES}.`
    return [unknownUse(problem)]
  }
}

/** Returns a function that names the libraries in a jar that would get another managed version. */
async function changedLibraryFinder({ files, targets, isFromUsed }: Context, bom: Target) {
  const { principal } = indexScopeOf(files)
  const before = isFromUsed ? new Map() : await managedBy(bom.from)
  const after = await managedBy(bom.to)
  // A jar that is known only by its file name has no groupId.
  const byArtifactId = Map.groupBy(after.keys(), (name) => parseGav(name).artifactId)
  const isChanged = (name: string, contained: string) => {
    const [old, now] = [before.get(name), after.get(name)]
    if (old === now || targets.some((it) => formatGa(it) === name)) return false
    return contained === old || (now !== undefined && compareVersions(contained, now) < 0)
  }
  return (analysis: Analysis | undefined): string[] => {
    const { components = [], unidentified = [] } = analysis ?? {}
    const libraries = components.filter(({ evidence }) => evidence !== 'itself')
    const changed = [...libraries, ...unidentified].flatMap((it) => {
      const { artifactId = '', version } = it
      if (version === undefined || !mayRead(principal, it)) return []
      const names = 'groupId' in it ? [formatGa(it)] : (byArtifactId.get(artifactId) ?? [])
      return names.some((name) => isChanged(name, version)) ? `${artifactId} ${version}` : []
    })
    return [...new Set(changed)].sort()
  }
}

async function managedBy(side: Side): Promise<ReadonlyMap<string, string>> {
  const { managed = [] } = (await side.pom()) ?? {}
  return new Map(managed.map((it) => [formatGa(it), it.version]))
}
