/**
 * This node's part of the map: reads and writes on its primaries, and lookups in its replicas.
 *
 * Cached entries are committed and identical to the engine's entries, because every change to an
 * entry evicts it from the cache.
 */
import { compareBytes, keyAfter } from '../../base/bytes.ts'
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
import { type Engine, type EngineEntry, entriesBytes, isTruncated } from '../../storage/index.ts'
import { decodeEntry, isTombstone } from './entry.ts'
import { type EntryCache, RECORD_BYTES_MAX } from './entry-cache.ts'
import type { ExportCall } from './export-call.ts'
import type { ReplicaHost } from './host/replica-host.driver.ts'
import { entryKey, entryName, prefixEnd, recordKeys, sortKeyOf } from './key.ts'
import type { KeyLocation } from './key-location.ts'
import type { MapCall, MapRefusal, MapResponses, ScanRange } from './map-call.ts'
import { PeekRetries } from './peek-retries.ts'
import type { RecordRepair } from './repair/record-repair.driver.ts'
import {
  type MapWrite,
  type NotServing,
  RECORDS_RETAINED,
  type Replica,
  type Witness,
} from './replica/index.ts'
import type { TombstonePurger } from './tombstone-purger.driver.ts'
import { WritePrefetcher } from './write-prefetcher.driver.ts'

export class LocalMap {
  /** Returns a version that was committed before this start. `peek` trusts entries up to it. */
  committedBeforeStart: ((partition: PartitionId) => Version | undefined) | undefined
  /** The stale replicas, for which the caller must not use `peek`; undefined on a single node. */
  staleness: Staleness | undefined
  readonly peeks = new PeekRetries()
  readonly #parts: LocalMapParts
  readonly #writePrefetcher: WritePrefetcher

  constructor(parts: LocalMapParts) {
    this.#parts = parts
    this.#writePrefetcher = new WritePrefetcher(parts.host, parts.engine)
  }

  /**
   * Reads an entry. A damaged entry is first repaired from other replicas. Rejects with
   * `data-damaged` if the repair fails.
   */
  async get(location: KeyLocation, sortKey: string, witness?: Witness): LocalResponse<'get'> {
    try {
      return await this.#get(location, sortKey, witness)
    } catch (error) {
      if (!isDamage(error)) throw error
      await this.#repairEntry(location, sortKey)
      return this.#get(location, sortKey)
    }
  }

  /** Reports whether the entry is cached as missing. Only a single node caches misses. */
  isMissing(name: string): boolean {
    return this.#parts.cache.isMissing(name) && this.#parts.host.refusal() === undefined
  }

  /** Reads a page of entries. Damaged entries are handled as in `get`. */
  async scan(location: KeyLocation, query: ScanRange, witness?: Witness): LocalResponse<'scan'> {
    try {
      return await this.#scan(location, query, witness)
    } catch (error) {
      const range = scanRange(location.keys, query.prefix, query.after)
      if (!isDamage(error) || range === undefined) throw error
      await this.#parts.repair.repairRange(location.partition, { start: range.gte, end: range.lt })
      return this.#scan(location, query)
    }
  }

