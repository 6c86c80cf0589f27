/**
 * The part of the map on this node: reads and writes at its primaries, and lookups in its replicas.
 *
 * Cached entries are committed and equal to those in the engine: every change of the engine removes
 * them from the cache.
 */
import { compareBytes } from '../../base/bytes.ts'
import { isDamage } from '../../base/fault.ts'
import type { PartitionId } from '../../base/ids.ts'
import {
  type Page,
  SCAN_BYTES_MAX,
  type Unavailable,
  type Version,
  type Versioned,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { compareWriteVersions, isSameVersion, VERSION_NONE } from '../../base/write-version.ts'
import { type Engine, type EngineEntry, entriesBytes, isCut } from '../../storage/index.ts'
import { decodeEntry, isTombstone } from './entry.ts'
import { type EntryCache, RECORD_BYTES_MAX } from './entry-cache.ts'
import type { ExportCall } from './export-call.ts'
import type { ReplicaHost } from './host/replica-host.driver.ts'
import { entryKey, entryName, keyAfter, prefixEnd, sortKeyOf } from './key.ts'
import type { KeyLocation } from './key-location.ts'
import type { MapAnswers, MapCall, MapRefusal, ScanRange } from './map-call.ts'
import type { RecordRepair } from './repair/record-repair.driver.ts'
import type { MapWrite, NotServing, Replica } from './replica/index.ts'
import type { TombstonePurger } from './tombstone-purger.driver.ts'

export class LocalMap {
  /** A write of the partition that was committed before this start, if `peek` may go by it. */
  committedEarlier: ((partition: PartitionId) => Version | undefined) | undefined
  /** The replicas in which `peek` must find nothing; undefined on a single node. */
  staleness: Staleness | undefined
  readonly #parts: LocalMapParts

  constructor(parts: LocalMapParts) {
    this.#parts = parts
  }

  /**
   * Repairs a damaged entry from other replicas first; rejects with `data-damaged` if it cannot.
   */
  async get(location: KeyLocation, sortKey: string): LocalAnswer<'get'> {
    try {
      return await this.#get(location, sortKey)
    } catch (fault) {
      if (!isDamage(fault)) throw fault
      await this.#repairEntry(location, sortKey)
      return this.#get(location, sortKey)
    }
  }

  /** Whether a single node already knows that `get` would find no entry with this name. */
  isMissing(name: string): boolean {
    return this.#parts.cache.isMissing(name) && this.#parts.host.refusal() === undefined
  }

  /** Treats damage as `get` does. */
  async scan(location: KeyLocation, wanted: ScanRange): LocalAnswer<'scan'> {
    try {
      return await this.#scan(location, wanted)
    } catch (fault) {
      const range = scanRange(location.keys, wanted.prefix, wanted.after)
      if (!isDamage(fault) || range === undefined) throw fault
      await this.#parts.repair.repairRange(location.partition, { start: range.gte, end: range.lt })
      return this.#scan(location, wanted)
    }
  }

  async #get(location: KeyLocation, sortKey: string): LocalAnswer<'get'> {
    const opened = this.#parts.host.replica(location.partition)
    const replica = opened instanceof Promise ? await opened : opened
    const confirmed = this.#confirm(location, replica, sortKey)
    const entry = this.#lookUp(location, sortKey, replica)
    const outcome = confirmed instanceof Promise ? await confirmed : confirmed
    return outcome.ok ? ok(entry) : outcome
  }

  async #scan(
    location: KeyLocation,
    { prefix, after, limit: wanted }: ScanRange,
  ): LocalAnswer<'scan'> {
    const replica = await this.#parts.host.replica(location.partition)
    const range = scanRange(location.keys, prefix, after)
    // One more than wanted shows whether a page follows. Tombstones and keys take room too; then
    // the range is read again with room for more of these, and not continued, because a page shows
    // one state.
    let limit = wanted + 1
    let bytesMax = 2 * SCAN_BYTES_MAX
    for (;;) {
      const confirmed = this.#confirm(location, replica)
      const version = replica.versionOf(location.space, location.partitionKey)
      const bounded = range && { ...range, limit, bytesMax }
      const found = bounded === undefined ? [] : await this.#parts.engine.scan(bounded)
      const outcome = await confirmed
      if (!outcome.ok) return outcome
      const entries = found.flatMap((entry) => living(location.keys, entry))
      const valueBytes = entries.reduce((sum, { value }) => sum + value.length, 0)
      const isFull = entries.length > wanted || valueBytes > SCAN_BYTES_MAX
      if (isFull || bounded === undefined || !isCut(bounded, found)) {
        const tombstones = found.filter(({ value }) => isTombstone(value)).map(({ key }) => key)
        this.#parts.purger.add(location.partition, tombstones)
        return ok(pageOf(entries, wanted, version))
      }
      limit = wanted + 1 + 4 * (found.length - entries.length)
      bytesMax = Math.max(bytesMax, SCAN_BYTES_MAX + 4 * (entriesBytes(found) - valueBytes))
    }
  }

  async version(location: KeyLocation): LocalAnswer<'version'> {
    const replica = await this.#parts.host.replica(location.partition)
    const confirmed = this.#confirm(location, replica)
    const version = replica.versionOf(location.space, location.partitionKey)
    const outcome = await confirmed
    return outcome.ok ? ok(version) : outcome
  }

  async write(location: KeyLocation, write: MapWrite): LocalAnswer<'write'> {
    const { host, cache, purger } = this.#parts
    const opened = host.replica(location.partition)
    const replica = opened instanceof Promise ? await opened : opened
    for (const { kind, sortKey } of write.operations) {
      if (kind !== 'check') cache.delete(locatedEntryName(location, sortKey))
    }
    const previous = replica.orderedVersionOf(location.space, location.partitionKey)
    const outcome = await host.write(location.partition, replica, write)
    if (!outcome.ok) return outcome
    const version = outcome.value
    for (const { kind, sortKey } of write.operations) {
      if (kind === 'delete') purger.add(location.partition, [entryKey(location.keys, sortKey)])
    }
    // Otherwise it was a repeated write, or another one has replaced it already or is about to.
    const isLast =
      !isSameVersion(previous, version) &&
      isSameVersion(replica.orderedVersionOf(location.space, location.partitionKey), version)
    if (isLast) this.#keepWritten(location, write, version)
    return ok({ version, previous })
  }

  /** Performs a call of another node at a primary here. */
  perform(location: KeyLocation, call: Exclude<MapCall, ExportCall>): LocalAnswer<MapCall['kind']> {
    switch (call.kind) {
      case 'get':
        return this.get(location, call.sortKey)
      case 'scan':
        return this.scan(location, call)
      case 'version':
        return this.version(location)
      case 'write':
        return this.write(location, call)
    }
  }

  /** The latest write of the partition that this node knows to be committed. */
  committed({ partition }: KeyLocation): Version {
    return this.#parts.host.opened(partition)?.committed ?? VERSION_NONE
  }

  /** As `MapSpace.writtenBetween`. */
  writtenBetween(location: KeyLocation, from: Version, to: Version): readonly string[] | undefined {
    const { space, partitionKey } = location
    const sortKeys = this.#open(location)?.writtenBetween(space, partitionKey, from, to)
    return sortKeys && [...new Set(sortKeys)]
  }

  /** As `MapSpace.peek`. Opens the replica if necessary; until then the answer is undefined. */
  peek(location: KeyLocation, sortKey: string): Versioned | undefined {
    const replica = this.#open(location)
    const entry = replica && this.#lookUpIntact(location, sortKey, replica)
    if (entry === undefined || replica?.isCommitted(entry.version)) return entry
    const earlier = this.committedEarlier?.(location.partition) ?? VERSION_NONE
    return compareWriteVersions(entry.version, earlier) <= 0 ? entry : undefined
  }

  /**
   * Call it with an entry that the primary has returned. If the local replica has the same one, it
   * is known to be committed from now on, and that object is returned.
   */
  learn(location: KeyLocation, sortKey: string, entry: Versioned): Versioned {
    const replica = this.#open(location)
    const own = replica && this.#lookUpIntact(location, sortKey, replica)
    if (own === undefined || !isSameVersion(own.version, entry.version)) return entry
    const name = locatedEntryName(location, sortKey)
    if (!replica?.isPending(name)) this.#keep(name, own)
    return own
  }

  /** The replica of the partition if it is open; otherwise starts to open it. */
  #open({ partition }: KeyLocation): Replica | undefined {
    const replica = this.#parts.host.replica(partition)
    if (!(replica instanceof Promise)) return replica
    // Errors are reported to calls that need a definite answer.
    replica.catch(() => {})
    return undefined
  }

  /** On a single node everything on the disk is committed. */
  #confirm(
    location: KeyLocation,
    replica: Replica,
    sortKey?: string,
  ): Confirmed | Promise<Confirmed> {
    const { host, isAlone } = this.#parts
    const { space, partitionKey, partition } = location
    const refusal = host.refusal()
    if (refusal !== undefined) return err(refusal)
    if (isAlone) return CONFIRMED
    const read = { space, partitionKey }
    return host.read(partition, replica, sortKey === undefined ? read : { ...read, sortKey })
  }

  /** Undefined too for a damaged entry, whose repair begins. */
  #lookUpIntact(location: KeyLocation, sortKey: string, replica: Replica): Versioned | undefined {
    try {
      return this.#lookUp(location, sortKey, replica)
    } catch (fault) {
      if (!isDamage(fault)) throw fault
      void this.#repairEntry(location, sortKey)
      return undefined
    }
  }

  #repairEntry({ partition, keys }: KeyLocation, sortKey: string): Promise<boolean> {
    const start = entryKey(keys, sortKey)
    return this.#parts.repair.repairRange(partition, { start, end: keyAfter(start) })
  }

  /** The engine's current entry, committed or not. */
  #lookUp(location: KeyLocation, sortKey: string, replica: Replica): Versioned | undefined {
    const { engine, cache, isAlone } = this.#parts
    const name = locatedEntryName(location, sortKey)
    const cached = cache.get(name)
    if (cached !== undefined) return cached.entry
    const bytes = engine.get(entryKey(location.keys, sortKey))
    if (bytes === undefined) {
      if (isAlone && !replica.isPending(name)) cache.setMissing(name)
      return undefined
    }
    const { version, value } = decodeEntry(bytes)
    if (value === undefined) return undefined
    const entry = { value, version }
    const isSettled = !replica.isPending(name) && replica.isCommitted(version)
    if (isSettled) this.#keep(name, entry)
    return entry
  }

  /** Caches a written entry, unless it is large: writers mostly read it soon. */
  #keepWritten(location: KeyLocation, write: MapWrite, version: Version): void {
    for (const operation of write.operations) {
      if (operation.kind !== 'put' || operation.value.length > RECORD_BYTES_MAX) continue
      // A copy, since the value may be a piece of a message.
      const entry = { value: new Uint8Array(operation.value), version }
      this.#keep(locatedEntryName(location, operation.sortKey), entry)
    }
  }

  #keep(name: string, entry: Versioned): void {
    const answer = Promise.resolve(ok(entry))
    this.#parts.cache.set(name, { entry, answer })
  }
}

