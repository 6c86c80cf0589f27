/**
 * Anti-entropy and read repair. Finds damaged, outdated and missing records on this node, and
 * repairs them from other replicas. Runs when a read hits damage, as a background comparison, and
 * on request. A node repairs only itself, and never removes an intact entry (`replica/repair.ts`).
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { compareBytes, hex } from '../../../base/bytes.ts'
import { isDamage } from '../../../base/fault.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Engine, type EngineEntry, entriesBytes } from '../../../storage/index.ts'
import { isDamagedValue, isTombstone } from '../entry.ts'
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
  readonly jobs?: Jobs | undefined
}

export type VerifyOptions = {
  /** Aborts the check. The result covers the records read until then. */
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
  /**
   * Number of records without an intact copy. Damage that aborts the check of a partition counts as
   * one. `damagedKeys` lists the first damaged entries.
   */
  damaged: number
  readonly damagedKeys: RecordKey[]
  /** Partitions that were not compared with every other replica. */
  uncompared: number
}

export type RecordHealth = {
  /** Number of records repaired since this node started. */
  readonly repaired: number
  /** Number of records currently known to be damaged. */
  readonly damaged: number
  /** Unix time at which all partitions were last compared with all their replicas. */
  readonly comparedAtMs: number | undefined
}

/** Delay of the first comparison after each start. LevelDB can lose records during log recovery. */
const FIRST_COMPARISON_MS = 10 * 60_000
const COMPARISON_INTERVAL_MS = 24 * 3_600_000

/** Retry delay when a comparison with some replica has failed. */
const COMPARISON_RETRY_MS = 3_600_000

/**
 * Pause after a full page of the background comparison, which limits it to about 10 MB/s. Smaller
 * pages get a shorter pause.
 */
const PAGE_PAUSE_MS = 100

/** Share of `PAGE_PAUSE_MS` that follows even the smallest page. */
const PAGE_PAUSE_SHARE_MIN = 0.1

/**
 * Delay before a suspected partition may be checked again, unless its check has found it intact.
 */
const BACKOFF_MS = 10_000

/** Number of damaged keys that a check lists, enough to act on. Its counts are not capped. */
const DAMAGED_KEYS_LISTED_MAX = 100

/** Maximum number of damaged keys that are remembered for `health`. */
const DAMAGED_KEYS_REMEMBERED_MAX = 1_000

export class RecordRepair {
  readonly #options: RecordRepairOptions
  readonly #calls: RepairCalls | undefined
  readonly #closing = new AbortController()
  readonly #running = new Set<Promise<unknown>>()
  /**
   * Read repairs in progress, by key range, so that all readers of a damaged key share a repair.
   */
  readonly #readRepairs = new Map<string, Promise<boolean>>()
  /** Partitions that are being checked after reported damage, or are in their back-off. */
  readonly #suspected = new Set<PartitionId>()
  readonly #damagedKeys = new Map<string, Uint8Array>()
  readonly #repairCounts = new Map<PartitionId, number>()
  #repairedRecordCount = 0
  #comparedAtMs: number | undefined
  readonly #job: Job | undefined

  /** In a cluster, starts serving other replicas and schedules the background comparison. */
  constructor(options: RecordRepairOptions) {
    const { cluster, host, engine } = options
    this.#options = options
    if (cluster === undefined) return
    const hasLocalReplica = (partition: PartitionId) => this.#peersOf(partition) !== undefined
    this.#calls = new RepairCalls({ network: cluster.network, host, engine, hasLocalReplica })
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

  /** Repairs a range in which a read hit damage. Resolves with true if no damage remains. */
  repairRange(partition: PartitionId, range: KeyRange): Promise<boolean> {
    const name = `${hex(range.start)} ${hex(range.end)}`
    const inProgress = this.#readRepairs.get(name)
    if (inProgress !== undefined) return inProgress
    const repairing = this.#repairRange(partition, range).finally(() =>
      this.#readRepairs.delete(name),
    )
    this.#readRepairs.set(name, repairing)
    return repairing
  }

