import { boundedMap } from '../../base/bounded-map.ts'
import { concat } from '../../base/bytes.ts'
import type { Digest } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { MetadataPath } from '../model/layout.ts'
import { type Metadata, storedMetadata } from '../model/metadata/metadata.ts'
import { parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { redirectTarget } from '../repositories/redirect-target.ts'
import type { ProxyRepository, Repositories } from '../repositories/repository.ts'
import { readContent } from '../store/content.ts'
import type { FactSource } from '../store/facts.ts'
import { budgeted } from '../store/heap-budget.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { ArrivingFile } from './arriving-file.ts'
import type { OfflineAnswers } from './offline-answers.ts'
import { placeOf, type UpstreamCopies } from './upstream-copies.ts'

type UpstreamMetadataParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly repositories: Repositories
  readonly copies: UpstreamCopies
  readonly offline: OfflineAnswers
}

/** One upstream's `maven-metadata.xml`, before any rule is applied. */
export type Listing = {
  readonly proxy: ProxyRepository
  readonly metadata: Metadata
  /** The URL to which the upstream redirected, as in the record's `Origin`. */
  readonly redirectedTo?: string | undefined
}

/** The result of reading a listing. The value is undefined if the upstream has no such file. */
export type ListingResult = Result<Listing | undefined, Refusal>

/** Memory limit for parsed metadata files. Most take a few kilobytes. */
const PARSED_BYTES_MAX = 64 * 1_024 * 1_024

/** Measured memory of a parsed file without its versions, and per byte of its text. */
const ENTRY_BYTES = 1_024
const PARSED_BYTES_PER_BYTE = 2.5

type Parsed = { readonly sha256: Digest; readonly metadata: Metadata; readonly sizeBytes: number }

/** Fetches and parses the metadata of single upstreams. */
export class UpstreamMetadata {
  readonly #parts: UpstreamMetadataParts
  readonly #parsed = boundedMap<string, Parsed>(
    budgeted('upstreamMetadata', PARSED_BYTES_MAX),
    (it) => it.sizeBytes,
  )

  constructor(parts: UpstreamMetadataParts) {
    this.#parts = parts
  }

  async read(proxy: ProxyRepository, layout: MetadataPath): Promise<ListingResult> {
    const { copies, repositories } = this.#parts
    if (proxy.offline) return this.#readOffline(proxy, layout)
    const opened = await copies.open(proxy, layout)
    if (!opened.ok) return opened
    if (opened.value.kind === 'arriving') return readUnstored(proxy, opened.value)
    const copy = opened.value.kind === 'copied' ? await this.readCopy(proxy, layout) : ok(undefined)
    if (!copy.ok) return copy
    const target = copy.value
      ? redirectTarget(repositories, proxy, copy.value.redirectedTo)
      : copies.excludedBy(proxy, layout)
    return target?.proxy.offline ? this.#readOffline(proxy, layout) : copy
  }

  /** Lists the versions of which the proxy has cached files. */
  async listCached(proxy: ProxyRepository, layout: MetadataPath): Promise<ListingResult> {
    if (proxy.offline) return this.#readOffline(proxy, layout)
    const facts = await this.#parts.facts.of(proxy.name, layout.artifactDirectory)
    return facts.ok ? ok({ proxy, metadata: storedMetadata(facts.value.files) }) : facts
  }

  /**
   * Lists the locally available versions, so that ranges resolve to versions that can be served.
   */
  async #readOffline(proxy: ProxyRepository, layout: MetadataPath): Promise<ListingResult> {
    const copy = await this.readCopy(proxy, layout)
    if (!copy.ok) return copy
    const local = await this.#parts.offline.metadata(proxy, layout, copy.value?.metadata)
    return local.ok ? ok(local.value && { proxy, metadata: local.value }) : local
  }

  /**
   * Reads the stored copy, however old it is. Removes the files of newly listed versions from the
   * negative cache.
   */
  async readCopy(proxy: ProxyRepository, layout: MetadataPath): Promise<ListingResult> {
    const { store, copies } = this.#parts
    const place = placeOf(proxy, layout)
    const found = await store.file(place)
    if (!found.ok) return found
    if (found.value === undefined) return ok(undefined)
    const { sums, origin } = found.value.record
    const redirectedTo = origin?.redirectedTo
    const key = `${place.partitionKey} ${place.path}`
    const cached = this.#parsed.get(key)
    if (cached?.sha256 === sums.sha256)
      return ok({ proxy, metadata: cached.metadata, redirectedTo })
    const source = await store.readSource(place, found.value)
    if (!source.ok) return source
    const bytes = await readContent(store.blobs, source.value)
    if (!bytes.ok) return bytes
    const parsed = parse(bytes.value)
    if (!parsed.ok) return parsed
    const metadata = parsed.value
    const previousVersions = new Set(cached?.metadata.versions)
    const newVersions = metadata.versions.filter((version) => !previousVersions.has(version))
    copies.forgetMissingVersions(proxy, layout.artifactDirectory, newVersions)
    const sizeBytes = ENTRY_BYTES + PARSED_BYTES_PER_BYTE * bytes.value.length
    this.#parsed.set(key, { sha256: sums.sha256, metadata, sizeBytes })
    return ok({ proxy, metadata, redirectedTo })
  }
}

/** Reads metadata that could not be stored because the disk is full. Its body is in memory. */
async function readUnstored(
  proxy: ProxyRepository,
  { body, redirectedTo }: ArrivingFile,
): Promise<ListingResult> {
  const pieces: Uint8Array[] = []
  for await (const piece of body.read({ start: 0, end: body.sizeBytes })) pieces.push(piece)
  const parsed = parse(concat(pieces))
  return parsed.ok ? ok({ proxy, metadata: parsed.value, redirectedTo }) : parsed
}

function parse(bytes: Uint8Array): Result<Metadata, Refusal> {
  const parsed = parseMetadataHint(bytes)
  return parsed.ok ? parsed : err(refusal('corrupt', parsed.error.detail))
}
