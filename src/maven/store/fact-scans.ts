/** Fills the views of `fact-views.ts` from the map, a page at a time. */
import type { Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { summarizeVersion, type VersionSummary } from '../model/metadata/metadata.ts'
import type { RecentFacts } from '../model/metadata/recent-builds.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import { decodeFactEntry, versionOfKey } from './fact-entry.ts'
import { FilesView, OpenReleases, RecentView, type ScannedVersions } from './fact-views.ts'
import type { ArtifactKey } from './partition-key.ts'
import { completeKey, isFileKey, reservationKey } from './record.ts'
import type { ArtifactStore, Entry } from './store.ts'
import { partitionKeyOfArtifact, type ReadView } from './view-cache.ts'

type Scanned = Promise<Result<ReadView<RecentFacts>, Refusal>>

export async function scanArtifact(store: ArtifactStore, artifact: ArtifactKey): Scanned {
  const { artifactDirectory } = artifact
  const view = new FilesView(artifactDirectory)
  const scanned = await store.scan(
    partitionKeyOfArtifact(artifact),
    `${artifactDirectory}/`,
    (entry) => view.apply(decodeFactEntry(artifactDirectory, entry)),
  )
  return scanned.ok ? ok({ view, version: scanned.value.version }) : scanned
}

/** Reads the marks and files of one version into an empty view. */
export async function scanVersion(
  store: ArtifactStore,
  artifact: ArtifactKey,
  version: string,
  view: FilesView,
): Scanned {
  const { artifactDirectory } = artifact
  const partitionKey = partitionKeyOfArtifact(artifact)
  const add = (entry: Pick<Entry, 'sortKey' | 'value'>) => {
    if (view.dependsOn(entry.sortKey)) view.apply(decodeFactEntry(artifactDirectory, entry))
  }
  const partitionVersion = await store.artifacts.version(partitionKey)
  if (!partitionVersion.ok) return err(storeRefusal(partitionVersion.error))
  if (isSnapshot(version)) {
    // Each build has its own mark, in which a timestamp and build number replace `SNAPSHOT`.
    const markPrefix = completeKey(artifactDirectory, version.slice(0, -'SNAPSHOT'.length))
    const marks = await store.scan(partitionKey, markPrefix, add)
    if (!marks.ok) return marks
  }
  const markKeys = isSnapshot(version) ? [] : [completeKey(artifactDirectory, version)]
  for (const sortKey of [...markKeys, reservationKey({ artifactDirectory, version })]) {
    const found = await store.artifacts.get(partitionKey, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value !== undefined) add({ sortKey, value: found.value.value })
  }
  const files = await store.scan(partitionKey, `${artifactDirectory}/${version}/`, add)
  return files.ok ? ok({ view, version: partitionVersion.value }) : files
}

/** Summarizes all versions of an artifact, with a few builds in memory at a time. */
export async function scanVersions(
  store: ArtifactStore,
  artifact: ArtifactKey,
): Promise<Result<ScannedVersions & { readonly version: Version }, Refusal>> {
  const { artifactDirectory } = artifact
  const partitionKey = partitionKeyOfArtifact(artifact)
  const prefix = `${artifactDirectory}/`
  const firstPage = await store.artifacts.scan(partitionKey, prefix)
  if (!firstPage.ok) return err(storeRefusal(firstPage.error))
  const { entries, next, version } = firstPage.value
  const isSinglePage = next === undefined
  const marks = isSinglePage
    ? ok(entries.filter(({ sortKey }) => !isFileKey(sortKey)))
    : await scanMarks(store, artifact)
  if (!marks.ok) return marks
  const summaries = new SummaryBuilder(artifactDirectory, marks.value)
  if (isSinglePage) {
    for (const entry of entries) summaries.add(entry)
  } else {
    const scanned = await store.scan(partitionKey, prefix, (entry) => summaries.add(entry))
    if (!scanned.ok) return scanned
  }
  return ok({ ...summaries.finish(), version })
}

async function scanMarks(
  store: ArtifactStore,
  artifact: ArtifactKey,
): Promise<Result<readonly Entry[], Refusal>> {
  const { artifactDirectory } = artifact
  const scan = (prefix: string) =>
    store.scan(partitionKeyOfArtifact(artifact), prefix, (entry) => entry)
  const complete = await scan(completeKey(artifactDirectory, ''))
  if (!complete.ok) return complete
  const reserved = await scan(reservationKey({ artifactDirectory, version: undefined }))
  return reserved.ok ? ok([...complete.value.entries, ...reserved.value.entries]) : reserved
}

/**
 * Builds version summaries from an artifact's entries. Entries must be added in key order, so that
 * the files of a version are adjacent.
 */
class SummaryBuilder {
  #entryCount = 0
  readonly #artifactDirectory: string
  readonly #marks: ReadonlyMap<string | undefined, readonly Entry[]>
  readonly #versions = new Map<string, VersionSummary>()
  readonly #open = new OpenReleases()
  #current: { readonly version: string; readonly view: RecentView } | undefined

  constructor(artifactDirectory: string, marks: readonly Entry[]) {
    this.#artifactDirectory = artifactDirectory
    this.#marks = Map.groupBy(marks, ({ sortKey }) => versionOfKey(artifactDirectory, sortKey))
  }

  add(entry: Entry): void {
    const directory = this.#artifactDirectory
    this.#entryCount++
    const version = isFileKey(entry.sortKey) ? versionOfKey(directory, entry.sortKey) : undefined
    if (version === undefined) return
    if (this.#current?.version !== version) {
      this.#summarizeCurrent()
      const view = new RecentView(directory, version)
      for (const mark of this.#marks.get(version) ?? [])
        view.apply(decodeFactEntry(directory, mark))
      this.#current = { version, view }
    }
    this.#current.view.apply(decodeFactEntry(directory, entry))
  }

  finish(): ScannedVersions {
    this.#summarizeCurrent()
    const versions = this.#versions
    const marked = [...this.#marks.keys()].filter((version) => version !== undefined)
    const unsummarized = marked.filter((version) => !versions.has(version))
    return { versions, unsummarized, open: this.#open, entries: this.#entryCount }
  }

  #summarizeCurrent(): void {
    if (this.#current === undefined) return
    const { version, view } = this.#current
    const facts = view.value
    if (facts.files.length > 0) this.#versions.set(version, summarizeVersion(version, facts))
    if (this.#versions.get(version)?.isNamed === false) this.#open.add(version, view)
  }
}
