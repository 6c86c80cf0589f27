/**
 * Stores the needs of each kept version, so that the next cleanup does not parse its POM again.
 *
 * Invariant: the result of a cleanup does not depend on what earlier runs have stored. Each entry
 * has a digest of its inputs: the version's POM and module files, all parents and BOMs, and the
 * service jar that parsed them. An entry is used only if the current records give the same digest,
 * and none of the organisations whose needs it omits has hosted files. Writers never have to
 * invalidate entries, so older releases, restores and lost writes are harmless. Incomplete results
 * are never stored.
 */
import { gunzipSync, gzipSync } from 'node:zlib'
import { bytesToFree } from '../../../base/disk-shortage.ts'
import { sha256Hex } from '../../../base/hash.ts'
import { decodeJson, encodeJson } from '../../../base/json.ts'
import { type DistributedMap, type MapSpace, OPERATIONS_MAX } from '../../../base/port.ts'
import { ok, type Result } from '../../../base/result.ts'
import { SEARCH_SPACE } from '../../../base/stored-names.ts'
import type { Hosting, InlineContext } from '../../../slice/index.ts'
import { type Need, need, type Role } from '../../dependencies/needs.ts'
import type { Descriptors } from '../../dependencies/stored-descriptors.ts'
import type { Needs, StoredNeeds, StoredVersion } from '../../dependencies/stored-needs.ts'
import type { Refusal } from '../../model/refusal.ts'
import { bucketOf, cleanupNeedsKey } from '../../search/index-store.ts'
import { decodeRecord, isQuarantined } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import { type Organisations, selectNeeds } from './need-filter.ts'

export type NeedsCacheParts = {
  readonly store: ArtifactStore
  readonly map: DistributedMap
  readonly context: Partial<Pick<InlineContext, 'identity'>>
  readonly hosting: Hosting | undefined
}

/** The stored form of a need. */
type Row = readonly [
  groupId: string,
  artifactId: string,
  version: string,
  role: Role,
  isTransitive: boolean,
]

/** A stored entry. `poms` holds the coordinates of the parents and BOMs. */
type CacheEntry = {
  readonly digest: string
  readonly poms: readonly string[]
  readonly rows: readonly Row[]
  /** The organisations whose needs are not among the rows. */
  readonly omitted: readonly string[]
}

/** Entries up to this size are not worth compressing. */
const PLAIN_BYTES_MAX = 1_000
const GZIP_FIRST_BYTE = 0x1f

/** Entry size limit, enough for about 2,000 needs. A version with more is parsed on every run. */
const ENTRY_BYTES_MAX = 16 * 1_024

/**
 * Decompressed size limit, which allows for a higher ratio than coordinates usually reach. A larger
 * entry counts as missing.
 */
const UNPACKED_BYTES_MAX = 64 * ENTRY_BYTES_MAX

/** The cache as used by one cleanup run. */
export class NeedsCache {
  readonly #parts: NeedsCacheParts
  readonly #space: MapSpace
  readonly #storedNeeds: StoredNeeds
  readonly #hosted: Organisations
  /** Entries waiting to be written, by bucket and then by sort key. */
  readonly #unwritten = new Map<string, Map<string, Uint8Array>>()
  /** The last queued write. It resolves with true if more entries may be written. */
  #lastWrite: Promise<boolean> | undefined

  constructor(parts: NeedsCacheParts, stored: StoredNeeds, hosted: Organisations) {
    this.#parts = parts
    this.#space = parts.map.space(SEARCH_SPACE)
    this.#storedNeeds = stored
    this.#hosted = hosted
  }

