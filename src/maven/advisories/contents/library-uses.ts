/**
 * Looks up the hosted versions that contain a library, using the postings of the contents index.
 * The lookups reject with `ReadFailure`.
 */
import type { Match } from '../../../api-types/contents.ts'
import { assert } from '../../../base/assert.ts'
import { text } from '../../../base/bytes.ts'
import { concurrently } from '../../../base/concurrently.ts'
import { decodeJson } from '../../../base/json.ts'
import { type Ids, idsOf } from '../../model/artifact-ids.ts'
import { formatGav } from '../../model/coordinates.ts'
import type { Scope } from '../../policy/access/scope.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { mayRead, mergeOccurrences } from './analysis.ts'
import {
  type ContentsStore,
  HOLDS,
  type Occurrence,
  summaryKey,
  withVersion,
} from './contents-store.ts'

/**
 * A library version that occurs in a hosted artifact. `list` is the digest of the stored part of an
 * analysis that names the library. Several versions of the artifact may share that list.
 */
export type LibraryUse = Ids & {
  readonly version: string
  readonly artifact: ArtifactKey
  readonly list: string
  /** The occurrences that the caller may see. Never empty. */
  readonly occurrences: readonly Occurrence[]
}

/** A hosted version that contains a library. `updatedMs` is the time of its newest file. */
export type UsingVersion = Ids & {
  readonly version: string
  readonly repository: string
  readonly updatedMs: number
  readonly use: LibraryUse
}

/** The versions of one artifact that share a library use. */
export type UsingVersionGroup = Ids & {
  readonly repository: string
  readonly use: LibraryUse
  /** Never empty. Groups share this array when the same versions contain several libraries. */
  readonly versions: readonly Pick<UsingVersion, 'version' | 'updatedMs'>[]
}

/** Limit on concurrent scans, so that builds are not delayed. */
const CONCURRENT_SCANS_MAX = 8

/**
 * Size limit of the cache of decoded occurrences. With more distinct values, it would save little.
 */
const CACHED_OCCURRENCES_MAX = 1_000

/**
 * Finds the uses of a library. An empty `groupId` finds the unidentified jars whose file names
 * suggest the `artifactId`.
 */
export async function findLibraryUses(
  index: Pick<ContentsStore, 'scanAllBuckets'>,
  scope: Scope,
  { groupId, artifactId }: Ids,
  includes: (version: string) => boolean = () => true,
): Promise<LibraryUse[]> {
  const inclusionByVersion = new Map<string, boolean>()
  // Most postings of a library have one of a few values, so decode each value once and share it.
  const occurrencesByJson = new Map<string, readonly Occurrence[]>()
  const decodeOccurrences = (value: Uint8Array) => {
    const json = text(value)
    const occurrences =
      occurrencesByJson.get(json) ??
      decodeJson<Occurrence[]>(value).filter((occurrence) => mayRead(scope.principal, occurrence))
    if (occurrencesByJson.size < CACHED_OCCURRENCES_MAX) occurrencesByJson.set(json, occurrences)
    return occurrences
  }
  return index.scanAllBuckets(`${HOLDS}${groupId}:${artifactId}:`, ({ rest, value }) => {
    const [version = '', artifactDirectory = '', repository = '', list = ''] = rest.split(':')
    const artifact = { artifactDirectory, repository }
    if (!inclusionByVersion.has(version)) inclusionByVersion.set(version, includes(version))
    if (!inclusionByVersion.get(version) || !scope.sees(artifact)) return undefined
    const occurrences = decodeOccurrences(value)
    return occurrences.length === 0
      ? undefined
      : { groupId, artifactId, version, artifact, list, occurrences }
  })
}

/**
 * Finds the versions that have the lists of `uses`, in no particular order. Scans each artifact's
 * versions once. Most versions share their lists, so there are far fewer groups than pairs of
 * version and library.
 */
export async function findUsingVersions(
  index: ContentsStore,
  uses: readonly LibraryUse[],
): Promise<UsingVersionGroup[]> {
  const groups: UsingVersionGroup[] = []
  const byArtifact = Map.groupBy(uses, ({ artifact }) => summaryKey(artifact))
  await concurrently(byArtifact.values(), CONCURRENT_SCANS_MAX, async (artifactUses) => {
    const artifact = artifactUses[0]?.artifact
    if (artifact === undefined) return
    const { repository } = artifact
    const { groupId, artifactId } = idsOf(artifact.artifactDirectory)
    const byList = Map.groupBy(artifactUses, ({ list }) => list)
    const versionsByLists = Map.groupBy(await index.versions(artifact), ([, { lists }]) =>
      lists.filter((list) => byList.has(list)).join(),
    )
    for (const [lists, entries] of versionsByLists) {
      const versions = entries.map(([version, { updatedMs }]) => ({ version, updatedMs }))
      const inLists = lists.split(',').flatMap((list) => byList.get(list) ?? [])
      for (const use of mergeUses(inLists)) {
        groups.push({ groupId, artifactId, repository, use, versions })
      }
    }
  })
  return groups
}

/** Expands a group into its versions. */
export function versionsOfGroup({ versions, ...shared }: UsingVersionGroup): UsingVersion[] {
  return versions.map((each) => ({ ...shared, ...each }))
}

/** Merges the uses of the same library, which may occur in several lists of a version. */
function mergeUses(uses: readonly LibraryUse[]): readonly LibraryUse[] {
  if (uses.length < 2) return uses
  return [...Map.groupBy(uses, formatGav).values()].flatMap(([first, ...others]) =>
    first ? { ...first, occurrences: [first, ...others].flatMap((it) => it.occurrences) } : [],
  )
}

/** Returns the library match, with the chain that leads from the using version to the library. */
export function matchOf({ use, version: usingVersion }: UsingVersion): Match {
  const { groupId, artifactId, version, occurrences } = use
  const components = occurrences.map((occurrence) =>
    withVersion({ groupId, artifactId, version, ...occurrence }, usingVersion),
  )
  const best = mergeOccurrences(components)
  assert(best !== undefined, 'an indexed library has no dependency path')
  return { ...best, groupId: groupId || undefined }
}
