/**
 * Storage of the contents index. It shares the search index's map space and buckets.
 *
 *     contents-head:<artifact>                 the current writer
 *     contents-summary:<artifact>              how much of the artifact is indexed
 *     contents-version:<artifact>:<version>    the digests of the version's lists
 *     contents-list:<artifact>:<digest>        a list, which is one part of an analysis
 *     contents-files:<artifact>:<version>      the inventories of the version's fat jars
 *     holds:<g>:<a>:<v>:<artifact>:<digest>    posting: the list contains this library
 *     awaits:<a>:<v>:<artifact>:<digest>       posting: storing this version may change the list
 *     reads:<g>:<a>:<v>:<artifact>:<digest>    posting: this hosted version is an input
 *
 * `<artifact>` is `<directory>:<repository>`. A version's analysis is split into three lists:
 *
 * - Entries that carry the version's own number, such as the other modules of its build.
 * - All other entries. This list is long, and changes only when a dependency does, so many versions
 *   share one stored copy.
 * - The other inputs of the analysis, which change more often than its result.
 *
 * An unidentified jar has a `holds` posting with an empty groupId. A package of unidentified
 * classes has a `holds` posting for `*:<classesKeyOf>:<package>`.
 *
 * Entries stored by 0.4.0 have no `format`, so those versions are analysed again.
 */

import { hash } from 'node:crypto'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Component, GapWeight, Inventory } from '../../../api-types/contents.ts'
import { decodeJson, encodeJson } from '../../../base/json.ts'
import { type MapOperation, type MapSpace, VALUE_BYTES_MAX } from '../../../base/port.ts'
import { formatGav } from '../../model/coordinates.ts'
import { storeRefusal } from '../../model/refusal.ts'
import { BUCKETS, bucketOf, postingKey } from '../../search/index-store.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { orThrow, ReadFailure } from '../../store/read-failure.ts'
import { streamPages } from '../../store/walk.ts'
import type { Analysis, WithPlaces } from './analysis.ts'
import { AscendingScans, type Scanned } from './ascending-scans.ts'

/**
 * Index state of an artifact. `versions`, `files` and `updatedMs` equal the catalog's values when
 * the artifact is fully indexed.
 */
export type ContentsSummary = {
  readonly versions: number
  readonly files: number
  readonly updatedMs: number
  /** Number of versions that have gaps. */
  readonly incomplete: number
  /** Number of versions that are marked `isOpen`. */
  readonly open: number
  readonly format?: number
  /** Number of versions that are indexed in an older format. */
  readonly outdated?: number
  /** Number of versions that have only files outside the Maven layout. The catalog omits them. */
  readonly uncatalogued?: number
  readonly latest?: string | undefined
  readonly byWorstGap?: Readonly<Record<GapWeight, number>>
}

export type VersionEntry = {
  readonly format?: number
  readonly fingerprint: string
  /**
   * `files` and `updatedMs` cover the files in the Maven layout, as in the catalog. If there are
   * none, `updatedMs` covers all files.
   */
  readonly files: number
  readonly updatedMs: number
  readonly lists: readonly string[]
  readonly isIncomplete?: true
  readonly worstGap?: GapWeight
  /**
   * Set if the analysis has gaps or awaits a library, so that repeating it may give another result
   * even though its recorded inputs are unchanged.
   */
  readonly isOpen?: true
  readonly hasInventories?: true
  /**
   * Set if the inputs were stored. Without them the analysis cannot be validated, and is repeated.
   */
  readonly hasInputs?: true
  /** Set if the dependencies were resolved by Maven 4's rules. */
  readonly isMaven4?: true
}

export const SUMMARY = 'contents-summary:'
export const HOLDS = 'holds:'
export const AWAITS = 'awaits:'
export const READS = 'reads:'

export type PostingKind = typeof HOLDS | typeof AWAITS | typeof READS

/** Placeholder for the groupId in the postings of unidentified classes. */
export const CLASSES = '*'

const CLASSES_KEY =
  /^(?:(?:org\.(?:apache|eclipse|codehaus|jboss|glassfish)|(?:com|io)\.(?:github|gitlab)|net\.(?:sf|sourceforge)|[a-z]{2}\.(?:co|com|org|ac|gov)|[a-z]{2,3}|info|javax?|jakarta)\.)?[^.]*/

/** Returns the artifactId in a package's postings. Stored keys depend on it, so it is fixed. */
export function classesKeyOf(packageName: string): string {
  return CLASSES_KEY.exec(packageName)?.[0] ?? ''
}

export function summaryKey({ artifactDirectory, repository }: ArtifactKey): string {
  return `${SUMMARY}${artifactDirectory}:${repository}`
}

export function contentsKey(kind: 'version' | 'list' | 'files', key: ArtifactKey, detail: string) {
  return postingKey(`contents-${kind}`, key, detail)
}