  /** Returns at least the needs that `selectNeeds` selects. `entries` are the version's records. */
  async of(dependent: StoredVersion, entries: readonly Entry[]): Promise<Result<Needs, Refusal>> {
    const descriptors = await this.#storedNeeds.descriptorsOf(dependent, entries)
    if (!descriptors.ok) return descriptors
    const cached = await this.#readIfCurrent(dependent, descriptors.value)
    if (cached !== undefined) return ok({ needs: cached, fault: undefined })
    const parsed = await this.#storedNeeds.ofDescriptors(dependent, descriptors.value)
    if (!parsed.ok || parsed.value.inputs === undefined) return parsed
    const { inputs } = parsed.value
    const { needs, omitted } = selectNeeds(parsed.value.needs, this.#hosted)
    const digest = this.#digestOf(descriptors.value, [...inputs.values()])
    const poms = [...inputs.keys()]
    await this.#add(dependent, pack({ digest, poms, rows: rowsOf(needs), omitted }))
    return ok({ needs, fault: undefined })
  }

  /** Writes the remaining entries, and waits for all writes. */
  async flush(): Promise<void> {
    for (const bucket of [...this.#unwritten.keys()]) await this.#write(bucket)
    await this.#lastWrite
  }

  async #readIfCurrent(
    dependent: StoredVersion,
    descriptors: Descriptors,
  ): Promise<readonly Need[] | undefined> {
    try {
      const bucket = bucketOf(dependent.artifactDirectory)
      const found = await this.#space.get(bucket, cleanupNeedsKey(dependent, dependent.version))
      if (!found.ok || found.value === undefined) return undefined
      const { digest, poms, rows, omitted } = unpack(found.value.value)
      if (omitted.some((organisation) => this.#hosted.has(organisation))) return undefined
      const current = await this.#storedNeeds.pomDigests(dependent.repository, poms)
      if (!current.ok || this.#digestOf(descriptors, current.value) !== digest) return undefined
      return rows.map(needOf)
    } catch {
      // A damaged entry, or an entry in another format, counts as missing.
      return undefined
    }
  }

  #digestOf(
    { served, blocked = [] }: Descriptors,
    pomDigests: readonly (string | undefined)[],
  ): string {
    const files = [...served, ...blocked].map(({ sortKey, value }) => {
      const record = decodeRecord(value)
      return [sortKey, record.sums.sha256, isQuarantined(record)]
    })
    const serviceDigest = this.#parts.context.identity?.digest
    return sha256Hex(JSON.stringify([serviceDigest, files, pomDigests]))
  }

  async #add(dependent: StoredVersion, value: Uint8Array): Promise<void> {
    if (value.length > ENTRY_BYTES_MAX) return
    const bucket = bucketOf(dependent.artifactDirectory)
    const batch = this.#unwritten.get(bucket) ?? new Map<string, Uint8Array>()
    this.#unwritten.set(bucket, batch.set(cleanupNeedsKey(dependent, dependent.version), value))
    if (batch.size >= OPERATIONS_MAX) await this.#write(bucket)
  }

  /** Queues a write, and waits only for the previous write. A failure stops further writes. */
  async #write(bucket: string): Promise<void> {
    const operations = Array.from(
      this.#unwritten.get(bucket) ?? [],
      ([sortKey, value]) => ({ kind: 'put', sortKey, value }) as const,
    )
    this.#unwritten.delete(bucket)
    const writeIfAllowed = async (mayWrite: boolean) => {
      if (!mayWrite) return false
      const written = await this.#parts.store.write(this.#space, bucket, operations)
      return written.ok
    }
    // The first write has no predecessor, and depends on the free space instead.
    const previous = this.#lastWrite ?? this.#hasDiskSpace().catch(() => false)
    this.#lastWrite = previous.then(writeIfAllowed).catch(() => false)
    await previous
  }

  /**
   * Reports whether the disk has room for cache entries. When space is low, the rest is left for
   * the cleanup's removals.
   */
  async #hasDiskSpace(): Promise<boolean> {
    const space = await this.#parts.hosting?.freeSpace()
    return space === undefined || bytesToFree(space) === 0
  }
}

/** Drops duplicates, since each profile repeats most needs of its POM. */
function rowsOf(needs: readonly Need[]): readonly Row[] {
  return [...new Map(needs.map(keyedRowOf)).values()]
}

/** The modules of a parent share the needs of its managed dependencies. */
const rowsByNeed = new WeakMap<Need, readonly [key: string, Row]>()

function keyedRowOf(need: Need): readonly [key: string, Row] {
  const known = rowsByNeed.get(need)
  if (known !== undefined) return known
  const { groupId, artifactId, version, build, role, isTransitive } = need
  const row: Row = [groupId, artifactId, build ?? version, role, isTransitive]
  const keyed = [JSON.stringify(row), row] as const
  rowsByNeed.set(need, keyed)
  return keyed
}

function needOf([groupId, artifactId, version, role, isTransitive]: Row): Need {
  return need({ groupId, artifactId, version }, role, isTransitive)
}

function pack(cached: CacheEntry): Uint8Array {
  const json = encodeJson(cached)
  return json.length > PLAIN_BYTES_MAX ? gzipSync(json) : json
}

function unpack(value: Uint8Array): CacheEntry {
  if (value[0] !== GZIP_FIRST_BYTE) return decodeJson(value)
  return decodeJson(gunzipSync(value, { maxOutputLength: UNPACKED_BYTES_MAX }))
}
