/**
 * Finds unidentified classes in a library's packages, which may be shaded copies of that library.
 */
import type { SuspectClasses } from '../../../api-types/contents.ts'
import { compareText } from '../../../base/text.ts'
import { sortVersions } from '../../model/version.ts'
import type { Ids, Scope } from '../../policy/access/scope.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ContentsService, RunningContents } from './contents-service.ts'
import { CLASSES, withVersion } from './contents-store.ts'
import type { Holding } from './holdings.ts'
import { organisationOf, parseSliceGav, shortPackage } from './names.ts'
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
  const running = slices.flatMap(({ blueprint, slice, artifact, contents: { unidentified } }) =>
    unidentified.flatMap(({ packages = [], chain }) => {
      const name = packages.find(isSuspect)
      const versions = [parseSliceGav(artifact).version]
      return name ? { holder: `${blueprint}.${slice}`, versions, package: name, chain } : []
    }),
  )
  const holdings: Holding[][] = []
  for (const artifactId of new Set(roots.map(organisationOf))) {
    holdings.push(
      orThrow(await contents.holdings(scope, { groupId: CLASSES, artifactId }, isSuspect)),
    )
  }
  const groups = orThrow(await contents.holders(holdings.flat()))
  const byArtifact = Map.groupBy(groups, (it) => `${it.groupId}:${it.artifactId} ${it.repository}`)
  const hosted = [...byArtifact.values()].flatMap((artifactGroups) => {
    const distinct = new Set(
      artifactGroups.flatMap((it) => it.versions.map(({ version }) => version)),
    )
    const versions = sortVersions(distinct).toReversed()
    const [highest = ''] = versions
    const group = artifactGroups.find((it) =>
      it.versions.some(({ version }) => version === highest),
    )
    const occurrence = group?.holding.occurrences[0]
    if (group === undefined || occurrence === undefined) return []
    return {
      holder: `${group.groupId}:${group.artifactId}`,
      repository: group.repository,
      versions: versions.slice(0, VERSIONS_MAX),
      package: group.holding.version,
      chain: withVersion(occurrence, highest).chain,
    }
  })
  return [...running, ...hosted.sort((a, b) => compareText(a.holder, b.holder))]
}
