/**
 * Keeps the index of contents complete. It follows the search index, and has an indexer of its own.
 */

import type { Coverage, GapWeight } from '../../../api-types/contents.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { decodeJson } from '../../../base/json.ts'
import { ok } from '../../../base/result.ts'
import {
  type ResolutionRules,
  type ResolverParts,
  resolutionRulesOf,
} from '../../dependencies/resolver.ts'
import { refusal } from '../../model/refusal.ts'
import { baseVersionOf } from '../../model/version.ts'
import { versionsAt } from '../../model/version-membership.ts'
import { idsOf, type Scope } from '../../policy/access/scope.ts'
import type { Blocks } from '../../policy/blocks/blocks.ts'
import type { UpdateRequest } from '../../search/artifact-update.ts'
import type { Catalog, CatalogEntry } from '../../search/catalog.ts'
import type { WriterParts } from '../../search/index-writer.ts'
import { Indexer, type IndexerParts } from '../../search/indexer.ts'
import type { LocationIndex } from '../../store/location-index.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { orRefusal, orThrow, ReadFailure } from '../../store/read-failure.ts'
import { CONTENTS_FORMAT } from '../archive/inventory.ts'
import { ContentsStore, HOLDS, READS, SUMMARY, type Summary, summaryKey } from './contents-store.ts'
import { type ContentsUpdateParts, updateContents } from './contents-update.ts'
import { DependentVersions } from './dependent-versions.ts'
import type { Inventories } from './inventories.ts'
import type { SummarisedArtifact } from './partly-known.ts'
import { PomFetcher } from './pom-fetcher.ts'
import { StoredLibraries } from './stored-libraries.ts'

export type ContentsIndexParts = WriterParts &
  IndexerParts &
  ResolverParts & {
    readonly blocks: Blocks
    readonly locations: LocationIndex
    readonly catalog: Catalog
    readonly inventories: Inventories
    readonly jobs: Jobs
  }

/** The index is compared with the catalog after the search index's first check, and then hourly. */
const FIRST_CHECK_MS = 15_000
const CHECK_INTERVAL_MS = 60 * 60_000

/** Parsed POMs serve for so many versions, and for so long: other nodes may store further ones. */
const LIBRARY_USES_MAX = 500
const LIBRARY_AGE_MS_MAX = 30_000

/** The longest that a question waits for the index. Its answer then says how much is missing. */
const WAIT_MS = 500

/** So many incomplete artifacts are named in an answer. */
const NAMED_MAX = 100

/** An artifact in the catalog, in this index, or in both. */
type Compared = ArtifactKey & { readonly line?: CatalogEntry; readonly summary?: Summary }

type CaughtUp = {
  readonly coverage: Coverage
  /** The artifacts that have versions. */
  readonly current: readonly (ArtifactKey & { readonly latest: string })[]
  readonly partlyKnown: readonly SummarisedArtifact[]
  /** Analyses that a change may have outdated are still being checked. */
  readonly isRevalidating: boolean
}

export class ContentsIndex {
  readonly store: ContentsStore
  readonly #parts: ContentsIndexParts
  readonly #indexer: Indexer
  readonly #fetcher: PomFetcher
  readonly #check: Job
  readonly #dependents: DependentVersions
  /** By the repository of the analysed versions. */
  #libraries: { shared: Map<string, StoredLibraries>; uses: number; sinceMs: number } | undefined
  /** The rules for which this node has last had the analyses validated. */
  #rules: ResolutionRules | undefined
  #isSweepDue = false
  #isRevalidating = false
  #isClosed = false

