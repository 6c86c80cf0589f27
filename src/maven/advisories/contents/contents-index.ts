/** Keeps the contents index up to date. It follows the search index, and has its own indexer. */

import type { Coverage, GapWeight } from '../../../api-types/contents.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { decodeJson } from '../../../base/json.ts'
import { ok } from '../../../base/result.ts'
import { type ResolutionRules, resolutionRulesOf } from '../../dependencies/resolver.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGa } from '../../model/coordinates.ts'
import { refusal } from '../../model/refusal.ts'
import { baseVersionOf } from '../../model/version.ts'
import { versionsAt } from '../../model/version-membership.ts'
import type { Scope } from '../../policy/access/scope.ts'
import type { Blocks } from '../../policy/blocks/blocks.ts'
import type { UpdateRequest } from '../../search/artifact-update.ts'
import type { Catalog, CatalogEntry } from '../../search/catalog.ts'
import type { WriterParts } from '../../search/index-writer.ts'
import { Indexer, type IndexerParts } from '../../search/indexer.ts'
import type { LocationIndex } from '../../store/location-index.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { orRefusal, orThrow, ReadFailure } from '../../store/read-failure.ts'
import { CONTENTS_FORMAT } from '../archive/inventory.ts'
import { ChangeBatches } from './change-batches.ts'
import { ContentsStore, type ContentsSummary, SUMMARY, summaryKey } from './contents-store.ts'
import { type ContentsUpdateParts, updateContents } from './contents-update.ts'
import { DependentVersions } from './dependent-versions.ts'
import type { Inventories } from './inventories.ts'
import type { SummarisedArtifact } from './partly-known.ts'
import { PomFetcher } from './pom-fetcher.ts'
import { type LibraryParts, StoredLibraries } from './stored-libraries.ts'

export type ContentsIndexParts = WriterParts &
  IndexerParts &
  LibraryParts &
  Pick<ContentsUpdateParts, 'onNewInputs'> & {
    readonly blocks: Blocks
    readonly locations: LocationIndex
    readonly catalog: Catalog
    readonly inventories: Inventories
    readonly jobs: Jobs
  }

/** The index is compared with the catalog after the search index's first check, and then hourly. */
const FIRST_CHECK_MS = 15_000
const CHECK_INTERVAL_MS = 60 * 60_000

/** Limits on reusing parsed POMs, by number of uses and by age. Other nodes may store new POMs. */
const LIBRARY_USES_MAX = 500
const LIBRARY_AGE_MS_MAX = 30_000

/**
 * How long a query waits for indexing. After that, the response reports how much is not indexed.
 */
const CATCH_UP_WAIT_MS = 500

/** Maximum number of incomplete artifacts named in a response. */
const INCOMPLETE_NAMES_MAX = 100

/** An artifact with its catalog entry (`line`), its summary in this index, or both. */
type ArtifactState = ArtifactKey & {
  readonly line?: CatalogEntry
  readonly summary?: ContentsSummary
}

type IndexState = {
  readonly coverage: Coverage
  /** The artifacts that have versions, each with its latest version. */
  readonly current: readonly (ArtifactKey & { readonly latest: string })[]
  readonly partlyKnown: readonly SummarisedArtifact[]
  /** True while analyses that may be outdated by a change are still being checked. */
  readonly isRevalidating: boolean
}

type LibraryCache = {
  readonly shared: Map<string, StoredLibraries>
  readonly sinceMs: number
  uses: number
}

export class ContentsIndex {
  readonly store: ContentsStore
  readonly fetcher: PomFetcher
  readonly #parts: ContentsIndexParts
  readonly #indexer: Indexer
  readonly #checkJob: Job
  readonly #dependents: DependentVersions
  /** The changes that are yet to be queued, with their dependents. */
  readonly #changes: ChangeBatches
  /** Cached library lookups, keyed by the repository of the analysed versions. */
  #libraries: LibraryCache | undefined
  /** The resolution rules under which this node last revalidated the analyses. */
  #rules: ResolutionRules | undefined
  #isSweepDue = false
  #isRevalidating = false
  #isClosed = false

