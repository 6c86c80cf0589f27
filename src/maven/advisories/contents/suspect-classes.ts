/** Singles out the unknown classes that lie in the packages of a library. */
import type { SuspectClasses } from '../../../api-types/contents.ts'
import { compareText } from '../../../base/text.ts'
import { sortVersions } from '../../model/version.ts'
import type { Ids, Scope } from '../../policy/access/scope.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ContentsService, RunningContents } from './contents-service.ts'
import { CLASSES, withVersion } from './contents-store.ts'
import type { Holding } from './holdings.ts'
import { organisationOf, shortPackage } from './names.ts'
import { isWithin } from './packages.ts'

/** A row names at most so many versions. */
const VERSIONS_MAX = 1_000

/** Those that run first. Classes do not tell their version, so all count. Rejects with `ReadFailure`. */
export async function suspectClasses(
  contents: ContentsService,
  scope: Scope,
  libraries: readonly Ids[],
  slices: RunningContents['slices'],
): Promise<SuspectClasses[]> {
  const roots = orThrow(await contents.packagesOf(scope, libraries)).map((it) =>
    shortPackage(it, 1),
  )
  const isSuspect = (name: string) => roots.some((root) => isWithin(name, root))
  const running = slices.flatMap(({ blueprint, slice, artifact, contents: { unidentified } }) =>
    unidentified.flatMap(({ packages = [], chain }) => {
      const name = packages.find(isSuspect)
      const versions = artifact.split(':').slice(-1)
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
  const hosted = [...byArtifact.values()].flatMap((all) => {
    const versions = sortVersions(
      new Set(all.flatMap((it) => it.versions.map(({ version }) => version))),
    ).toReversed()
    const [highest = ''] = versions
    const group = all.find((it) => it.versions.some(({ version }) => version === highest))
    const way = group?.holding.ways[0]
    if (group === undefined || way === undefined) return []
    return {
      holder: `${group.groupId}:${group.artifactId}`,
      repository: group.repository,
      versions: versions.slice(0, VERSIONS_MAX),
      package: group.holding.version,
      chain: withVersion(way, highest).chain,
    }
  })
  return [...running, ...hosted.sort((a, b) => compareText(a.holder, b.holder))]
}
