/**
 * The index of contents. It lies beside the search index, in its space and its buckets.
 *
 *     contents-head:<artifact>                    who writes
 *     contents-summary:<artifact>                 how much of the artifact is indexed
 *     contents-version:<artifact>:<version>       the digests of the version's lists
 *     contents-list:<artifact>:<digest>           a part of an analysis
 *     contents-files:<artifact>:<version>         the inventories of its fat files
 *     holds:<g>:<a>:<v>:<artifact>:<digest>       a posting: how the list has the library
 *     awaits:<a>:<v>:<artifact>:<digest>          a posting: the list may change with that version
 *     reads:<g>:<a>:<v>:<artifact>:<digest>       a posting: that hosted version is an input
 *
 * `<artifact>` is `<directory>:<repository>`. A version has two lists: one with what is named
 * after its own version, such as the other modules of its build, and one with all the rest. That
 * one is long, and the same until a dependency changes, so it is stored once for many versions.
 * A third list has the inputs of the analysis, which change more often than its result.
 * An unidentified jar has a `holds` posting with an empty group, and a package of unknown classes
 * one as `*:<organisation>:<package>`.
 *
 * A node of 0.4.0 reads all of this, and ignores the newer fields. What it writes lacks `format`,
 * and is read again.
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
import { pagesIn } from '../../store/walk.ts'
import type { Analysis, Placed } from './analysis.ts'
import { organisationOf } from './names.ts'

/** `versions`, `files` and `updatedMs` equal those in the catalog when all is indexed. */
export type Summary = {
  readonly versions: number
  readonly files: number
  readonly updatedMs: number
  readonly incomplete: number
  readonly open: number
  readonly format?: number
  /** The versions that have an older format. */
  readonly outdated?: number
  /** The versions without any Maven file name, which the catalog does not count. */
  readonly uncatalogued?: number
  readonly latest?: string | undefined
  readonly byWorstGap?: Readonly<Record<GapWeight, number>>
}

export type VersionEntry = {
  readonly format?: number
  readonly fingerprint: string
  /** These two are of the files with Maven names, as in the catalog. Without any, the time is of all. */
  readonly files: number
  readonly updatedMs: number
  readonly lists: readonly string[]
  readonly isIncomplete?: true
  readonly worstGap?: GapWeight
  /** Its analysis may change although its files do not. */
  readonly isOpen?: true
  readonly hasInventories?: true
  /** Without its inputs an analysis cannot be validated, and is repeated. */
  readonly hasInputs?: true
}

export const SUMMARY = 'contents-summary:'
export const HOLDS = 'holds:'
export const AWAITS = 'awaits:'
export const READS = 'reads:'

export type PostingKind = typeof HOLDS | typeof AWAITS | typeof READS

/** In place of a group, in the postings of unknown classes. */
export const CLASSES = '*'

export function summaryKey({ artifactDirectory, repository }: ArtifactKey): string {
  return `${SUMMARY}${artifactDirectory}:${repository}`
}

export function contentsKey(kind: 'version' | 'list' | 'files', key: ArtifactKey, detail: string) {
  return postingKey(`contents-${kind}`, key, detail)
}

/** Each is at most `VALUE_BYTES_MAX` when packed; longer ones are cut in halves. By digest. */
export function listsOf(analysis: Analysis, version: string): Map<string, Analysis> {
  const isOwn = (it: { readonly version?: string | undefined; chain: readonly string[] }) =>
    it.version === version || it.chain.some((step) => step.includes(`-${version}.`))
  const components = analysis.components.map((it) => mapChain(it, `:${version}`, ':'))
  const unidentified = analysis.unidentified.map((it) => mapChain(it, `:${version}`, ':'))
  const { inputs = [], ...result } = analysis
  const { ofOwn, ofOthers } = Object.groupBy(inputs, (it) =>
    it.version === version ? 'ofOwn' : 'ofOthers',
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
    inputs: ofOwn,
  }
  const lists = [shared, own, ...(ofOthers ? [{ ...EMPTY, inputs: ofOthers }] : [])].flatMap(
    fitting,
  )
  return new Map(lists.map((list) => [hash('sha1', encodeJson(list), 'hex').slice(0, 16), list]))
}