  async #get(location: KeyLocation, sortKey: string, witness?: Witness): LocalResponse<'get'> {
    const { host } = this.#parts
    const prefetching = this.prefetch(location, sortKey)
    const opened = host.replica(location.partition)
    const replica = opened instanceof Promise ? await opened : opened
    if (prefetching !== undefined) await prefetching
    const refusal = host.refusal()
    if (refusal !== undefined) return err(refusal)
    const confirmation = this.#confirm(location, replica, witness, sortKey)
    const entry = this.#lookUp(location, sortKey, locatedEntryName(location, sortKey), replica)
    const outcome = confirmation instanceof Promise ? await confirmation : confirmation
    return outcome.ok ? ok(entry) : outcome
  }

  async #scan(
    location: KeyLocation,
    { prefix, after, limit: pageLimit }: ScanRange,
    witness?: Witness,
  ): LocalResponse<'scan'> {
    const replica = await this.#parts.host.replica(location.partition)
    const range = scanRange(location.keys, prefix, after)
    // Read one extra entry to find out whether another page follows. Tombstones and keys count
    // against the limits too. If they cut the scan short, it is repeated from the start with higher
    // limits instead of continued, because a page must show a single state.
    let limit = pageLimit + 1
    let bytesMax = 2 * SCAN_BYTES_MAX
    for (;;) {
      const confirmation = this.#confirm(location, replica, witness)
      const version = replica.versionOf(location.space, location.partitionKey)
      const engineScan = range && { ...range, limit, bytesMax }
      const found = engineScan === undefined ? [] : await this.#parts.engine.scan(engineScan)
      const outcome = await confirmation
      if (!outcome.ok) return outcome
      const entries = found.flatMap((entry) => decodeLiveEntry(location.keys, entry))
      const valueBytes = entries.reduce((sum, { value }) => sum + value.length, 0)
      const isFull = entries.length > pageLimit || valueBytes > SCAN_BYTES_MAX
      if (isFull || engineScan === undefined || !isTruncated(engineScan, found)) {
        const tombstones = found.filter(({ value }) => isTombstone(value)).map(({ key }) => key)
        this.#parts.purger.add(location.partition, tombstones)
        return ok(buildPage(entries, pageLimit, version))
      }
      const tombstoneCount = found.length - entries.length
      const overheadBytes = entriesBytes(found) - valueBytes
      limit = pageLimit + 1 + RESCAN_GROWTH_FACTOR * tombstoneCount
      bytesMax = Math.max(bytesMax, SCAN_BYTES_MAX + RESCAN_GROWTH_FACTOR * overheadBytes)
    }
  }

  async version(location: KeyLocation, witness?: Witness): LocalResponse<'version'> {
    const replica = await this.#parts.host.replica(location.partition)
    const confirmation = this.#confirm(location, replica, witness)
    const version = replica.versionOf(location.space, location.partitionKey)
    const outcome = await confirmation
    return outcome.ok ? ok(version) : outcome
  }

  async write(location: KeyLocation, write: MapWrite): LocalResponse<'write'> {
    const { host, cache, purger } = this.#parts
    const opened = this.#writePrefetcher.replicaFor(location, write)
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
    // Do not cache a retried write, or a write that a later write has replaced or will replace.
    const isLatest =
      !isSameVersion(previous, version) &&
      isSameVersion(replica.orderedVersionOf(location.space, location.partitionKey), version)
    if (isLatest) this.#cacheWritten(location, write, version)
    return ok({ version, previous })
  }

  /** Loads an entry that is not cached, like `Engine.prefetch`. */
  prefetch(location: KeyLocation, sortKey: string): Promise<void> | undefined {
    const { engine, cache } = this.#parts
    if (cache.get(locatedEntryName(location, sortKey)) !== undefined) return undefined
    return engine.prefetch([entryKey(location.keys, sortKey)])
  }

  /** Executes another node's call on a local primary. */
  perform(
    location: KeyLocation,
    call: Exclude<MapCall, ExportCall>,
    witness: Witness | undefined,
  ): LocalResponse<MapCall['kind']> {
    switch (call.kind) {
      case 'get':
        return this.get(location, call.sortKey, witness)
      case 'scan':
        return this.scan(location, call, witness)
      case 'version':
        return this.version(location, witness)
      case 'write':
        return this.write(location, call)
    }
  }

  /** Returns the local replica's confirmation for a read that this node sends to the primary. */
  witness(partition: PartitionId): Witness | undefined {
    const { host } = this.#parts
    return host.refusal() === undefined ? host.opened(partition)?.witness() : undefined
  }

  /** Returns the partition's latest version that this node knows to be committed. */
  committed({ partition }: KeyLocation): Version {
    return this.#parts.host.opened(partition)?.committed ?? VERSION_NONE
  }

  /**
   * Returns the sort keys that were written after `from` and up to `to`, each once. Returns
   * undefined if the replica is closed or does not have all those records.
   */
  writtenBetween(location: KeyLocation, from: Version, to: Version): readonly string[] | undefined {
    const { space, partitionKey, partition } = location
    const prefetch = () =>
      this.#parts.engine.prefetch(recordKeys(partition, from.seq, to.seq, RECORDS_RETAINED))
    if (this.peeks.defers(`records of ${partition}`, prefetch)) return undefined
    const sortKeys = this.#replicaIfOpen(location)?.writtenBetween(space, partitionKey, from, to)
    return sortKeys && [...new Set(sortKeys)]
  }

  /**
   * Returns the local entry if it is known to be committed, without contacting the primary. If the
   * replica is closed, starts opening it and returns undefined. `name` is the `entryName`.
   */
  peek(location: KeyLocation, sortKey: string, name: string): Versioned | undefined {
    if (this.peeks.defers(name, () => this.#preparePeek(location, sortKey))) return undefined
    const replica = this.#replicaIfOpen(location)
    if (replica === undefined) return undefined
    const entry = this.#lookUpIntact(location, sortKey, name, replica)
    if (entry === undefined) return undefined
    if (replica.isCommitted(entry.version)) return entry
    const committedBeforeStart = this.committedBeforeStart?.(location.partition) ?? VERSION_NONE
    return compareWriteVersions(entry.version, committedBeforeStart) <= 0 ? entry : undefined
  }

  /** Opens the replica and loads the entry. Returns undefined if `peek` need not wait. */
  #preparePeek(location: KeyLocation, sortKey: string): Promise<unknown> | undefined {
    const { host, engine } = this.#parts
    const { partition, keys } = location
    const prefetching = engine.prefetch([entryKey(keys, sortKey)])
    const mustOpen = host.opened(partition) === undefined && host.isUsed(partition)
    return mustOpen ? Promise.allSettled([host.replica(partition), prefetching]) : prefetching
  }

  /**
   * Handles an entry that the primary has returned, and that is therefore committed. If the local
   * replica has the same version, caches and returns the local entry. Otherwise returns `entry`.
   */
  learn(location: KeyLocation, sortKey: string, entry: Versioned): Versioned {
    const replica = this.#replicaIfOpen(location)
    if (replica === undefined) return entry
    const name = locatedEntryName(location, sortKey)
    const localEntry = this.#lookUpIntact(location, sortKey, name, replica)
    if (localEntry === undefined || !isSameVersion(localEntry.version, entry.version)) return entry
    if (!replica.isPending(name)) this.#parts.cache.set(name, { entry: localEntry })
    return localEntry
  }

  /** Returns the replica if it is open. Otherwise starts opening it and returns undefined. */
  #replicaIfOpen({ partition }: KeyLocation): Replica | undefined {
    // The node may have stopped while the caller waited for the disk.
    if (this.#parts.host.refusal() !== undefined) return undefined
    const replica = this.#parts.host.replica(partition)
    if (!(replica instanceof Promise)) return replica
    // Calls that wait for the replica report the error.
    replica.catch(() => {})
    return undefined
  }

  /**
   * Confirms that the engine's current state may be returned to a client. On a single node,
   * everything on disk is committed.
   */
  #confirm(
    location: KeyLocation,
    replica: Replica,
    witness: Witness | undefined,
    sortKey?: string,
  ): Confirmation | Promise<Confirmation> {
    const { host, isAlone } = this.#parts
    const { space, partitionKey, partition } = location
    const refusal = host.refusal()
    if (refusal !== undefined) return err(refusal)
    if (isAlone) return CONFIRMED
    const read = { space, partitionKey, witness }
    return host.read(partition, replica, sortKey === undefined ? read : { ...read, sortKey })
  }

  /** Like `#lookUp`, but for a damaged entry it starts a repair and returns undefined. */
  #lookUpIntact(
    location: KeyLocation,
    sortKey: string,
    name: string,
    replica: Replica,
  ): Versioned | undefined {
    try {
      return this.#lookUp(location, sortKey, name, replica)
    } catch (error) {
      if (!isDamage(error)) throw error
      void this.#repairEntry(location, sortKey)
      return undefined
    }
  }

  #repairEntry({ partition, keys }: KeyLocation, sortKey: string): Promise<boolean> {
    const start = entryKey(keys, sortKey)
    return this.#parts.repair.repairRange(partition, { start, end: keyAfter(start) })
  }

  /**
   * Returns the engine's current entry, whether or not it is committed. Caches it if it is
   * committed and no write to it is in flight.
   */
  #lookUp(
    location: KeyLocation,
    sortKey: string,
    name: string,
    replica: Replica,
  ): Versioned | undefined {
    const { engine, cache, isAlone } = this.#parts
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
    const isCacheable = !replica.isPending(name) && replica.isCommitted(version)
    if (isCacheable) cache.offer(name, { entry })
    return entry
  }

  /** Caches the small values of a write, because writers usually read them back soon. */
  #cacheWritten(location: KeyLocation, write: MapWrite, version: Version): void {
    for (const operation of write.operations) {
      if (operation.kind !== 'put' || operation.value.length > RECORD_BYTES_MAX) continue
      // Copy the value, because it may be a view of a larger message buffer.
      const entry = { value: new Uint8Array(operation.value), version }
      this.#parts.cache.set(locatedEntryName(location, operation.sortKey), { entry })
    }
  }
}

