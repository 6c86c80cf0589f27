/**
 * Anti-entropy and read repair: finds damaged, outdated and missing records on this node and
 * repairs them from other replicas: when a read meets damage, in a background comparison, and on
 * request. Every node repairs only itself, and never removes an intact entry (`replica/repair.ts`).
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { compareBytes, hex } from '../../../base/bytes.ts'
import { isDamage } from '../../../base/fault.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Engine, type EngineEntry, entriesBytes } from '../../../storage/index.ts'
import { isTombstone } from '../entry.ts'
import type { ReplicaHost } from '../host/replica-host.driver.ts'
import { isUnused } from '../host/stored-history.driver.ts'
import type { ReplicaHostOptions } from '../host-options.ts'
import {
  ENTRY,
  type KeyRange,
  type parseEntryKey,
  partitionRange,
  prefixEnd,
  recordPrefix,
  tryParseEntryKey,
} from '../key.ts'
import { PARTITIONS_MAX, rowNumberOf } from '../partitioning.ts'
import { BOUNDS, endOfScan, readOrEmpty, windowOf, windowScan } from '../replica/index.ts'
import type { TombstonePurger } from '../tombstone-purger.driver.ts'
import { RepairCalls } from './repair-calls.driver.ts'
import { WindowRepair } from './window-repair.driver.ts'

export type RecordRepairOptions = Pick<
  ReplicaHostOptions,
  'self' | 'cluster' | 'damaged' | 'repaired'
> & {
  readonly host: ReplicaHost
  readonly engine: Engine
  readonly purger: TombstonePurger
  readonly jobs?: Jobs
}

export type VerifyOptions = {
  /** Ends the check early; the result covers what was read until then. */
  readonly signal?: AbortSignal | undefined
  /** Awaited after each page of about a megabyte, for pacing and progress. */
  readonly afterPage?: (sizeBytes: number) => Promise<void>
}

export type RecordKey = ReturnType<typeof parseEntryKey>

/** The result of a check of this node's records. */
export type RecordCheck = {
  checked: number
  checkedBytes: number
  repaired: number
  /** Records of which no good copy was found, and the keys of the first ones. */
  damaged: number
  readonly damagedKeys: RecordKey[]
  /** Partitions that were not compared with every other replica. */
  uncompared: number
}

export type RecordHealth = {
  /** Since the start of this node. */
  readonly repaired: number
  /** Known to be damaged now. */
  readonly damaged: number
  /** When all partitions were last compared with all their replicas, in Unix time. */
  readonly comparedAtMs: number | undefined
}

/** LevelDB loses records when it recovers its log, so the first comparison follows each start. */
const FIRST_COMPARISON_MS = 10 * 60_000
const COMPARISON_INTERVAL_MS = 24 * 3_600_000

/** The next attempt when a replica could not be compared with. */
const COMPARISON_RETRY_MS = 3_600_000

/** After each page of the background comparison: at most some 10 MB a second. */
const PAGE_PAUSE_MS = 100

/** Before a partition is searched again for damage that could not be repaired. */
const BACKOFF_MS = 10_000

/** Enough to act on; the counts of a check go on beyond it. */
const DAMAGED_KEYS_MAX = 100
const DAMAGED_KNOWN_MAX = 1_000

export class RecordRepair {
  readonly #options: RecordRepairOptions
  readonly #calls: RepairCalls | undefined
  readonly #closing = new AbortController()
  readonly #running = new Set<Promise<unknown>>()
  /** Repairs for reads, by range, so that all readers of a damaged key share one. */
  readonly #onRead = new Map<string, Promise<boolean>>()
  /** Partitions that are being searched for reported damage, or are in their back-off. */
  readonly #suspected = new Set<PartitionId>()
  readonly #damaged = new Map<string, Uint8Array>()
  readonly #repairs = new Map<PartitionId, number>()
  #repaired = 0
  #comparedAtMs: number | undefined
  readonly #job: Job | undefined