const EMPTY: Analysis = { components: [], unidentified: [], gaps: [], awaited: [] }

/** Text of this length fits even if nothing is gained by packing it. */
const LIST_BYTES_MAX = VALUE_BYTES_MAX - 1_024

function fitting(list: Analysis): Analysis[] {
  if (encodeJson(list).length <= LIST_BYTES_MAX) return [list]
  const half = <T>(all: readonly T[], side: number) => all.filter((_, at) => at % 2 === side)
  const { components, unidentified, gaps, awaited, inputs = [] } = list
  const libraries = [...Map.groupBy(components, formatGav).values()]
  if ([libraries, unidentified, gaps, awaited, inputs].every(({ length }) => length <= 1)) {
    return [
      {
        ...EMPTY,
        gaps: [{ text: 'the chain of dependencies that leads to a library is too long to store' }],
      },
    ]
  }
  return [0, 1].flatMap((side) =>
    fitting({
      components: half(libraries, side).flat(),
      unidentified: half(unidentified, side),
      gaps: half(gaps, side),
      awaited: half(awaited, side),
      inputs: half(inputs, side),
    }),
  )
}

/** The analysis of a version from its lists. */
export function joinLists(lists: readonly Analysis[], version: string): Analysis {
  return {
    components: lists.flatMap((it) => it.components).map((it) => withVersion(it, version)),
    unidentified: lists.flatMap((it) => it.unidentified).map((it) => withVersion(it, version)),
    gaps: lists.flatMap((it) => it.gaps),
    awaited: lists.flatMap((it) => it.awaited),
    inputs: lists.flatMap((it) => it.inputs ?? []),
  }
}

/** In a stored chain, a dependency with the version of its holder is written `g:a:`. */
export function withVersion<T extends { chain: readonly string[] }>(item: T, version: string): T {
  return mapChain(item, ':', `:${version}`)
}

function mapChain<T extends { chain: readonly string[] }>(item: T, from: string, to: string): T {
  const mapped = (step: string) => (step.endsWith(from) ? step.slice(0, -from.length) + to : step)
  return { ...item, chain: item.chain.map(mapped) }
}

/** How a list has one library: the value of a `holds` posting. */
export type Way = Placed<Pick<Component, 'evidence' | 'chain'>>

export function postingsOfList(key: ArtifactKey, digest: string, list: Analysis): MapOperation[] {
  const named = list.unidentified.flatMap(({ artifactId, version, chain, places }) =>
    artifactId && version
      ? { groupId: '', artifactId, version, evidence: 'file-name' as const, chain, places }
      : [],
  )
  const classes = list.unidentified.flatMap(({ packages = [], chain, places }) =>
    packages.map((version) => {
      const ids = { groupId: CLASSES, artifactId: organisationOf(version) }
      return { ...ids, version, evidence: 'file-name' as const, chain, places }
    }),
  )
  const holds = Array.from(
    Map.groupBy([...list.components, ...named, ...classes], formatGav),
    ([name, all]) => {
      const ways = all.map(({ evidence, chain, places }): Way => ({ evidence, chain, places }))
      return { term: `${HOLDS}${name}`, value: encodeJson(ways) }
    },
  )
  const reads = new Set(
    list.inputs?.filter(({ isHosted }) => isHosted).map((it) => READS + formatGav(it)),
  )
  const triggers = [...list.awaited.map((name) => AWAITS + name), ...reads]
  const empty = triggers.map((term) => ({ term, value: new Uint8Array() }))
  return [...holds, ...empty].map(({ term, value }) => {
    return { kind: 'put', sortKey: postingKey(term, key, digest), value }
  })
}