  /** Checks the whole partition in the background, after damage was found somewhere in it. */
  suspect(partition: PartitionId): void {
    if (this.#suspected.has(partition)) return
    this.#suspected.add(partition)
    void this.#checkSuspected(partition)
  }

  /** Returns how often the partition has been repaired since this node started. */
  repairsOf(partition: PartitionId): number {
    return this.#repairCounts.get(partition) ?? 0
  }

  health(): RecordHealth {
    // A write or a catch-up may have replaced the damaged values in the meantime.
    for (const [name, key] of this.#damagedKeys) {
      if (this.#closing.signal.aborted) break
      const value = readOrEmpty((key) => this.#options.engine.get(key), key)
      if (!isDamagedValue(value)) this.#damagedKeys.delete(name)
    }
    const damaged = this.#damagedKeys.size
    return { repaired: this.#repairedRecordCount, damaged, comparedAtMs: this.#comparedAtMs }
  }

  /** Aborts the checks in progress. Call it before closing the host. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#calls?.close()
    await Promise.allSettled([this.#job?.close(), ...this.#running])
  }

  async #repairRange(partition: PartitionId, range: KeyRange): Promise<boolean> {
    const check = emptyCheck()
    try {
      await this.#track(this.#check(partition, [range], check, {}))
    } catch {
      // Repair errors are ignored, because the reader already has an error to report.
      return false
    }
    return check.damaged === 0
  }

  /** Checks a suspected partition. Unless it is intact, its next check waits for a back-off. */
  async #checkSuspected(partition: PartitionId): Promise<void> {
    const check = emptyCheck()
    let isIntact: boolean
    try {
      await this.#track(this.#check(partition, rangesOf(partition), check, {}))
      isIntact = check.damaged === 0 && check.uncompared === 0
    } catch {
      isIntact = false
    }
    const release = () => this.#suspected.delete(partition)
    if (isIntact) release()
    else setTimeout(release, BACKOFF_MS).unref()
  }

  async #compare(signal: AbortSignal): Promise<Result<void, { readonly reason: string }>> {
    const afterPage = (sizeBytes: number) =>
      sleep(PAGE_PAUSE_MS * Math.max(PAGE_PAUSE_SHARE_MIN, sizeBytes / BOUNDS.windowBytes))
    const { uncompared } = await this.verify({ afterPage, signal })
    return uncompared === 0 ? ok(undefined) : err({ reason: 'some replicas did not respond' })
  }

  async #verify(options: VerifyOptions): Promise<RecordCheck> {
    const { host, engine } = this.#options
    const check = emptyCheck()
    for (let index = 0; index < PARTITIONS_MAX; index++) {
      if (this.#isAborted(options)) return check
      const partition = index as PartitionId
      if (this.#peersOf(partition) === undefined) continue
      if (host.opened(partition) === undefined && (await isUnused(engine, partition))) continue
      await this.#check(partition, rangesOf(partition), check, options)
    }
    if (check.uncompared === 0 && this.#calls !== undefined) this.#comparedAtMs = Date.now()
    return check
  }

  /** Checks and repairs these ranges, and adds the findings to `check`. */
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
      if (this.#isAborted(options)) return
      const replica = await host.replica(partition)
      // Even a read of no keys returns undefined while the replica is catching up.
      const isComplete = replica.repairs.readForRepair([]) !== undefined
      if (calls && isComplete) {
        repair = new WindowRepair({ partition, host, engine, calls, peers })
      }
      for (const range of ranges) await this.#checkRange(partition, range, repair, check, options)
    } catch (error) {
      // Damage at this level affects the partition's history or a whole LevelDB block.
      if (!isDamage(error)) throw error
      check.damaged++
      this.#options.damaged?.(partition, error.message)
    }
    if (peers.length > 0 && !repair?.isCompared) check.uncompared++
    if (repair === undefined || repair.repaired === 0) return
    check.repaired += repair.repaired
    this.#repairedRecordCount += repair.repaired
    this.#repairCounts.set(partition, this.repairsOf(partition) + 1)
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
    const isEntryRange = first[0] === ENTRY
    let start = first
    while (compareBytes(start, end) < 0 && !this.#isAborted(options)) {
      const scan = windowScan({ start, end }, BOUNDS)
      const found = await engine.scan(scan)
      if (isEntryRange) {
        check.checked += found.length
        const tombstones = found.filter(({ value }) => isTombstone(value)).map(({ key }) => key)
        purger.add(partition, tombstones)
        await repair?.compare(windowOf(scan, found))
      }
      for (const entry of found.filter(({ value }) => isDamagedValue(value))) {
        const isReplaced = await repair?.replace(entry.key)
        if (!isReplaced) this.#noteDamage(partition, entry, check)
      }
      check.checkedBytes += entriesBytes(found)
      start = endOfScan(scan, found)
      if (found.length > 0) await options.afterPage?.(entriesBytes(found))
    }
  }

  #noteDamage(partition: PartitionId, { key }: EngineEntry, check: RecordCheck): void {
    check.damaged++
    const parts = tryParseEntryKey(key)
    if (parts && check.damagedKeys.length < DAMAGED_KEYS_LISTED_MAX) check.damagedKeys.push(parts)
    if (this.#damagedKeys.size < DAMAGED_KEYS_REMEMBERED_MAX) this.#damagedKeys.set(hex(key), key)
    this.#options.damaged?.(partition, 'a stored value does not match its checksum')
  }

  /** Returns the partition's other replicas, or undefined if this node is not a replica. */
  #peersOf(partition: PartitionId): readonly NodeId[] | undefined {
    const { cluster, self } = this.#options
    if (cluster === undefined) return []
    const replicas = cluster.directory.row(rowNumberOf(partition))?.replicas
    if (!replicas?.includes(self)) return undefined
    return replicas.filter((id) => id !== self && !cluster.isRemoved?.(id))
  }

  #isAborted({ signal }: VerifyOptions): boolean {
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

/**
 * Returns the partition's key ranges. Write records come first, because entry repair reads them.
 */
function rangesOf(partition: PartitionId): readonly KeyRange[] {
  const start = recordPrefix(partition)
  return [{ start, end: prefixEnd(start) }, partitionRange(partition)]
}