/**
 * Splits an analysis into lists, keyed by digest. A list that might exceed `VALUE_BYTES_MAX` is
 * split further.
 */
export function listsOf(analysis: Analysis, version: string): Map<string, Analysis> {
  const isOwn = (it: { readonly version?: string | undefined; chain: readonly string[] }) =>
    it.version === version || it.chain.some((step) => step.includes(`-${version}.`))
  const components = analysis.components.map((it) => withoutVersion(it, version))
  const unidentified = analysis.unidentified.map((it) => withoutVersion(it, version))
  const { inputs = [], ...result } = analysis
  const { ownInputs, otherInputs } = Object.groupBy(inputs, (it) =>
    it.version === version ? 'ownInputs' : 'otherInputs',
  )
  const shared = {
    ...result,
    components: components.filter((it) => !isOwn(it)),
    unidentified: unidentified.filter((it) => !isOwn(it)),
  }
  const own = {
    ...EMPTY,
    components: components.filter(isOwn),
    unidentified: unidentified.filter(isOwn),
    inputs: ownInputs,
  }
  const inputLists = otherInputs ? [{ ...EMPTY, inputs: otherInputs }] : []
  const lists = [shared, own, ...inputLists].flatMap(splitToFit)
  return new Map(lists.map((list) => [listDigest(list), list]))
}

/** Length of a list's digest, in hex digits. */
const LIST_DIGEST_LENGTH = 16

function listDigest(list: Analysis): string {
  return hash('sha1', encodeJson(list), 'hex').slice(0, LIST_DIGEST_LENGTH)
}

const EMPTY: Analysis = { components: [], unidentified: [], gaps: [], awaited: [] }

/** Size limit of a list's JSON. It fits into a map value even if compression saves nothing. */
const LIST_BYTES_MAX = VALUE_BYTES_MAX - 1_024

function splitToFit(list: Analysis): Analysis[] {
  if (encodeJson(list).length <= LIST_BYTES_MAX) return [list]
  const half = <T>(all: readonly T[], side: number) => all.filter((_, at) => at % 2 === side)
  const { components, unidentified, gaps, awaited, inputs = [] } = list
  const libraries = [...Map.groupBy(components, formatGav).values()]
  const canSplit = [libraries, unidentified, gaps, awaited, inputs].some(({ length }) => length > 1)
  if (!canSplit) {
    return [
      {
        ...EMPTY,
        gaps: [{ text: 'the chain of dependencies that leads to a library is too long to store' }],
      },
    ]
  }
  return [0, 1].flatMap((side) =>
    splitToFit({
      components: half(libraries, side).flat(),
      unidentified: half(unidentified, side),
      gaps: half(gaps, side),
      awaited: half(awaited, side),
      inputs: half(inputs, side),
    }),
  )
}

/** Reassembles a version's analysis from its lists. */
export function joinLists(lists: readonly Analysis[], version: string): Analysis {
  return {
    components: lists.flatMap((it) => it.components).map((it) => withVersion(it, version)),
    unidentified: lists.flatMap((it) => it.unidentified).map((it) => withVersion(it, version)),
    gaps: lists.flatMap((it) => it.gaps),
    awaited: lists.flatMap((it) => it.awaited),
    inputs: lists.flatMap((it) => it.inputs ?? []),
  }
}

/**
 * Restores the version in a stored chain. A dependency that has the same version as the analysed
 * artifact is stored as `g:a:`.
 */
export function withVersion<T extends { chain: readonly string[] }>(item: T, version: string): T {
  return replaceStepSuffix(item, ':', `:${version}`)
}

/** Removes the version from the steps of a chain, so that versions can share a list. */
function withoutVersion<T extends { chain: readonly string[] }>(item: T, version: string): T {
  return replaceStepSuffix(item, `:${version}`, ':')
}

function replaceStepSuffix<T extends { chain: readonly string[] }>(
  item: T,
  from: string,
  to: string,
): T {
  const replaceSuffix = (step: string) =>
    step.endsWith(from) ? step.slice(0, -from.length) + to : step
  return { ...item, chain: item.chain.map(replaceSuffix) }
}

/** One occurrence of a library in a list. The value of a `holds` posting is an array of these. */
export type Occurrence = WithPlaces<Pick<Component, 'evidence' | 'chain'>>