  /** In a cluster it answers other replicas from now on, and compares in the background. */
  constructor(options: RecordRepairOptions) {
    const { cluster, host, engine } = options
    this.#options = options
    if (cluster === undefined) return
    const isHeld = (partition: PartitionId) => this.#peersOf(partition) !== undefined
    this.#calls = new RepairCalls({ network: cluster.network, host, engine, isHeld })
    this.#job = options.jobs?.add({
      name: 'anti-entropy',
      intervalMs: COMPARISON_INTERVAL_MS,
      run: (signal) => this.#compare(signal),
      backOff: { firstMs: COMPARISON_RETRY_MS, maxMs: COMPARISON_RETRY_MS },
    })
    this.#job?.start(FIRST_COMPARISON_MS)
  }

  /** Reads all records of this node, compares them with the other replicas and repairs them. */
  verify(options: VerifyOptions = {}): Promise<RecordCheck> {
    return this.#track(this.#verify(options))
  }

  /** Repairs a range in which a read has met damage; resolves with whether none is left. */
  repairRange(partition: PartitionId, range: KeyRange): Promise<boolean> {
    const name = `${hex(range.start)} ${hex(range.end)}`
    const check = emptyCheck()
    const repairing =
      this.#onRead.get(name) ??
      this.#track(this.#check(partition, [range], check, {}))
        // The reader has an error to report already.
        .then(
          () => check.damaged === 0,
          () => false,
        )
        .finally(() => this.#onRead.delete(name))
    this.#onRead.set(name, repairing)
    return repairing
  }

  /** Damage was met somewhere in the partition: searches all of it, in the background. */
  suspect(partition: PartitionId): void {
    if (this.#suspected.has(partition)) return
    this.#suspected.add(partition)
    const check = emptyCheck()
    const release = () => this.#suspected.delete(partition)
    const backOff = () => setTimeout(release, BACKOFF_MS).unref()
    this.#track(this.#check(partition, rangesOf(partition), check, {})).then(
      () => (check.damaged + check.uncompared === 0 ? release() : backOff()),
      backOff,
    )
  }

  /** How often the partition was repaired since the start of this node. */
  repairsOf(partition: PartitionId): number {
    return this.#repairs.get(partition) ?? 0
  }

  health(): RecordHealth {
    // A write or catching up may have replaced them.
    for (const [name, key] of this.#damaged) {
      if (this.#closing.signal.aborted) break
      const value = readOrEmpty((key) => this.#options.engine.get(key), key)
      if (value?.length !== 0) this.#damaged.delete(name)
    }
    const damaged = this.#damaged.size
    return { repaired: this.#repaired, damaged, comparedAtMs: this.#comparedAtMs }
  }

  /** Ends the checks under way. Call it before the host is closed. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#calls?.close()
    await Promise.allSettled([this.#job?.close(), ...this.#running])
  }

  async #compare(signal: AbortSignal): Promise<Result<void, { readonly reason: string }>> {
    const afterPage = (sizeBytes: number) =>
      sleep(PAGE_PAUSE_MS * Math.max(0.1, sizeBytes / BOUNDS.windowBytes))
    const { uncompared } = await this.verify({ afterPage, signal })
    return uncompared === 0 ? ok(undefined) : err({ reason: 'some replicas did not respond' })
  }

  async #verify(options: VerifyOptions): Promise<RecordCheck> {
    const { host, engine } = this.#options
    const check = emptyCheck()
    for (let index = 0; index < PARTITIONS_MAX; index++) {
      if (this.#isEnded(options)) return check
      const partition = index as PartitionId
      if (this.#peersOf(partition) === undefined) continue
      if (host.opened(partition) === undefined && isUnused(engine, partition)) continue
      await this.#check(partition, rangesOf(partition), check, options)
    }
    if (check.uncompared === 0 && this.#calls !== undefined) this.#comparedAtMs = Date.now()
    return check
  }

  /** Adds what it finds to `check`. */
  async #check(
    partition: PartitionId,
    ranges: readonly KeyRange[],
    check: RecordCheck,
    options: VerifyOptions,
  ): Promise<void> {
    const { host, engine } = this.#options
    const calls = this.#calls
    const peers = this.#peersOf(partition) ?? []
    let repair: WindowRepair | undefined
    try {
      if (this.#isEnded(options)) return
      const isComplete = (await host.replica(partition)).repairs.readForRepair([]) !== undefined
      if (calls && isComplete && this.#options.cluster?.isKnownByAll('record-repair')) {
        repair = new WindowRepair({ partition, host, engine, calls, peers })
      }
      for (const range of ranges) await this.#checkRange(partition, range, repair, check, options)
    } catch (fault) {
      // The history of the partition, or a whole block of LevelDB.
      if (!isDamage(fault)) throw fault
      check.damaged++
      this.#options.damaged?.(partition, fault.message)
    }
    if (peers.length > 0 && !repair?.isCompared) check.uncompared++
    if (repair === undefined || repair.repaired === 0) return
    check.repaired += repair.repaired
    this.#repaired += repair.repaired
    this.#repairs.set(partition, this.repairsOf(partition) + 1)
    this.#options.repaired?.(partition, repair.repaired)
  }

  async #checkRange(
    partition: PartitionId,
    { start: first, end }: KeyRange,
    repair: WindowRepair | undefined,
    check: RecordCheck,
    options: VerifyOptions,
  ): Promise<void> {
    const { engine, purger } = this.#options
    for (let start = first; compareBytes(start, end) < 0 && !this.#isEnded(options); ) {
      const scan = windowScan({ start, end }, BOUNDS)
      const found = await engine.scan(scan)
      if (first[0] === ENTRY) {
        check.checked += found.length
        const tombstones = found.filter(({ value }) => isTombstone(value)).map(({ key }) => key)
        purger.add(partition, tombstones)
        await repair?.compare(windowOf(scan, found))
      }
      for (const entry of found.filter(({ value }) => value.length === 0)) {
        if (!(await repair?.replace(entry.key))) this.#noteDamage(partition, entry, check)
      }
      check.checkedBytes += entriesBytes(found)
      start = endOfScan(scan, found)
      if (found.length > 0) await options.afterPage?.(entriesBytes(found))
    }
  }

  #noteDamage(partition: PartitionId, { key }: EngineEntry, check: RecordCheck): void {
    check.damaged++
    const parts = tryParseEntryKey(key)
    if (parts && check.damagedKeys.length < DAMAGED_KEYS_MAX) check.damagedKeys.push(parts)
    if (this.#damaged.size < DAMAGED_KNOWN_MAX) this.#damaged.set(hex(key), key)
    this.#options.damaged?.(partition, 'a stored value does not match its checksum')
  }

  /** The other replicas; undefined unless this node is one. */
  #peersOf(partition: PartitionId): readonly NodeId[] | undefined {
    const { cluster, self } = this.#options
    if (cluster === undefined) return []
    const replicas = cluster.directory.row(rowNumberOf(partition))?.replicas
    return replicas?.includes(self) ? replicas.filter((id) => id !== self) : undefined
  }

  #isEnded({ signal }: VerifyOptions): boolean {
    return this.#closing.signal.aborted || signal?.aborted === true
  }

  #track<T>(work: Promise<T>): Promise<T> {
    const tracked = work.finally(() => this.#running.delete(tracked))
    this.#running.add(tracked)
    return tracked
  }
}

function emptyCheck(): RecordCheck {
  return { checked: 0, checkedBytes: 0, repaired: 0, damaged: 0, damagedKeys: [], uncompared: 0 }
}

/** The write records come first, since the repair of an entry reads them. */
function rangesOf(partition: PartitionId): readonly KeyRange[] {
  const start = recordPrefix(partition)
  return [{ start, end: prefixEnd(start) }, partitionRange(partition)]
}
