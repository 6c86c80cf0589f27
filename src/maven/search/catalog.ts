/**
 * The part of the index that lists all artifacts. It serves word searches and browsing. Each bucket
 * (partition key) of the index holds several *shards*, which are values with one line per artifact.
 */
import { text, utf8 } from '../../base/bytes.ts'
import { type MapSpace, VALUE_BYTES_MAX, type Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { isSameVersion } from '../../base/write-version.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { type Stream, streamPages } from '../store/walk.ts'
import { BUCKETS, CATALOG } from './index-store.ts'

/**
 * A catalog line: one artifact in one repository. A line with `versions` of 0 describes a
 * directory's files that are outside Maven's layout.
 */
export type CatalogEntry = ArtifactKey & {
  /** The highest release, or the highest SNAPSHOT if there is no release. */
  readonly latest: string
  readonly versions: number
  readonly files: number
  readonly bytes: number
  readonly updatedMs: number
  readonly name: string
  readonly description: string
}

/** A catalog entry with lowercase copies of its texts, against which searches match. */
export type StoredCatalogEntry = CatalogEntry & {
  readonly groupText: string
  readonly artifactText: string
  readonly proseText: string
}

type Shard = { readonly version: Version; readonly lines: readonly StoredCatalogEntry[] }
type Bucket = { readonly version: Version; readonly shards: ReadonlyMap<string, Shard> }

/**
 * Idle time after which the catalog is dropped from memory. It is longer than a user's pause while
 * typing a search.
 */
const IDLE_MS = 20_000

/** Reads the catalog, and caches it in memory while searches keep arriving. */
export class Catalog {
  readonly #space: MapSpace
  readonly #sleep: (ms: number) => Promise<void>
  readonly #buckets = new Map<string, Bucket>()
  readonly #reads = new SingleFlight<Result<Bucket, Refusal>>()
  #uses = 0

  constructor(space: MapSpace, sleep: (ms: number) => Promise<void>) {
    this.#space = space
    this.#sleep = sleep
  }

  /** Calls `visit` for each current entry, in no particular order. */
  async forEach(visit: (entry: StoredCatalogEntry) => void): Promise<Result<void, Refusal>> {
    this.#uses += 1
    if (this.#uses === 1) void this.#forgetWhenIdle()
    const reads = BUCKETS.map((bucket) => this.#reads.run(bucket, () => this.#read(bucket)))
    for (const bucket of await Promise.all(reads)) {
      if (!bucket.ok) return bucket
      for (const { lines } of bucket.value.shards.values()) {
        for (const line of lines) visit(line)
      }
    }
    return ok(undefined)
  }

  async select(
    matches: (entry: StoredCatalogEntry) => boolean,
  ): Promise<Result<StoredCatalogEntry[], Refusal>> {
    const selected: StoredCatalogEntry[] = []
    const visited = await this.forEach((entry) => {
      if (matches(entry)) selected.push(entry)
    })
    return visited.ok ? ok(selected) : visited
  }

  /** Loads the catalog unless it is in memory. Errors are ignored; the next read reports them. */
  async preload(): Promise<void> {
    if (this.#buckets.size === 0) await this.forEach(() => {})
  }

  async #read(name: string): Promise<Result<Bucket, Refusal>> {
    const version = await this.#space.version(name)
    if (!version.ok) return err(storeRefusal(version.error))
    const cached = this.#buckets.get(name)
    if (cached !== undefined && isSameVersion(cached.version, version.value)) return ok(cached)
    const shards = new Map<string, Shard>()
    for await (const page of streamPages(this.#space, name, CATALOG)) {
      if (!page.ok) return page
      for (const { sortKey, value, version } of page.value) {
        const before = cached?.shards.get(sortKey)
        const isSame = before !== undefined && isSameVersion(before.version, version)
        shards.set(sortKey, isSame ? before : { version, lines: rowsOf(value).map(parseLine) })
      }
    }
    const bucket = { version: version.value, shards }
    this.#buckets.set(name, bucket)
    return ok(bucket)
  }

  async #forgetWhenIdle(): Promise<void> {
    let usesAtLastCheck = 0
    while (usesAtLastCheck !== this.#uses) {
      usesAtLastCheck = this.#uses
      await this.#sleep(IDLE_MS)
    }
    this.#uses = 0
    this.#buckets.clear()
  }
}

/** Yields the catalog shard by shard, without caching it. */
export async function* catalogShards(space: MapSpace): Stream<readonly CatalogEntry[]> {
  for (const bucket of BUCKETS) {
    for await (const page of streamPages(space, bucket, CATALOG)) {
      if (!page.ok) return yield page
      for (const { value } of page.value) yield ok(rowsOf(value).map(parseLine))
    }
  }
}

/**
 * Returns the shard with the artifact's lines replaced by `lines`. If the result is too large, all
 * names and descriptions are dropped. Returns undefined if it is still too large.
 */
export function withLines(
  shard: Uint8Array | undefined,
  { artifactDirectory, repository }: ArtifactKey,
  lines: readonly CatalogEntry[],
): Uint8Array | undefined {
  const artifactPrefix = `${artifactDirectory}\t${repository}\t`
  const others =
    shard === undefined ? [] : rowsOf(shard).filter((row) => !row.startsWith(artifactPrefix))
  const rows = [...others, ...lines.map(formatLine)]
  const whole = utf8(rows.join('\n'))
  if (whole.length <= VALUE_BYTES_MAX) return whole
  const bareRows = rows.map((row) => row.split('\t', FIELDS_WITHOUT_PROSE).join('\t'))
  const bare = utf8(bareRows.join('\n'))
  return bare.length <= VALUE_BYTES_MAX ? bare : undefined
}

/** Number of fields in a line before the name and the description. */
const FIELDS_WITHOUT_PROSE = 7

/** Length limits of the name and the description. Each fills about one line of a web page. */
const NAME_LENGTH_MAX = 80
const DESCRIPTION_LENGTH_MAX = 200

/** Formats a tab-separated line. Paths have no control characters, so they need no escaping. */
function formatLine(line: CatalogEntry): string {
  const { artifactDirectory, repository, latest, versions, files, bytes, updatedMs } = line
  const name = clip(line.name, NAME_LENGTH_MAX)
  const description = clip(line.description, DESCRIPTION_LENGTH_MAX)
  return [
    artifactDirectory,
    repository,
    latest,
    versions,
    files,
    bytes,
    updatedMs,
    name,
    description,
  ].join('\t')
}

function clip(prose: string, lengthMax: number): string {
  const line = prose.replace(/[\s\p{Cc}]+/gu, ' ').trim()
  return line.length <= lengthMax ? line : `${line.slice(0, lengthMax - 1).toWellFormed()}…`
}

function rowsOf(shard: Uint8Array): string[] {
  return shard.length === 0 ? [] : text(shard).split('\n')
}

function parseLine(row: string): StoredCatalogEntry {
  const fields = row.split('\t')
  const [artifactDirectory = '', repository = '', latest = '', versions, files, bytes, updatedMs] =
    fields
  const [name = '', description = ''] = fields.slice(FIELDS_WITHOUT_PROSE)
  const slash = artifactDirectory.lastIndexOf('/')
  const groupPath = slash < 0 ? '' : artifactDirectory.slice(0, slash)
  return {
    artifactDirectory,
    repository,
    latest,
    versions: Number(versions),
    files: Number(files),
    bytes: Number(bytes),
    updatedMs: Number(updatedMs),
    name,
    description,
    groupText: groupPath.replaceAll('/', '.').toLowerCase(),
    artifactText: artifactDirectory.slice(slash + 1).toLowerCase(),
    proseText: `${name}\t${description}`.toLowerCase(),
  }
}