  constructor(parts: ContentsIndexParts) {
    const { store, space, serverId, inventories, repositories, reader, jobs, sleep } = parts
    this.#parts = parts
    this.store = new ContentsStore(space)
    this.#dependents = new DependentVersions({
      index: this.store,
      isHosted: (repository) => this.#isHosted(repository),
      locationsOf: async (directory) => orThrow(await parts.locations.read(directory)),
      pause: () => this.#pause(),
    })
    this.#changes = new ChangeBatches({ sleep, handle: (all) => this.#enqueueChanges(all) })
    const updateParts: ContentsUpdateParts = {
      store,
      space,
      serverId,
      inventories,
      index: this.store,
      tree: parts.tree,
      libraries: (repository) => this.#sharedLibraries(repository),
      pause: () => this.#pause(),
      onNewInputs: async (key, versions) => parts.onNewInputs?.(key, versions),
      onMissing: (poms, holder) =>
        this.fetcher.enqueue(poms, idsOf(holder.artifactDirectory).groupId),
    }
    this.#indexer = new Indexer(parts, {
      update: (request) => orRefusal(updateContents(updateParts, request)),
      forget: () => {
        this.#libraries = undefined
      },
      failure: 'the contents of an artifact cannot be indexed',
    })
    this.fetcher = new PomFetcher({
      store,
      tree: parts.tree,
      repositories,
      reader,
      jobs,
      sleep,
      onFound: async ({ artifactId, version }) =>
        this.#revalidate(await this.#dependents.awaiting(artifactId, baseVersionOf(version))),
    })
    this.#checkJob = jobs.add({
      name: 'contents-index',
      intervalMs: CHECK_INTERVAL_MS,
      run: () => orRefusal(this.#enqueueOutdated()),
      failure: 'the index of artifact contents could not be checked for outdated entries',
    })
  }

  open(): void {
    this.#rules = resolutionRulesOf(this.#parts)
    this.#checkJob.start(FIRST_CHECK_MS)
  }

  /**
   * Stops indexing. The next check finds the unfinished artifacts by comparison with the catalog.
   */
  close(): void {
    this.#isClosed = true
    this.#indexer.close()
    this.fetcher.close()
  }

  /**
   * Handles a change after the search index has processed it, so that the checksums of the versions
   * can be looked up.
   */
  onIndexed(request: UpdateRequest): Promise<void> {
    return this.#changes.add(request)
  }

  /**
   * Queues the changed versions and their dependents. The dependents are looked up first: a build's
   * modules depend on each other, and those that were analysed before would be analysed twice.
   */
  async #enqueueChanges(changes: readonly UpdateRequest[]): Promise<void> {
    if (this.#isClosed) return
    try {
      // Read failures are ignored, because the daily sweep finds the outdated analyses.
      const found = await orRefusal(this.#dependents.of(changes))
      if (found.ok) this.#revalidate(found.value)
    } catch (cause) {
      const failure = 'the users of a changed artifact cannot be analysed again'
      if (!this.#isClosed) this.#parts.log.error({ err: cause }, failure)
    }
    for (const change of changes.filter(({ repository }) => this.#isHosted(repository))) {
      const { repository, artifactDirectory, versions } = change
      this.#indexer.add({ repository, artifactDirectory, versions })
      if (change.hasOtherFiles) this.#revalidate(ownersOf(change))
    }
  }

  /**
   * Schedules a full check. Called after the search index's daily sweep, which runs on one node.
   */
  onSwept(): void {
    this.#isSweepDue = true
    this.#checkJob.wake()
  }

  /** Analyses all hosted versions again. */
  async rebuild(isCancelled: () => boolean) {
    const all = await orRefusal(this.#allArtifacts())
    if (!all.ok) return all
    for (const { repository, artifactDirectory } of all.value) {
      if (isCancelled()) break
      const request = { repository, artifactDirectory, isRebuilt: true }
      const updated = await this.#indexer.update(request)
      if (!updated.ok) this.#indexer.retryLater(request, updated.error)
    }
    return ok(undefined)
  }

  /**
   * Queues the outdated artifacts within the scope, waits up to `CATCH_UP_WAIT_MS` for indexing,
   * and returns the state of the index.
   */
  async catchUp(scope: Pick<Scope, 'sees'>): Promise<IndexState> {
    const readVisible = async () =>
      (await this.#readArtifactStates()).filter((it) => scope.sees(it))
    await this.#checkRules()
    const isFlushed = await this.#flushChanges()
    let all = await readVisible()
    const outdated = all.filter(isOutdated)
    if (outdated.length > 0 || this.#indexer.isBehind) {
      this.#enqueue(outdated)
      await Promise.race([this.#indexer.catchUp(), this.#parts.sleep(CATCH_UP_WAIT_MS)])
      all = await readVisible()
    }
    const current = all.flatMap(({ line, summary, ...key }) => {
      if (summary?.uncatalogued) return { ...key, latest: summary.latest ?? '' }
      return line ?? []
    })
    const partlyKnown = all.flatMap(({ line, summary, ...key }) => {
      const hasVersions = line || summary?.uncatalogued
      const hasGaps = summary?.byWorstGap && summary.incomplete > 0
      return hasVersions && hasGaps ? { ...key, summary } : []
    })
    const coverage = coverageOf(all, partlyKnown)
    if (!this.#indexer.isBehind) this.#isRevalidating = false
    return { coverage, current, partlyKnown, isRevalidating: this.#isRevalidating || !isFlushed }
  }

  async #enqueueOutdated(): Promise<void> {
    await this.#checkRules()
    if (!this.#isSweepDue) {
      const states = await this.#readArtifactStates()
      return this.#enqueue(states.filter(isOutdated))
    }
    this.#enqueue(await this.#allArtifacts())
    this.#isSweepDue = false
  }

  /** Queues the analyses that a change to repositories or blocks may have outdated. */
  async #checkRules(): Promise<void> {
    const before = this.#rules
    const now = resolutionRulesOf(this.#parts)
    if (now.ofFiles !== before?.ofFiles) {
      this.#revalidate(await this.#readArtifactStates())
    } else if (now.ofRanges !== before.ofRanges) {
      this.#revalidate(await this.#dependents.withRanges())
    }
    this.#rules = now
  }

  #revalidate(requests: readonly UpdateRequest[]): void {
    for (const request of requests) this.#indexer.add(request)
    if (requests.length > 0) this.#isRevalidating = true
  }

  /** Lists all hosted artifacts, including those that have only files outside the Maven layout. */
  async #allArtifacts(): Promise<ArtifactKey[]> {
    const withoutVersions = await this.#parts.catalog.select(
      (it) => it.versions === 0 && this.#isHosted(it.repository),
    )
    const all = [
      ...orThrow(withoutVersions).flatMap(ownersOf),
      ...(await this.#readArtifactStates()),
    ]
    const keys = all.map(({ repository, artifactDirectory }) => ({ repository, artifactDirectory }))
    return [...new Map(keys.map((key) => [summaryKey(key), key])).values()]
  }

  /**
   * Queues artifacts for indexing. Each node uses a different order, so that the nodes share the
   * work and rarely duplicate it.
   */
  #enqueue(artifacts: readonly ArtifactKey[]): void {
    const shuffled = artifacts.map(({ repository, artifactDirectory }) => {
      const sortKey = sha256Hex(this.#parts.serverId + artifactDirectory)
      return { sortKey, request: { repository, artifactDirectory } }
    })
    shuffled.sort((a, b) => (a.sortKey < b.sortKey ? -1 : 1))
    for (const { request } of shuffled) this.#indexer.addUnlessPending(request)
  }

  async #readArtifactStates(): Promise<ArtifactState[]> {
    const hosted = new Set(this.#parts.repositories.hosted().map(({ name }) => name))
    const [catalogEntries, summarized] = await Promise.all([
      this.#parts.catalog.select((it) => it.versions > 0 && hosted.has(it.repository)),
      this.store.scanAllBuckets(SUMMARY, ({ rest, value }) => {
        const [artifactDirectory = '', repository = ''] = rest.split(':')
        return { artifactDirectory, repository, summary: decodeJson<ContentsSummary>(value) }
      }),
    ])
    const all = new Map<string, ArtifactState>()
    for (const each of summarized) all.set(summaryKey(each), each)
    for (const line of orThrow(catalogEntries)) {
      const { artifactDirectory, repository } = line
      const key = summaryKey(line)
      all.set(key, { ...all.get(key), artifactDirectory, repository, line })
    }
    return [...all.values()]
  }

  /** Queues the changes so far. Returns false if that takes too long. */
  async #flushChanges(): Promise<boolean> {
    if (this.#changes.isEmpty) return true
    const timedOut = this.#parts.sleep(CATCH_UP_WAIT_MS).then(() => false)
    return Promise.race([this.#changes.flush().then(() => true), timedOut])
  }

  #sharedLibraries(repository: string): StoredLibraries {
    const nowMs = this.#parts.store.nowMs()
    if (this.#libraries === undefined || isExpired(this.#libraries, nowMs)) {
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

/** Returns the versions to which a directory's files outside the Maven layout may belong. */
function ownersOf({ repository, artifactDirectory: directory }: ArtifactKey): UpdateRequest[] {
  return versionsAt(directory).map(({ artifactDirectory, version }) => ({
    repository,
    artifactDirectory,
    versions: [version],
  }))
}

function coverageOf(
  all: readonly ArtifactState[],
  partlyKnown: readonly SummarisedArtifact[],
): Coverage {
  const countWithWorstGap = (weight: GapWeight) =>
    partlyKnown.reduce((sum, { summary }) => sum + (summary.byWorstGap?.[weight] ?? 0), 0)
  const aborted = countWithWorstGap('aborted')
  const unread = countWithWorstGap('unread')
  const unidentified = countWithWorstGap('unidentified')
  return {
    versions: all.reduce((sum, artifact) => sum + countVersions(artifact), 0),
    notIndexed: all.reduce((sum, artifact) => sum + countNotIndexed(artifact), 0),
    incomplete: aborted + unread + unidentified,
    byWorstGap: { aborted, unread, unidentified },
    incompleteArtifacts: recentlyUpdatedNames(partlyKnown),
  }
}

function countVersions({ line, summary }: ArtifactState): number {
  return (line?.versions ?? 0) + (summary?.uncatalogued ?? 0)
}

function recentlyUpdatedNames(artifacts: readonly SummarisedArtifact[]): string[] {
  const ids = artifacts
    .toSorted((a, b) => b.summary.updatedMs - a.summary.updatedMs)
    .map((it) => idsOf(it.artifactDirectory))
  const names = new Set(ids.map(formatGa))
  return [...names].slice(0, INCOMPLETE_NAMES_MAX)
}

function isExpired({ uses, sinceMs }: LibraryCache, nowMs: number): boolean {
  return uses >= LIBRARY_USES_MAX || nowMs - sinceMs > LIBRARY_AGE_MS_MAX
}

function isOutdated({ line, summary }: ArtifactState): boolean {
  const fields = ['versions', 'files', 'updatedMs'] as const
  const differs = fields.some((field) => (line?.[field] ?? 0) !== summary?.[field])
  return differs || countIndexed(summary) !== summary?.versions
}

/** Counts the versions that are indexed in the current format. */
function countIndexed(summary: ContentsSummary | undefined): number {
  return summary?.format === CONTENTS_FORMAT ? summary.versions - (summary.outdated ?? 0) : 0
}

/**
 * Counts the catalog's versions that need indexing. An outdated artifact in the catalog counts at
 * least one: if the version counts agree, the files of some version have changed.
 */
function countNotIndexed(artifact: ArtifactState): number {
  const { line, summary } = artifact
  if (line === undefined || !isOutdated(artifact)) return 0
  return Math.max(1, line.versions - countIndexed(summary))
}
