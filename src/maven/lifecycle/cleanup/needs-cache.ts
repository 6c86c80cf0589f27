/**
 * Stores the needs of each version, so that the next cleanup or delete does not parse its POM again.
 *
 * Invariant: the result of a cleanup does not depend on what earlier runs have stored. Each entry
 * has a digest of its inputs: the version's POM and module files, all parents and BOMs, and the
 * service jar that parsed them. An entry is used only if the current records give the same digest,
 * and none of the prefixes whose needs it omits has hosted files. Writers never have to
 * invalidate entries, so older releases, restores and lost writes are harmless. Incomplete results
 * are never stored.
 */
import { gunzipSync, gzipSync } from 'node:zlib'
import { text, utf8 } from '../../../base/bytes.ts'
import { bytesToFree } from '../../../base/disk-shortage.ts'
import { sha256Hex } from '../../../base/hash.ts'
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import { type DistributedMap, type MapSpace, OPERATIONS_MAX } from '../../../base/port.ts'
import { ok, type Result } from '../../../base/result.ts'
import { SEARCH_SPACE } from '../../../base/stored-names.ts'
import type { Hosting, InlineContext } from '../../../slice/index.ts'
import { NEED_BYTES, type Need, need, type Role } from '../../dependencies/needs.ts'
import { sharedResults } from '../../dependencies/shared-results.ts'
import type { Descriptors } from '../../dependencies/stored-descriptors.ts'
import type { Needs, StoredNeeds, StoredVersion } from '../../dependencies/stored-needs.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { Repositories } from '../../repositories/repository.ts'
import { bucketOf, cleanupNeedsKey } from '../../search/index-store.ts'
import { decodeRecord, isQuarantined } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import { type Prefixes, selectNeeds } from './need-filter.ts'

export type NeedsCacheParts = {
  readonly store: ArtifactStore
  readonly repositories: Repositories
  readonly map: DistributedMap
  readonly context: Partial<Pick<InlineContext, 'identity'>>
  readonly hosting: Hosting
}

/** The stored form of a need. */
type Row = readonly [
  groupId: string,
  artifactId: string,
  version: string,
  role: Role,
  isTransitive: boolean,
]

/** The first line of a stored entry. `poms` holds the coordinates of the parents and BOMs. */
type Head = {
  readonly digest: string
  readonly poms: readonly string[]
  readonly listCount: number
}

/** A further line. `omitted` has the prefixes whose needs are not among the rows. */
type StoredList = { readonly rows: readonly Row[]; readonly omitted: readonly string[] }

/** The selected needs of a list, with their line. The versions that share the list share this too. */
type Selection = { readonly needs: readonly Need[]; readonly line: string; packed?: Uint8Array }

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

/** The cache as used by one cleanup run or delete. */
export class NeedsCache {
  readonly #parts: NeedsCacheParts
  readonly #space: MapSpace
  readonly #storedNeeds: StoredNeeds
  readonly #hosted: Prefixes
  readonly #selections = new WeakMap<readonly Need[], Selection>()
  /** Entries waiting to be written, by bucket and then by sort key. */
  readonly #unwritten = new Map<string, Map<string, Uint8Array>>()
  /** The last queued write. It resolves with true if more entries may be written. */
  #lastWrite: Promise<boolean> | undefined

  constructor(parts: NeedsCacheParts, stored: StoredNeeds, hosted: Prefixes) {
    this.#parts = parts
    this.#space = parts.map.space(SEARCH_SPACE)
    this.#storedNeeds = stored
    this.#hosted = hosted
  }

