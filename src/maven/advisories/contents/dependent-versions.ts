/**
 * Finds the indexed versions whose analysis may be outdated by a change. All methods reject with
 * `ReadFailure`.
 */
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGa } from '../../model/coordinates.ts'
import type { UpdateRequest } from '../../search/artifact-update.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import type { Scanned } from './ascending-scans.ts'
import {
  AWAITS,
  type ContentsStore,
  HOLDS,
  type PostingKind,
  READS,
  summaryKey,
} from './contents-store.ts'

/** The changed versions of an artifact. Undefined means all versions. */
type Versions = readonly string[] | undefined

export type DependentParts = {
  readonly index: ContentsStore
  readonly isHosted: (repository: string) => boolean
  /** Returns the repositories that have releases of an artifact. */
  readonly locationsOf: (artifactDirectory: string) => Promise<readonly string[]>
  /** Yields to builds. */
  readonly pause: () => Promise<void>
}

/** The lists with a matching posting, by the `summaryKey` of their artifact. */
type Matches = Map<string, { readonly key: ArtifactKey; readonly lists: Set<string> }>

/** Most names have no posting, so most entries of a larger page would belong to other names. */
const FIRST_PAGE_ENTRIES = 8

export class DependentVersions {
  readonly #parts: DependentParts

  constructor(parts: DependentParts) {
    this.#parts = parts
  }

  /**
   * Finds the versions that wait for a changed version, or use a changed hosted version. The changes
   * share their reads: most have no posting, and the modules of a build have the same dependents.
   */
  async of(changes: readonly UpdateRequest[]): Promise<UpdateRequest[]> {
    const hosted = changes.filter(({ repository }) => this.#parts.isHosted(repository))
    const awaited = changes.map(({ artifactDirectory, versions }) => {
      return { artifactId: idsOf(artifactDirectory).artifactId, versions }
    })
    const matches: Matches = new Map()
    await this.#matchAwaiting(matches, awaited)
    await this.#matchUsing(matches, READS, hosted)
    // A deployed version may replace an upstream's version. Only hosted inputs have `reads`
    // postings, so the users of the upstream's version are found by their `holds` postings.
    await this.#matchUsing(matches, HOLDS, await this.#alsoInProxies(hosted))
    return this.#versionsOf(matches)
  }

  /** Finds the versions that wait for this version of an artifact. */
  async awaiting(artifactId: string, version: string): Promise<UpdateRequest[]> {
    const matches: Matches = new Map()
    await this.#matchAwaiting(matches, [{ artifactId, versions: [version] }])
    return this.#versionsOf(matches)
  }

  /** Finds the versions whose analysis resolved a version range. */
  async withRanges(): Promise<UpdateRequest[]> {
    const matches: Matches = new Map()
    const isRange = ([, version]: readonly string[]) => version === '*'
    addMatches(matches, await this.#parts.index.scanAllBuckets(AWAITS, holderIf(isRange)))
    return this.#versionsOf(matches)
  }

  async #alsoInProxies(changes: readonly UpdateRequest[]): Promise<UpdateRequest[]> {
    const { locationsOf, isHosted } = this.#parts
    const locations = await Promise.all(changes.map((it) => locationsOf(it.artifactDirectory)))
    return changes.filter((_, at) => !locations[at]?.every(isHosted))
  }

  async #matchAwaiting(
    matches: Matches,
    changes: readonly { readonly artifactId: string; readonly versions: Versions }[],
  ): Promise<void> {
    const byId = Map.groupBy(changes, ({ artifactId }) => artifactId)
    await this.#matchNames(matches, AWAITS, byId.keys(), (artifactId, [awaited = '']) =>
      (byId.get(artifactId) ?? []).some(({ versions }) => isAmong(awaited, versions)),
    )
  }

  /** Matches the lists that have a changed version as an input (`READS`) or library (`HOLDS`). */
  async #matchUsing(
    matches: Matches,
    kind: typeof READS | typeof HOLDS,
    changes: readonly UpdateRequest[],
  ): Promise<void> {
    const names = changes.flatMap(({ artifactDirectory, versions }) => {
      const artifact = formatGa(idsOf(artifactDirectory))
      return versions?.map((version) => `${artifact}:${version}`) ?? artifact
    })
    await this.#matchNames(matches, kind, names, () => true)
  }

  /**
   * Adds the lists with a matching posting for one of the names, in one pass over each bucket.
   * `isMatch` receives the key fields after the name.
   */
  async #matchNames(
    matches: Matches,
    kind: PostingKind,
    names: Iterable<string>,
    isMatch: (name: string, fields: readonly string[]) => boolean,
  ): Promise<void> {
    const scans = this.#parts.index.ascendingScans(kind, FIRST_PAGE_ENTRIES)
    let previous: string | undefined
    for (const start of Array.from(names, (name) => `${name}:`).sort()) {
      // An artifact's name covers those of its versions.
      if (previous !== undefined && start.startsWith(previous)) continue
      previous = start
      const isWanted = (fields: readonly string[]) => isMatch(start.slice(0, -1), fields)
      const postings = await scans.scanAllBuckets(kind + start, holderIf(isWanted))
      addMatches(matches, postings)
      if (postings.length > 0) await this.#parts.pause()
    }
  }

  async #versionsOf(matches: Matches): Promise<UpdateRequest[]> {
    const requests: UpdateRequest[] = []
    for (const { key, lists } of matches.values()) {
      const entries = [...(await this.#parts.index.versions(key))]
      const affected = entries.filter(([, entry]) => entry.lists.some((list) => lists.has(list)))
      requests.push({ ...key, versions: affected.map(([version]) => version) })
    }
    return requests
  }
}

/** Creates a reader of postings, which returns the last key fields: the artifact and its list. */
function holderIf(isMatch: (fields: readonly string[]) => boolean) {
  return ({ rest }: Scanned) => {
    const fields = rest.split(':')
    return isMatch(fields) ? fields.slice(-3) : undefined
  }
}

function addMatches(matches: Matches, holders: readonly (readonly string[])[]): void {
  for (const [artifactDirectory = '', repository = '', list = ''] of holders) {
    const key = { artifactDirectory, repository }
    const match = matches.get(summaryKey(key)) ?? { key, lists: new Set() }
    match.lists.add(list)
    matches.set(summaryKey(key), match)
  }
}

function isAmong(awaited: string, versions: Versions): boolean {
  if (awaited === '*' || versions === undefined) return true
  // A version that was parsed from a file name may include a classifier, so match by prefix.
  return versions.some((version) => `${awaited}-`.startsWith(`${version}-`))
}
