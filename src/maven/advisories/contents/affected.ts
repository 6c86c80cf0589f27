/** Who has a library: what runs, what is hosted, and who has downloaded it lately. */
import type { Affected, AffectedVersions, Contents, Match } from '../../../api-types/contents.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { compareVersions } from '../../model/version.ts'
import { type Ids, idsOf, type Scope } from '../../policy/access/scope.ts'
import { parseBlockTarget } from '../../policy/blocks/blocks.ts'
import { type Paging, pageOf } from '../../search/details/paging.ts'
import { withChecksum } from '../../search/ranking.ts'
import type { SearchParts } from '../../search/search.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import type { ContentsService } from './contents-service.ts'
import { type Holder, type Holding, holdersIn, matchOf } from './holdings.ts'
import { type DownloadParts, recentDownloads } from './recent-downloads.ts'
import { suspectClasses } from './suspect-classes.ts'

/** Some versions of one library. */
export type Wanted = Ids & { readonly includes: (version: string) => boolean }

export type AffectedParts = DownloadParts & { readonly contents: ContentsService }

/** Of one row. */
const VERSIONS_MAX = 1_000

/**
 * Reads what `aether block` takes: `g:a`, `g:a:v`, `g:a:<range>`, or the checksum of a stored file.
 */
export async function parseWanted(
  { space, refresh }: SearchParts,
  scope: Scope,
  text: string,
): Promise<Result<Wanted[], Refusal>> {
  const target = parseBlockTarget(text)
  if (!target.ok) {
    const start = 'is neither a library nor an advisory ID such as CVE-2021-44228'
    return err(refusal('invalid', target.error.detail.replace('cannot be blocked', start)))
  }
  if (target.value.kind === 'versions') {
    return ok([{ ...idsOf(target.value.artifactDirectory), includes: target.value.includes }])
  }
  await refresh()
  const found = await withChecksum(space, scope, target.value.hex)
  if (!found.ok) return found
  if (found.value.length === 0) {
    return err(
      refusal('not-found', 'No stored file has this checksum. Specify the library instead.'),
    )
  }
  const byArtifact = Map.groupBy(found.value, ({ artifactDirectory }) => artifactDirectory)
  return ok(
    Array.from(byArtifact, ([directory, postings]) => ({
      ...idsOf(directory),
      includes: (version: string) => postings.some(({ detail }) => detail === version),
    })),
  )
}

/** Each library may be wanted once. Only the hosted artifacts come in pages. */
export function findAffected(
  parts: AffectedParts,
  scope: Scope,
  wanted: readonly Wanted[],
  paging: Paging,
): Promise<Result<Affected, Refusal>> {
  return orRefusal(affectedBy(parts, scope, wanted, paging))
}

async function affectedBy(
  parts: AffectedParts,
  scope: Scope,
  wanted: readonly Wanted[],
  paging: Paging,
): Promise<Affected> {
  const { principal } = scope
  const { coverage, current, isIndexing } = orThrow(await parts.contents.catchUp(scope))
  const latest = new Map(current.map((line) => [nameOf(line), line.latest]))
  const { slices, isHidden } = orThrow(await parts.contents.running(scope))
  const running = slices.map(({ contents, ...slice }) => {
    const isComplete = contents.unidentified.length + contents.gaps.length === 0
    return { slice, isComplete, matches: matchesIn(contents, wanted) }
  })
  const unsure = running.filter(({ matches, isComplete }) => matches.length === 0 && !isComplete)
  const downloads = []
  for (const library of wanted) {
    downloads.push(...orThrow(await recentDownloads(parts, principal, library, library.includes)))
  }
  const suspects = await suspectClasses(parts.contents, scope, wanted, slices)
  return {
    suspects: suspects.slice(0, paging.limit),
    totalSuspects: suspects.length,
    running: running.flatMap(({ slice, matches }) =>
      matches.map((it) => ({ ...slice, library: it })),
    ),
    runningIncomplete: [...new Set(unsure.map(({ slice }) => `${slice.blueprint}.${slice.slice}`))],
    ...(await hostedWith(parts.contents, scope, { wanted, latest, paging })),
    downloads,
    coverage,
    isIndexing,
    isLimited: isHidden || !principal.may('deploy'),
  }
}

function matchesIn({ components, unidentified }: Contents, wanted: readonly Wanted[]): Match[] {
  const named = unidentified.flatMap(({ artifactId, version, ...rest }): Match[] =>
    artifactId && version ? [{ ...rest, artifactId, version, evidence: 'file-name' }] : [],
  )
  const isWanted = ({ groupId, artifactId, version }: Match) =>
    wanted.some(
      (it) =>
        it.artifactId === artifactId &&
        it.groupId === (groupId ?? it.groupId) &&
        it.includes(version),
    )
  return [...components, ...named].filter(isWanted)
}

type HostedQuery = {
  readonly wanted: readonly Wanted[]
  /** The latest version of each artifact that has any. */
  readonly latest: ReadonlyMap<string, string>
  readonly paging: Paging
}

async function hostedWith(contents: ContentsService, scope: Scope, query: HostedQuery) {
  const { wanted, latest, paging } = query
  const holdings: Holding[][] = []
  for (const { groupId, artifactId, includes } of wanted) {
    for (const library of [
      { groupId, artifactId },
      { groupId: '', artifactId },
    ]) {
      holdings.push(orThrow(await contents.holdings(scope, library, includes)))
    }
  }
  const byArtifact = Map.groupBy(holdings.flat(), ({ artifact }) => nameOf(artifact))
  const names = [...byArtifact.keys()].filter((name) => latest.has(name)).sort()
  const { items, total, next } = orThrow(pageOf(names, paging))
  const groups = orThrow(await contents.holders(items.flatMap((it) => byArtifact.get(it) ?? [])))
  const holdersOf = Map.groupBy(groups.flatMap(holdersIn), ({ holding }) =>
    nameOf(holding.artifact),
  )
  const hosted = items.flatMap((name) => rowsOf(holdersOf.get(name) ?? [], latest.get(name)))
  return { hosted, totalArtifacts: total, next }
}

/** The versions of one artifact that have the same library in the same way share a row. */
function rowsOf(holders: readonly Holder[], latest: string | undefined): AffectedVersions[] {
  const sorted = holders.toSorted((a, b) => compareVersions(b.version, a.version))
  const alike = Map.groupBy(sorted, ({ holding, version }) => {
    const way = JSON.stringify([holding.groupId, holding.artifactId, holding.ways])
    return `${holding.version} ${way.replaceAll(`-${version}.`, '')}`
  })
  return [...alike.values()].flatMap(([first, ...others]) => {
    if (first === undefined) return []
    const { groupId, artifactId, repository } = first
    const versions = [...new Set([first, ...others].map(({ version }) => version))]
    return {
      groupId,
      artifactId,
      repository,
      versions: versions.slice(0, VERSIONS_MAX),
      totalVersions: versions.length,
      latest: versions.find((version) => version === latest),
      library: matchOf(first),
    }
  })
}

function nameOf({ artifactDirectory, repository }: ArtifactKey): string {
  return `${artifactDirectory} ${repository}`
}