  /** Returns at least the needs that `selectNeeds` selects. `entries` are the version's records. */
  async of(dependent: StoredVersion, entries: readonly Entry[]): Promise<Result<Needs, Refusal>> {
    // Cache only indexed versions: the search index deletes a version's cache entry with the
    // version, and it does not cover stages.
    const { repository } = dependent
    if (repository === INFRA_REPOSITORY || !this.#parts.repositories.find(repository).ok) {
      return this.#storedNeeds.of(dependent, entries)
    }
    const descriptors = await this.#storedNeeds.descriptorsOf(dependent, entries)
    if (!descriptors.ok) return descriptors
    const cached = await this.#readIfCurrent(dependent, descriptors.value)
    if (cached !== undefined) return ok({ lists: cached, fault: undefined })
    const parsed = await this.#storedNeeds.ofDescriptors(dependent, descriptors.value)
    if (!parsed.ok || parsed.value.inputs === undefined) return parsed
    const { inputs } = parsed.value
    const selections = parsed.value.lists.map((list) => this.#select(list))
    const digest = this.#digestOf(descriptors.value, [...inputs.values()])
    const head = { digest, poms: [...inputs.keys()], listCount: selections.length }
    await this.#add(dependent, pack(head, selections))
    return ok({ lists: selections.map(({ needs }) => needs), fault: undefined })
  }

  #select(list: readonly Need[]): Selection {
    const known = this.#selections.get(list)
    if (known !== undefined) return known
    const { needs, omitted } = selectNeeds(list, this.#hosted)
    const stored: StoredList = { rows: rowsOf(needs), omitted }
    const selection = { needs, line: `\n${JSON.stringify(stored)}` }
    this.#selections.set(list, selection)
    return selection
  }

  /** Writes the remaining entries, and waits for all writes. */
  async flush(): Promise<void> {
    for (const bucket of [...this.#unwritten.keys()]) await this.#write(bucket)
    await this.#lastWrite
  }

  async #readIfCurrent(
    dependent: StoredVersion,
    descriptors: Descriptors,
  ): Promise<Needs['lists'] | undefined> {
    try {
      const bucket = bucketOf(dependent.artifactDirectory)
      const found = await this.#space.get(bucket, cleanupNeedsKey(dependent, dependent.version))
      if (!found.ok || found.value === undefined) return undefined
      const [head = '', ...lines] = unpack(found.value.value).split('\n')
      const { digest, poms, listCount }: Head = JSON.parse(head)
      if (lines.length !== listCount) return undefined
      const current = await this.#storedNeeds.pomDigests(dependent.repository, poms)
      if (!current.ok || this.#digestOf(descriptors, current.value) !== digest) return undefined
      const lists = lines.map((line, at) => (at === 0 ? parseList(line) : parseSharedList(line)))
      const lacksNeeds = lists.some(({ omitted }) => omitted.some((it) => this.#hosted.has(it)))
      return lacksNeeds ? undefined : lists.map(({ needs }) => needs)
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
    return bytesToFree(await this.#parts.hosting.freeSpace()) === 0
  }
}

/** Drops duplicates, since each profile repeats most needs of its POM. */
function rowsOf(needs: readonly Need[]): readonly Row[] {
  const rows = needs.map(
    ({ groupId, artifactId, version, build, role, isTransitive }): Row => [
      groupId,
      artifactId,
      build ?? version,
      role,
      isTransitive,
    ],
  )
  return [...new Map(rows.map((row) => [JSON.stringify(row), row])).values()]
}

function needOf([groupId, artifactId, version, role, isTransitive]: Row): Need {
  return need({ groupId, artifactId, version }, role, isTransitive)
}

function parseList(line: string) {
  const { rows, omitted }: StoredList = JSON.parse(line)
  return { needs: rows.map(needOf), omitted }
}

function parseSharedList(line: string) {
  return sharedResults.of(
    ['stored needs', line],
    () => parseList(line),
    ({ needs }) => 2 * line.length + NEED_BYTES * needs.length,
  )
}

/** Compresses each shared line once, as a gzip member of its own (RFC 1952, section 2.2). */
function pack(head: Head, [own, ...shared]: readonly Selection[]): Uint8Array {
  const first = JSON.stringify(head) + (own?.line ?? '')
  const lines = [first, ...shared.map(({ line }) => line)]
  const length = lines.reduce((sum, line) => sum + line.length, 0)
  if (length <= PLAIN_BYTES_MAX) return utf8(lines.join(''))
  for (const selection of shared) selection.packed ??= gzipSync(selection.line)
  return Buffer.concat([gzipSync(first), ...shared.flatMap(({ packed }) => packed ?? [])])
}

function unpack(value: Uint8Array): string {
  if (value[0] !== GZIP_FIRST_BYTE) return text(value)
  return gunzipSync(value, { maxOutputLength: UNPACKED_BYTES_MAX }).toString()
}
