/** Finds the users of a library: running applications, hosted artifacts and recent downloads. */
import type { Affected, AffectedVersions, Contents, Match } from '../../../api-types/contents.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Ids, idsOf } from '../../model/artifact-ids.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { compareVersions } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { parseBlockTarget } from '../../policy/blocks/blocks.ts'
import { type Paging, pageOf } from '../../search/details/paging.ts'
import { findByChecksum } from '../../search/ranking.ts'
import type { SearchParts } from '../../search/search.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import type { ContentsService } from './contents-service.ts'
import { type LibraryUse, matchOf, type UsingVersion, versionsOfGroup } from './library-uses.ts'
import { type DownloadParts, recentDownloads } from './recent-downloads.ts'
import { suspectClasses } from './suspect-classes.ts'

/** A library to search for, with a filter for its versions. */
export type WantedLibrary = Ids & { readonly includes: (version: string) => boolean }

export type AffectedParts = DownloadParts & { readonly contents: ContentsService }

/** Maximum number of versions listed in one result row. */
const VERSIONS_MAX = 1_000

/**
 * Parses a target in the syntax of `aether block`: `g:a`, `g:a:v`, `g:a:<range>`, or the checksum
 * of a stored file.
 */
export async function parseWanted(
  { space, refresh }: SearchParts,
  scope: Scope,
  text: string,
): Promise<Result<WantedLibrary[], Refusal>> {
  const complaint = 'is neither a library nor an advisory ID such as CVE-2021-44228'
  const target = parseBlockTarget(text, complaint)
  if (!target.ok) return target
  if (target.value.kind === 'versions') {
    return ok([{ ...idsOf(target.value.artifactDirectory), includes: target.value.includes }])
  }
  await refresh()
  const found = await findByChecksum(space, scope, target.value.hex)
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

/**
 * Finds the users of the libraries. `wanted` must not list a library twice. Only the hosted
 * artifacts are paged, but `paging.limit` also limits `suspects`.
 */
export function findAffected(
  parts: AffectedParts,
  scope: Scope,
  wanted: readonly WantedLibrary[],
  paging: Paging,
): Promise<Result<Affected, Refusal>> {
  return orRefusal(collectAffected(parts, scope, wanted, paging))
}

async function collectAffected(
  parts: AffectedParts,
  scope: Scope,
  wanted: readonly WantedLibrary[],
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
  const inconclusive = running.filter(
    ({ matches, isComplete }) => matches.length === 0 && !isComplete,
  )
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
    runningIncomplete: [
      ...new Set(inconclusive.map(({ slice }) => `${slice.blueprint}.${slice.slice}`)),
    ],
    ...(await findHosted(parts.contents, scope, { wanted, latest, paging })),
    downloads,
    coverage,
    isIndexing,
    isLimited: isHidden || !principal.may('deploy'),
  }
}

function matchesIn(
  { components, unidentified }: Contents,
  wanted: readonly WantedLibrary[],
): Match[] {
  const fileNameMatches = unidentified.flatMap(({ artifactId, version, ...rest }): Match[] =>
    artifactId && version ? [{ ...rest, artifactId, version, evidence: 'file-name' }] : [],
  )
  // A match by file name has no groupId, so it matches any group.
  const isWanted = ({ groupId, artifactId, version }: Match) =>
    wanted.some((library) => {
      const isSameGroup = groupId === undefined || groupId === library.groupId
      return isSameGroup && artifactId === library.artifactId && library.includes(version)
    })
  return [...components, ...fileNameMatches].filter(isWanted)
}

type HostedQuery = {
  readonly wanted: readonly WantedLibrary[]
  /** Latest version of each artifact that has versions, keyed by `nameOf`. */
  readonly latest: ReadonlyMap<string, string>
  readonly paging: Paging
}

async function findHosted(contents: ContentsService, scope: Scope, query: HostedQuery) {
  const { wanted, latest, paging } = query
  const uses: LibraryUse[][] = []
  for (const { groupId, artifactId, includes } of wanted) {
    const identified = { groupId, artifactId }
    const matchedByFileName = { groupId: '', artifactId }
    for (const library of [identified, matchedByFileName]) {
      uses.push(orThrow(await contents.libraryUses(scope, library, includes)))
    }
  }
  const byArtifact = Map.groupBy(uses.flat(), ({ artifact }) => nameOf(artifact))
  const names = [...byArtifact.keys()].filter((name) => latest.has(name)).sort()
  const { items, total, next } = orThrow(pageOf(names, paging))
  const groups = orThrow(
    await contents.usingVersions(items.flatMap((it) => byArtifact.get(it) ?? [])),
  )
  const versionsByArtifact = Map.groupBy(groups.flatMap(versionsOfGroup), ({ use }) =>
    nameOf(use.artifact),
  )
  const hosted = items.flatMap((name) =>
    rowsOf(versionsByArtifact.get(name) ?? [], latest.get(name)),
  )
  return { hosted, totalArtifacts: total, next }
}

/**
 * Groups an artifact's versions into rows. Versions share a row if they contain the same library
 * version through the same chains.
 */
function rowsOf(
  usingVersions: readonly UsingVersion[],
  latest: string | undefined,
): AffectedVersions[] {
  const sorted = usingVersions.toSorted((a, b) => compareVersions(b.version, a.version))
  const byRow = Map.groupBy(sorted, ({ use, version }) => {
    const occurrenceKey = JSON.stringify([use.groupId, use.artifactId, use.occurrences])
    // Remove the artifact's own version from the file names, so that its versions compare equal.
    return `${use.version} ${occurrenceKey.replaceAll(`-${version}.`, '')}`
  })
  return [...byRow.values()].flatMap(([first, ...others]) => {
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