/** The part of `StaleReplicas` that the map uses. */
export type Staleness = { readonly hasAny: boolean; isStale(partition: PartitionId): boolean }

export type LocalMapParts = {
  readonly host: ReplicaHost
  readonly engine: Engine
  readonly cache: EntryCache
  readonly purger: TombstonePurger
  readonly repair: RecordRepair
  /** Whether this is a single node. */
  readonly isAlone: boolean
}

export type LocalResponse<K extends MapCall['kind']> = Promise<Result<MapResponses[K], MapRefusal>>

type Confirmation = Result<unknown, Unavailable | NotServing>

const CONFIRMED: Confirmation = ok(undefined)

/** Factor by which each repetition of a scan raises its allowance for tombstones and keys. */
const RESCAN_GROWTH_FACTOR = 4

function locatedEntryName({ space, partitionKey }: KeyLocation, sortKey: string): string {
  return entryName(space, partitionKey, sortKey)
}

/** Returns the engine key range of a scan, or undefined if the range is empty. */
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

function decodeLiveEntry(keys: Uint8Array, { key, value: bytes }: EngineEntry): [] | [PageEntry] {
  const { version, value } = decodeEntry(bytes)
  return value === undefined ? [] : [{ sortKey: sortKeyOf(keys, key), value, version }]
}

/** Builds a page from as many entries as fit. The first entry is always included. */
function buildPage(entries: readonly PageEntry[], pageLimit: number, version: Version): Page {
  let sizeBytes = 0
  let count = 0
  for (const { value } of entries) {
    sizeBytes += value.length
    const isTooLarge = count > 0 && sizeBytes > SCAN_BYTES_MAX
    if (count >= pageLimit || isTooLarge) break
    count++
  }
  if (count === entries.length) return { entries, next: undefined, version }
  return { entries: entries.slice(0, count), next: entries[count - 1]?.sortKey, version }
}
