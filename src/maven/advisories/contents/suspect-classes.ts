/**
 * Finds unidentified classes in a library's packages, which may be shaded copies of that library.
 */

import type { SuspectClasses } from '../../../api-types/contents.ts'
import { compareText } from '../../../base/text.ts'
import type { Ids } from '../../model/artifact-ids.ts'
import { formatGa } from '../../model/coordinates.ts'
import { sortVersions } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ContentsService, RunningContents } from './contents-service.ts'
import { CLASSES, classesKeyOf, withVersion } from './contents-store.ts'
import type { LibraryUse, UsingVersionGroup } from './library-uses.ts'
import { parseSliceGav, shortPackage } from './names.ts'
import { isWithin } from './packages.ts'

/** Maximum number of versions listed in one result row. */
const VERSIONS_MAX = 1_000

/**
 * Lists the suspect classes, those in running slices first. Classes do not reveal their version, so
 * there is no version filter. Rejects with `ReadFailure`.
 */
export async function suspectClasses(
  contents: ContentsService,
  scope: Scope,
  libraries: readonly Ids[],
  slices: RunningContents['slices'],
): Promise<SuspectClasses[]> {
  const libraryPackages = orThrow(await contents.packagesOf(scope, libraries))
  const roots = libraryPackages.map((it) => shortPackage(it, 1))
  const isSuspect = (name: string) => roots.some((root) => isWithin(name, root))
  const running = runningSuspects(slices, isSuspect)

  // The index stores unidentified classes like a library: the groupId is `CLASSES`, the artifactId
  // is the start of the package, and the version is the package name.
  const uses: LibraryUse[][] = []
  for (const artifactId of new Set(roots.map(classesKeyOf))) {
    uses.push(
      orThrow(await contents.libraryUses(scope, { groupId: CLASSES, artifactId }, isSuspect)),
    )
  }
  const groups = orThrow(await contents.usingVersions(uses.flat()))
  const byArtifact = Map.groupBy(groups, (it) => `${formatGa(it)} ${it.repository}`)
  const hosted = [...byArtifact.values()].flatMap((it) => hostedSuspect(it) ?? [])
  return [...running, ...hosted.sort((a, b) => compareText(a.holder, b.holder))]
}

function runningSuspects(
  slices: RunningContents['slices'],
  isSuspect: (packageName: string) => boolean,
): SuspectClasses[] {
  return slices.flatMap(({ blueprint, slice, artifact, contents: { unidentified } }) =>
    unidentified.flatMap(({ packages = [], chain }) => {
      const name = packages.find(isSuspect)
      const versions = [parseSliceGav(artifact).version]
      return name ? { holder: `${blueprint}.${slice}`, versions, package: name, chain } : []
    }),
  )
}

/** Merges the groups of one artifact into a row, with a package of the highest version. */
function hostedSuspect(groups: readonly UsingVersionGroup[]): SuspectClasses | undefined {
  const distinct = new Set(groups.flatMap((it) => it.versions.map(({ version }) => version)))
  const versions = sortVersions(distinct).toReversed()
  const [highest = ''] = versions
  const group = groups.find((it) => it.versions.some(({ version }) => version === highest))
  const occurrence = group?.use.occurrences[0]
  if (group === undefined || occurrence === undefined) return undefined
  return {
    holder: formatGa(group),
    repository: group.repository,
    versions: versions.slice(0, VERSIONS_MAX),
    package: group.use.version,
    chain: withVersion(occurrence, highest).chain,
  }
}