/** Returns the operations that write a list's `holds`, `awaits` and `reads` postings. */
export function postingsOfList(key: ArtifactKey, digest: string, list: Analysis): MapOperation[] {
  const fileNameMatches = list.unidentified.flatMap(({ artifactId, version, chain, places }) =>
    artifactId && version
      ? { groupId: '', artifactId, version, evidence: 'file-name' as const, chain, places }
      : [],
  )
  const classes = list.unidentified.flatMap(({ packages = [], chain, places }) =>
    // In a posting for classes, the package name takes the place of the version.
    packages.map((packageName) => {
      const ids = { groupId: CLASSES, artifactId: classesKeyOf(packageName) }
      return { ...ids, version: packageName, evidence: 'file-name' as const, chain, places }
    }),
  )
  const holds = Array.from(
    Map.groupBy([...list.components, ...fileNameMatches, ...classes], formatGav),
    ([name, all]) => {
      const occurrences = all.map(
        ({ evidence, chain, places }): Occurrence => ({ evidence, chain, places }),
      )
      return { term: `${HOLDS}${name}`, value: encodeJson(occurrences) }
    },
  )
  const reads = new Set(
    list.inputs?.filter(({ isHosted }) => isHosted).map((it) => READS + formatGav(it)),
  )
  const triggers = [...list.awaited.map((name) => AWAITS + name), ...reads]
  const triggerPostings = triggers.map((term) => ({ term, value: new Uint8Array() }))
  return [...holds, ...triggerPostings].map(({ term, value }) => {
    return { kind: 'put', sortKey: postingKey(term, key, digest), value }
  })
}

export function compressJson(value: object): Uint8Array {
  return gzipSync(encodeJson(value))
}

/** Limit on the uncompressed size of a stored value. */
export const UNPACKED_BYTES_MAX = 16 * VALUE_BYTES_MAX

/** A scanned entry. `rest` is the part of its key after the prefix. */
/** Read access to the contents index. All methods reject with `ReadFailure`. */
export class ContentsStore {
  readonly #space: MapSpace

  constructor(space: MapSpace) {
    this.#space = space
  }

  async summary(key: ArtifactKey): Promise<ContentsSummary | undefined> {
    const value = await this.#get(key, summaryKey(key))
    return value && decodeJson<ContentsSummary>(value)
  }

  /** Reads a version's analysis. Returns undefined if a newer analysis has replaced its lists. */
  async analysis(
    key: ArtifactKey,
    version: string,
    entry: VersionEntry,
  ): Promise<Analysis | undefined> {
    const lists = await Promise.all(entry.lists.map((digest) => this.list(key, digest)))
    return lists.every((list) => list !== undefined) ? joinLists(lists, version) : undefined
  }

  async version(key: ArtifactKey, version: string): Promise<VersionEntry | undefined> {
    const value = await this.#get(key, contentsKey('version', key, version))
    return value && decodeJson<VersionEntry>(value)
  }

  async versions(key: ArtifactKey): Promise<Map<string, VersionEntry>> {
    const entries = await this.entriesOf(key, 'version')
    return new Map(entries.map(({ rest, value }) => [rest, decodeJson<VersionEntry>(value)]))
  }

  list(key: ArtifactKey, digest: string): Promise<Analysis | undefined> {
    return this.#readCompressed('list', key, digest)
  }

  /** Returns a version's stored inventories, each with the SHA-256 of its file. */
  async inventories(key: ArtifactKey, version: string): Promise<readonly [string, Inventory][]> {
    return (await this.#readCompressed<[string, Inventory][]>('files', key, version)) ?? []
  }

  async #readCompressed<T>(
    kind: 'list' | 'files',
    key: ArtifactKey,
    name: string,
  ): Promise<T | undefined> {
    const value = await this.#get(key, contentsKey(kind, key, name))
    return value && decodeJson<T>(gunzipSync(value, { maxOutputLength: UNPACKED_BYTES_MAX }))
  }

  /** Returns the artifact's entries of one kind. `rest` is the version or the digest. */
  entriesOf(key: ArtifactKey, kind: 'version' | 'list') {
    return this.#scan(bucketOf(key.artifactDirectory), contentsKey(kind, key, ''), (it) => it)
  }

  /**
   * Maps the entries with `prefix` in all buckets through `read`, and omits undefined results. Raw
   * entries are released page by page, because there may be one for every artifact.
   */
  async scanAllBuckets<T>(prefix: string, read: (entry: Scanned) => T | undefined): Promise<T[]> {
    return (await Promise.all(BUCKETS.map((bucket) => this.#scan(bucket, prefix, read)))).flat()
  }

  ascendingScans(kind: PostingKind, firstPageEntries?: number): AscendingScans {
    return new AscendingScans(this.#space, kind, firstPageEntries)
  }

  async #scan<T>(
    bucket: string,
    prefix: string,
    read: (entry: Scanned) => T | undefined,
  ): Promise<T[]> {
    const found: T[] = []
    for await (const page of streamPages(this.#space, bucket, prefix)) {
      for (const { sortKey, value } of orThrow(page)) {
        const mapped = read({ rest: sortKey.slice(prefix.length), value })
        if (mapped !== undefined) found.push(mapped)
      }
    }
    return found
  }

  async #get({ artifactDirectory }: ArtifactKey, sortKey: string): Promise<Uint8Array | undefined> {
    const found = await this.#space.get(bucketOf(artifactDirectory), sortKey)
    if (!found.ok) throw new ReadFailure(storeRefusal(found.error))
    return found.value?.value
  }
}