  constructor(parts: ContentsIndexParts) {
    const { store, space, serverId, inventories, repositories, reader, jobs, sleep } = parts
    this.#parts = parts
    this.store = new ContentsStore(space)
    this.#dependents = new DependentVersions(this.store, sleep)
    const updateParts: ContentsUpdateParts = {
      store,
      space,
      serverId,
      inventories,
      index: this.store,
      tree: parts.tree,
      libraries: (repository) => this.#sharedLibraries(repository),
      pause: () => this.#pause(),
      onMissing: (poms, holder) =>
        this.#fetcher.want(poms, idsOf(holder.artifactDirectory).groupId),
    }
    this.#indexer = new Indexer(parts, {
      update: (request) => orRefusal(updateContents(updateParts, request)),
      forget: () => {
        this.#libraries = undefined
      },
      failure: 'the contents of an artifact cannot be indexed',
    })
    this.#fetcher = new PomFetcher({
      store,
      tree: parts.tree,
      repositories,
      reader,
      jobs,
      sleep,
      onFound: ({ artifactId, version }) => this.#wake(artifactId, [baseVersionOf(version)]),
    })
    this.#check = jobs.add({
      name: 'contents-index',
      intervalMs: CHECK_INTERVAL_MS,
      run: () => orRefusal(this.#addOutdated()),
      failure: 'the index of artifact contents could not be checked for outdated entries',
    })
  }

  open(): void {
    this.#rules = resolutionRulesOf(this.#parts)
    this.#check.start(FIRST_CHECK_MS)
  }

  /** What is not indexed by then differs from the catalog, and is found by the next check. */
  close(): void {
    this.#isClosed = true
    this.#indexer.close()
    this.#fetcher.close()
  }

  /** The search index has taken in a change, so the checksums of these versions can be found. */
  async onIndexed(request: UpdateRequest): Promise<void> {
    const { repository, artifactDirectory, versions } = request
    const isHosted = this.#isHosted(repository)
    if (isHosted) this.#indexer.add({ repository, artifactDirectory, versions })
    const { artifactId } = idsOf(artifactDirectory)
    // After a failure the daily sweep finds the outdated analyses.
    await orRefusal(
      Promise.all([this.#wake(artifactId, versions), isHosted && this.#onHostedChange(request)]),
    )
  }

  async #onHostedChange(request: UpdateRequest): Promise<void> {
    if (request.hasOtherFiles) this.#revalidate(ownersOf(request))
    this.#revalidate(await this.#dependents.using(READS, request))
    // A deployed version may take the place of an upstream's, which has no `reads` postings.
    const holders = orThrow(await this.#parts.locations.read(request.artifactDirectory))
    if (!holders.every((name) => this.#isHosted(name)))
      this.#revalidate(await this.#dependents.using(HOLDS, request))
  }

  /** The search index was compared with all records, which one node does daily. */
  onSwept(): void {
    this.#isSweepDue = true
    this.#check.wake()
  }

  /** Analyses all hosted versions again. */
  async rebuild(isCancelled: () => boolean) {
    const all = await orRefusal(this.#allArtifacts())
    if (!all.ok) return all
    for (const { repository, artifactDirectory } of all.value) {
      if (isCancelled()) break
      const updated = await this.#indexer.update({ repository, artifactDirectory, isRebuilt: true })
      if (!updated.ok) this.#indexer.retryLater({ repository, artifactDirectory }, updated.error)
    }
    return ok(undefined)
  }

  /** Indexes a few outdated artifacts now. */
  async catchUp(scope: Scope): Promise<CaughtUp> {
    const visible = async () => (await this.#compared()).filter((it) => scope.sees(it))
    await this.#followRules()
    let all = await visible()
    const outdated = all.filter(isOutdated)
    if (outdated.length > 0 || this.#indexer.isBehind) {
      this.#add(outdated)
      await Promise.race([this.#indexer.catchUp(), this.#parts.sleep(WAIT_MS)])
      all = await visible()
    }
    const sum = (count: (artifact: Compared) => number) => all.reduce((n, it) => n + count(it), 0)
    const current = all.flatMap(({ line, summary, ...key }) =>
      summary?.uncatalogued ? { ...key, latest: summary.latest ?? '' } : (line ?? []),
    )
    const partlyKnown = all.flatMap(({ line, summary, ...key }) =>
      (line || summary?.uncatalogued) && summary?.byWorstGap && summary.incomplete > 0
        ? { ...key, summary }
        : [],
    )
    const count = (weight: GapWeight) =>
      partlyKnown.reduce((n, { summary }) => n + (summary.byWorstGap?.[weight] ?? 0), 0)
    const [aborted, unread, unidentified] = [
      count('aborted'),
      count('unread'),
      count('unidentified'),
    ]
    const coverage = {
      versions: sum(({ line, summary }) => (line?.versions ?? 0) + (summary?.uncatalogued ?? 0)),
      notIndexed: sum(notIndexedOf),
      incomplete: aborted + unread + unidentified,
      byWorstGap: { aborted, unread, unidentified },
      incompleteArtifacts: namesOfLatest(partlyKnown),
    }
    this.#isRevalidating &&= this.#indexer.isBehind
    return { coverage, current, partlyKnown, isRevalidating: this.#isRevalidating }
  }

  async #addOutdated(): Promise<void> {
    await this.#followRules()
    if (!this.#isSweepDue) return this.#add((await this.#compared()).filter(isOutdated))
    this.#add(await this.#allArtifacts())
    this.#isSweepDue = false
  }

  /** Has the analyses validated that a change of repositories or blocks may have outdated. */
  async #followRules(): Promise<void> {
    const before = this.#rules
    const now = resolutionRulesOf(this.#parts)
    if (now.ofFiles !== before?.ofFiles) this.#revalidate(await this.#compared())
    else if (now.ofRanges !== before.ofRanges) this.#revalidate(await this.#dependents.withRanges())
    this.#rules = now
  }

  #revalidate(requests: readonly UpdateRequest[]): void {
    for (const request of requests) this.#indexer.add(request)
    this.#isRevalidating ||= requests.length > 0
  }

  /** Includes the artifacts of which the catalog has only files without Maven names. */
  async #allArtifacts(): Promise<ArtifactKey[]> {
    const loose = await this.#parts.catalog.select(
      (it) => it.versions === 0 && this.#isHosted(it.repository),
    )
    const all = [...orThrow(loose).flatMap(ownersOf), ...(await this.#compared())]
    const keys = all.map(({ repository, artifactDirectory }) => ({ repository, artifactDirectory }))
    return [...new Map(keys.map((key) => [summaryKey(key), key])).values()]
  }

  /** Each node takes them in another order, and so finds most of them done by the others. */
  #add(artifacts: readonly ArtifactKey[]): void {
    const ranked = artifacts.map(({ repository, artifactDirectory }) => {
      const rank = sha256Hex(this.#parts.serverId + artifactDirectory)
      return { rank, request: { repository, artifactDirectory } }
    })
    ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1))
    for (const { request } of ranked) this.#indexer.addUnlessPending(request)
  }

  async #compared(): Promise<Compared[]> {
    const hosted = new Set(this.#parts.repositories.hosted().map(({ name }) => name))
    const [lines, summarized] = await Promise.all([
      this.#parts.catalog.select((it) => it.versions > 0 && hosted.has(it.repository)),
      this.store.everywhere(SUMMARY, ({ rest, value }) => {
        const [artifactDirectory = '', repository = ''] = rest.split(':')
        return { artifactDirectory, repository, summary: decodeJson<Summary>(value) }
      }),
    ])
    const all = new Map<string, Compared>()
    for (const each of summarized) all.set(summaryKey(each), each)
    for (const line of orThrow(lines)) {
      const { artifactDirectory, repository } = line
      const key = summaryKey(line)
      all.set(key, { ...all.get(key), artifactDirectory, repository, line })
    }
    return [...all.values()]
  }

  /** Has the versions analysed again that wait for one of these. */
  async #wake(artifactId: string, versions: readonly string[] | undefined): Promise<void> {
    this.#revalidate(await this.#dependents.awaiting(artifactId, versions))
  }

  #sharedLibraries(repository: string): StoredLibraries {
    const nowMs = this.#parts.store.nowMs()
    const { uses = LIBRARY_USES_MAX, sinceMs = 0 } = this.#libraries ?? {}
    if (!this.#libraries || uses >= LIBRARY_USES_MAX || nowMs - sinceMs > LIBRARY_AGE_MS_MAX) {
      this.#libraries = { shared: new Map(), uses: 0, sinceMs: nowMs }
    }
    this.#libraries.uses++
    const { shared } = this.#libraries
    const origin = this.#parts.repositories.hostedOrRemoved(repository)
    const libraries = shared.get(repository) ?? new StoredLibraries(this.#parts, { origin })
    shared.set(repository, libraries)
    return libraries
  }

  async #pause(): Promise<void> {
    if (this.#isClosed) throw new ReadFailure(refusal('unavailable', 'This node is stopping.'))
    await this.#parts.pace.pause()
  }

  #isHosted(repository: string): boolean {
    return this.#parts.repositories.hosted().some(({ name }) => name === repository)
  }
}

/** Returns the versions to which a directory's files without Maven names may belong. */
function ownersOf({ repository, artifactDirectory: directory }: ArtifactKey): UpdateRequest[] {
  return versionsAt(directory).map(({ artifactDirectory, version }) => ({
    repository,
    artifactDirectory,
    versions: [version],
  }))
}

function namesOfLatest(artifacts: readonly SummarisedArtifact[]): string[] {
  const ids = artifacts
    .toSorted((a, b) => b.summary.updatedMs - a.summary.updatedMs)
    .map((it) => idsOf(it.artifactDirectory))
  return [...new Set(ids.map((it) => `${it.groupId}:${it.artifactId}`))].slice(0, NAMED_MAX)
}

function isOutdated({ line, summary }: Compared): boolean {
  const fields = ['versions', 'files', 'updatedMs'] as const
  const differs = fields.some((field) => (line?.[field] ?? 0) !== summary?.[field])
  return differs || indexedOf(summary) !== summary?.versions
}

/** The versions that were read as this release reads them. */
function indexedOf(summary: Summary | undefined): number {
  return summary?.format === CONTENTS_FORMAT ? summary.versions - (summary.outdated ?? 0) : 0
}

/** If the numbers agree, then the files of one version have changed. */
function notIndexedOf(artifact: Compared): number {
  const { line, summary } = artifact
  if (line === undefined || !isOutdated(artifact)) return 0
  return Math.max(1, line.versions - indexedOf(summary))
}