export function pack(value: object): Uint8Array {
  return gzipSync(encodeJson(value))
}

/** No packed value was longer. */
export const UNPACKED_BYTES_MAX = 16 * VALUE_BYTES_MAX

/** An entry, with what follows the scanned prefix in its key. */
type Scanned = { readonly rest: string; readonly value: Uint8Array }

/** Reads the index. Rejects with `ReadFailure`. */
export class ContentsStore {
  readonly #space: MapSpace

  constructor(space: MapSpace) {
    this.#space = space
  }

  async summary(key: ArtifactKey): Promise<Summary | undefined> {
    const value = await this.#get(key, summaryKey(key))
    return value && decodeJson<Summary>(value)
  }

  /** Undefined when the version was analysed again meanwhile. */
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
    const entries = await this.below(key, 'version')
    return new Map(entries.map(({ rest, value }) => [rest, decodeJson<VersionEntry>(value)]))
  }

  list(key: ArtifactKey, digest: string): Promise<Analysis | undefined> {
    return this.#unpacked('list', key, digest)
  }

  /** By the SHA-256 of their files. */
  async inventories(key: ArtifactKey, version: string): Promise<readonly [string, Inventory][]> {
    return (await this.#unpacked<[string, Inventory][]>('files', key, version)) ?? []
  }

  async #unpacked<T>(
    kind: 'list' | 'files',
    key: ArtifactKey,
    name: string,
  ): Promise<T | undefined> {
    const value = await this.#get(key, contentsKey(kind, key, name))
    return value && decodeJson<T>(gunzipSync(value, { maxOutputLength: UNPACKED_BYTES_MAX }))
  }

  /** The artifact's entries of one kind. `rest` is the version or the digest. */
  below(key: ArtifactKey, kind: 'version' | 'list') {
    return this.#scan(bucketOf(key.artifactDirectory), contentsKey(kind, key, ''), (it) => it)
  }

  /**
   * What `read` makes of the entries of all buckets whose key begins with `prefix`, unless that is
   * undefined. The entries themselves are dropped page by page, since each artifact may have one.
   */
  async everywhere<T>(prefix: string, read: (entry: Scanned) => T | undefined): Promise<T[]> {
    return (await Promise.all(BUCKETS.map((bucket) => this.#scan(bucket, prefix, read)))).flat()
  }

  /**
   * Those of the names that have a posting of this kind: an artifactId for `AWAITS`, and else
   * `g:a` or `g:a:v`. It skips over the names that lie between two keys.
   */
  async withPostings(kind: PostingKind, names: Iterable<string>): Promise<string[]> {
    const prefixes = Array.from(names, (name) => `${kind}${name}:`).sort()
    const found = new Set<string>()
    const search = async (bucket: string) => {
      let next = ''
      for (const prefix of prefixes) {
        if (found.has(prefix)) continue
        if (next < prefix) {
          const page = await this.#space.scan(bucket, kind, { after: prefix, limit: 1 })
          if (!page.ok) throw new ReadFailure(storeRefusal(page.error))
          const [entry] = page.value.entries
          if (entry === undefined) return
          next = entry.sortKey
        }
        if (next.startsWith(prefix)) found.add(prefix)
      }
    }
    await Promise.all(BUCKETS.map(search))
    return prefixes.filter((it) => found.has(it)).map((it) => it.slice(kind.length, -1))
  }

  async #scan<T>(
    bucket: string,
    prefix: string,
    read: (entry: Scanned) => T | undefined,
  ): Promise<T[]> {
    const found: T[] = []
    for await (const page of pagesIn(this.#space, bucket, prefix)) {
      for (const { sortKey, value } of orThrow(page)) {
        const made = read({ rest: sortKey.slice(prefix.length), value })
        if (made !== undefined) found.push(made)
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