/** As in `StaleReplicas`. */
export type Staleness = { readonly hasAny: boolean; isStale(partition: PartitionId): boolean }

export type LocalMapParts = {
  readonly host: ReplicaHost
  readonly engine: Engine
  readonly cache: EntryCache
  readonly purger: TombstonePurger
  readonly repair: RecordRepair
  /** There are no other nodes. */
  readonly isAlone: boolean
}

export type LocalAnswer<K extends MapCall['kind']> = Promise<Result<MapAnswers[K], MapRefusal>>

type Confirmed = Result<unknown, Unavailable | NotServing>

const CONFIRMED: Confirmed = ok(undefined)

function locatedEntryName({ space, partitionKey }: KeyLocation, sortKey: string): string {
  return entryName(space, partitionKey, sortKey)
}

/** Undefined for an empty range. */
function scanRange(
  keys: Uint8Array,
  prefix: string,
  after: string | undefined,
): { readonly gte: Uint8Array; readonly lt: Uint8Array } | undefined {
  const first = entryKey(keys, prefix)
  const lt = prefixEnd(first)
  const next = after === undefined ? first : keyAfter(entryKey(keys, after))
  const gte = compareBytes(next, first) < 0 ? first : next
  return compareBytes(gte, lt) < 0 ? { gte, lt } : undefined
}

type PageEntry = Page['entries'][number]

function living(keys: Uint8Array, { key, value: bytes }: EngineEntry): [] | [PageEntry] {
  const { version, value } = decodeEntry(bytes)
  return value === undefined ? [] : [{ sortKey: sortKeyOf(keys, key), value, version }]
}

/** As many of the entries as a page may hold, at least one if there is any. */
function pageOf(entries: readonly PageEntry[], wanted: number, version: Version): Page {
  let sizeBytes = 0
  const isBeyond = ({ value }: PageEntry, index: number) => {
    sizeBytes += value.length
    return index >= wanted || (index > 0 && sizeBytes > SCAN_BYTES_MAX)
  }
  const end = entries.findIndex(isBeyond)
  if (end < 0) return { entries, next: undefined, version }
  return { entries: entries.slice(0, end), next: entries[end - 1]?.sortKey, version }
}
