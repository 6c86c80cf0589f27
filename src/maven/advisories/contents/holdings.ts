/**
 * Which hosted versions have a library, from the postings. All of it rejects with `ReadFailure`.
 */
import type { Match } from '../../../api-types/contents.ts'
import { assert } from '../../../base/assert.ts'
import { text } from '../../../base/bytes.ts'
import { concurrently } from '../../../base/concurrently.ts'
import { decodeJson } from '../../../base/json.ts'
import { formatGav } from '../../model/coordinates.ts'
import { type Ids, idsOf, type Scope } from '../../policy/access/scope.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { mayRead, merged } from './analysis.ts'
import { type ContentsStore, HOLDS, summaryKey, type Way, withVersion } from './contents-store.ts'

/** One stored list of a hosted artifact has this version of a library. */
export type Holding = Ids & {
  readonly version: string
  readonly artifact: ArtifactKey
  readonly list: string
  /** Those that the reader may see; never none. */
  readonly ways: readonly Way[]
}

/** A hosted version. `updatedMs` is the time of its latest file. */
export type Holder = Ids & {
  readonly version: string
  readonly repository: string
  readonly updatedMs: number
  readonly holding: Holding
}

/** Versions of one artifact that have a library in the same way. */
export type HolderGroup = Ids & {
  readonly repository: string
  readonly holding: Holding
  /** Never none. Groups share the array when the same versions have several libraries. */
  readonly versions: readonly Pick<Holder, 'version' | 'updatedMs'>[]
}

/** Builds wait behind no more scans than these. */
const SCANS_AT_ONCE = 8

/** Where so many differ, sharing them saves nothing. */
const SHARED_WAYS_MAX = 1_000

/** With an empty `groupId`: the unidentified jars whose file names have the `artifactId`. */
export async function holdingsOf(
  index: ContentsStore,
  scope: Scope,
  { groupId, artifactId }: Ids,
  includes: (version: string) => boolean = () => true,
): Promise<Holding[]> {
  const isIncluded = new Map<string, boolean>()
  // Most artifacts have a library in one of a few ways, and share these.
  const waysByText = new Map<string, readonly Way[]>()
  const waysIn = (value: Uint8Array) => {
    const json = text(value)
    const ways =
      waysByText.get(json) ??
      decodeJson<Way[]>(value).filter((way) => mayRead(scope.principal, way))
    if (waysByText.size < SHARED_WAYS_MAX) waysByText.set(json, ways)
    return ways
  }
  return index.everywhere(`${HOLDS}${groupId}:${artifactId}:`, ({ rest, value }) => {
    const [version = '', artifactDirectory = '', repository = '', list = ''] = rest.split(':')
    const artifact = { artifactDirectory, repository }
    if (!isIncluded.has(version)) isIncluded.set(version, includes(version))
    if (!isIncluded.get(version) || !scope.sees(artifact)) return undefined
    const ways = waysIn(value)
    return ways.length === 0 ? undefined : { groupId, artifactId, version, artifact, list, ways }
  })
}

/**
 * The versions that have these lists, in no order. Scans the versions of each artifact once. Most
 * versions share their lists, so there are far fewer groups than versions times libraries.
 */
export async function holderGroupsOf(
  index: ContentsStore,
  holdings: readonly Holding[],
): Promise<HolderGroup[]> {
  const groups: HolderGroup[] = []
  const byArtifact = Map.groupBy(holdings, ({ artifact }) => summaryKey(artifact))
  await concurrently(byArtifact.values(), SCANS_AT_ONCE, async (own) => {
    const artifact = own[0]?.artifact
    if (artifact === undefined) return
    const { repository } = artifact
    const { groupId, artifactId } = idsOf(artifact.artifactDirectory)
    const byList = Map.groupBy(own, ({ list }) => list)
    const alike = Map.groupBy(await index.versions(artifact), ([, { lists }]) =>
      lists.filter((list) => byList.has(list)).join(),
    )
    for (const [lists, entries] of alike) {
      const versions = entries.map(([version, { updatedMs }]) => ({ version, updatedMs }))
      for (const holding of joined(lists.split(',').flatMap((list) => byList.get(list) ?? []))) {
        groups.push({ groupId, artifactId, repository, holding, versions })
      }
    }
  })
  return groups
}

/** One for each version. */
export function holdersIn({ versions, ...shared }: HolderGroup): Holder[] {
  return versions.map((each) => ({ ...shared, ...each }))
}

/** Both lists of a version may have the same library, each in its own way. */
function joined(holdings: readonly Holding[]): readonly Holding[] {
  if (holdings.length < 2) return holdings
  return [...Map.groupBy(holdings, formatGav).values()].flatMap(([first, ...others]) =>
    first ? { ...first, ways: [first, ...others].flatMap(({ ways }) => ways) } : [],
  )
}

/** The library, with the chain that leads to it in the holder. */
export function matchOf({ holding, version: own }: Holder): Match {
  const { groupId, artifactId, version, ways } = holding
  const best = merged(ways.map((way) => withVersion({ groupId, artifactId, version, ...way }, own)))
  assert(best !== undefined, 'an indexed library has no dependency path')
  return { ...best, groupId: groupId || undefined }
}
