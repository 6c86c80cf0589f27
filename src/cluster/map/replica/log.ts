import { assert } from '../../../base/assert.ts'
import type { RequestId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { digestText } from '../../../base/text-digest.ts'
import { VERSION_NONE } from '../../../base/write-version.ts'
import type { RetainedRecord } from './history.ts'

/** Consecutive writes of one epoch, given by their first and last seq. */
export type Run = { readonly epoch: number; readonly first: number; readonly last: number }

/**
 * This replica's latest writes of a partition. They are consecutive: durable up to some version,
 * and only ordered after it.
 *
 * A version identifies the whole history up to it, because each epoch has one primary, which sends
 * a write only once it is durable there. Two replicas that share a version therefore agree up to
 * it.
 *
 * Together, the logs of a busy node hold 100,000 writes, each for about 30 s. As objects they would
 * slow down garbage collection, so durable writes are kept in typed arrays, and their details stay
 * in the engine.
 */
export class Log {
  readonly #capacity: number
  readonly #readRequestId: ReadRequestId
  /**
   * Ring buffers with the epoch, the request id digest and the partition key digest of each
   * retained durable write. A write has the slot `seq % retained` in all three.
   */
  readonly #epochs: Uint32Array
  readonly #requestDigests: Uint32Array
  readonly #keyDigests: Uint32Array
  /** The seq of the oldest retained write. */
  #firstSeq = 1
  #durable: Version = VERSION_NONE
  /** Writes that are ordered but not yet durable, oldest first. */
  readonly #ordered: RetainedRecord[] = []

  /**
   * Creates a log from `history`, all of which is durable. At most `retained` durable writes are
   * kept.
   */
  constructor(history: readonly RetainedRecord[], retained: number, readRequestId: ReadRequestId) {
    this.#capacity = retained
    this.#readRequestId = readRequestId
    this.#epochs = new Uint32Array(retained)
    this.#requestDigests = new Uint32Array(retained)
    this.#keyDigests = new Uint32Array(retained)
    this.#reset(history.map(digestOf))
  }

  /** The last write that has been ordered here. */
  get last(): Version {
    return this.#ordered.at(-1)?.version ?? this.#durable
  }

  get durable(): Version {
    return this.#durable
  }

  /**
   * The writes that are not known to be durable, oldest first. Some may be in the engine already.
   */
  get pending(): readonly Version[] {
    return this.#ordered.map(({ version }) => version)
  }

  /** The seq of the oldest retained write, or infinity if the log is empty. */
  get oldest(): number {
    return this.#oldestVersion?.seq ?? Number.POSITIVE_INFINITY
  }

  /**
   * Returns the version of the retained write with this request id, if any. Returns `gone` if a
   * write may match but the engine, which can be ahead of this log, has overwritten its record.
   */
  find(requestId: RequestId): Version | 'gone' | undefined {
    const ordered = this.#ordered.find((write) => write.requestId === requestId)
    if (ordered !== undefined) return ordered.version
    const digest = digestText(requestId)
    if (!this.#requestDigests.includes(digest)) return undefined
    for (let seq = this.#durable.seq; seq >= this.#firstSeq; seq--) {
      if (this.#requestDigests[seq % this.#capacity] !== digest) continue
      const version = this.#version(seq)
      const storedRequestId = this.#readRequestId(version)
      if (storedRequestId === undefined) return 'gone'
      if (storedRequestId === requestId) return version
    }
    return undefined
  }

  /** Appends a write that is not durable yet. */
  push(record: RetainedRecord): void {
    assert(record.version.seq === this.last.seq + 1, 'write sequence numbers are not consecutive')
    this.#ordered.push(record)
  }

  /** Marks the next write as durable. */
  settle(version: Version): void {
    assert(version.seq === this.#durable.seq + 1, 'a write became durable out of order')
    const write = this.#ordered.shift()
    assert(write !== undefined, 'a write became durable before it was added to the log')
    this.#add(digestOf(write))
  }

  /** Discards this write and all later writes. None of them may be durable. */
  cancel({ seq }: Version): void {
    assert(seq > this.#durable.seq, 'cannot cancel a write that is already durable')
    const firstOrderedSeq = this.#durable.seq + 1
    this.#ordered.splice(seq - firstOrderedSeq)
  }

  /**
   * Replaces the writes after `common` with `newer`, and prepends `older`. All writes in the log
   * must be durable.
   */
  replace(
    common: Version,
    older: readonly RetainedRecord[],
    newer: readonly RetainedRecord[],
  ): void {
    const kept = this.after(VERSION_NONE)
      .filter(({ seq }) => seq <= common.seq)
      .map((version) => this.#digest(version))
    this.#reset([...older.map(digestOf), ...kept, ...newer.map(digestOf)])
  }

  /** Reports whether this write is durable and still retained. */
  has({ epoch, seq }: Version): boolean {
    return this.#isRetained(seq) && this.#epochs[seq % this.#capacity] === epoch
  }

  /** Returns the durable writes after this version, oldest first. */
  after({ seq }: Version): readonly Version[] {
    return this.#versions(Math.max(this.#firstSeq, seq + 1), this.#durable.seq)
  }

  /** Returns the durable writes before this seq, oldest first. */
  before(seq: number): readonly Version[] {
    return this.#versions(this.#firstSeq, Math.min(seq - 1, this.#durable.seq))
  }

  /**
   * Reports whether the log retains `version` and all later writes. For `VERSION_NONE`, reports
   * whether the log is empty or still begins with the first write.
   */
  reachesBackTo(version: Version): boolean {
    if (version.seq === 0) return this.#durable.seq === 0 || this.oldest === 1
    return this.has(version)
  }

  /** Returns the retained durable writes as runs. */
  runs(): readonly Run[] {
    const { epoch, seq } = this.#durable
    // Fast path, because every write needs this: epochs only grow, so if the first and the last
    // write have the same epoch, there is a single run.
    const first = this.#firstSeq
    const isSingleRun = this.#isRetained(first) && this.#epochs[first % this.#capacity] === epoch
    if (isSingleRun) return [{ epoch, first, last: seq }]
    return runsOf(this.after(VERSION_NONE))
  }

  /**
   * Returns the last version that this log shares with the log that `runs` describes, or undefined
   * if that version is not retained.
   */
  commonWith(runs: readonly Run[]): Version | undefined {
    const common = this.after(VERSION_NONE).findLast((version) => isWithin(runs, version))
    if (common !== undefined) return common
    // Logs without a common write share the empty history, if both still begin at the first write.
    const otherFirstSeq = runs[0]?.first ?? 1
    return this.reachesBackTo(VERSION_NONE) && otherFirstSeq === 1 ? VERSION_NONE : undefined
  }

  /**
   * Returns the version of the last write to a partition key up to `seqMax`, or an upper bound if
   * that write is not retained. If two keys have the same digest, a durable write to either counts
   * for both.
   */
  lastWrite(space: string, partitionKey: string, seqMax: number): Version {
    const digest = digestText(partitionKey, digestText(space))
    const isOfKey = (write: RetainedRecord) =>
      write.partitionKey === partitionKey && write.space === space && write.version.seq <= seqMax
    const ordered = this.#ordered.findLast(isOfKey)
    if (ordered !== undefined) return ordered.version
    for (let seq = Math.min(this.#durable.seq, seqMax); seq >= this.#firstSeq; seq--) {
      if (this.#keyDigests[seq % this.#capacity] === digest) return this.#version(seq)
    }
    const oldest = this.#oldestVersion
    if (oldest === undefined || oldest.seq === 1) return VERSION_NONE
    // Round the bound up to a multiple of `step`, so that an unchanged key keeps its version for a
    // while as other keys are written. `step` is smaller than the retained window, so no later
    // write gets this version.
    const step = this.#capacity / 2
    const lastDroppedSeq = oldest.seq - 1
    return { epoch: oldest.epoch, seq: Math.ceil(lastDroppedSeq / step) * step }
  }

  /**
   * Returns the writes after `from` and up to `to` that may affect a partition key. Returns
   * undefined unless all writes between these committed versions are retained.
   */
  writesBetween(
    space: string,
    partitionKey: string,
    from: Version,
    to: Version,
  ): readonly Version[] | undefined {
    if (from.seq >= to.seq || !this.has(to) || !this.#isRetained(from.seq + 1)) return undefined
    const digest = digestText(partitionKey, digestText(space))
    const isOfKey = ({ seq }: Version) => this.#keyDigests[seq % this.#capacity] === digest
    return this.#versions(from.seq + 1, to.seq).filter(isOfKey)
  }

  get #oldestVersion(): Version | undefined {
    return this.#isRetained(this.#firstSeq)
      ? this.#version(this.#firstSeq)
      : this.#ordered[0]?.version
  }

  /** Replaces the durable writes with the last `retained` of these writes. */
  #reset(writes: readonly WriteDigest[]): void {
    const kept = writes.slice(-this.#capacity)
    this.#firstSeq = kept[0]?.version.seq ?? 1
    this.#durable = VERSION_NONE
    for (const [offset, write] of kept.entries()) {
      const isNext = write.version.seq === this.#firstSeq + offset
      assert(isNext, 'write sequence numbers are not consecutive')
      this.#add(write)
    }
  }

  #add({ version, request, key }: WriteDigest): void {
    const slot = version.seq % this.#capacity
    this.#epochs[slot] = version.epoch
    this.#requestDigests[slot] = request
    this.#keyDigests[slot] = key
    this.#durable = version
    this.#firstSeq = Math.max(this.#firstSeq, version.seq - this.#capacity + 1)
  }

  #digest(version: Version): WriteDigest {
    const slot = version.seq % this.#capacity
    const request = this.#requestDigests[slot]
    const key = this.#keyDigests[slot]
    assert(
      request !== undefined && key !== undefined,
      'a retained write is missing from the replica log',
    )
    return { version, request, key }
  }

  #isRetained(seq: number): boolean {
    return seq >= this.#firstSeq && seq <= this.#durable.seq
  }

  #version(seq: number): Version {
    return { epoch: this.#epochs[seq % this.#capacity] as number, seq }
  }

  #versions(first: number, last: number): readonly Version[] {
    const length = Math.max(0, last - first + 1)
    return Array.from({ length }, (_, offset) => this.#version(first + offset))
  }
}

/** Returns the request id of a durable write, or undefined if the engine has dropped its record. */
export type ReadRequestId = (version: Version) => RequestId | undefined

/** The numbers that are kept in memory for a durable write. */
type WriteDigest = { readonly version: Version; readonly request: number; readonly key: number }

function digestOf({ version, requestId, space, partitionKey }: RetainedRecord): WriteDigest {
  const key = digestText(partitionKey, digestText(space))
  return { version, request: digestText(requestId), key }
}

/** The request id of a write that no client has sent, such as a purge or an epoch's first write. */
export const NO_REQUEST = '' as RequestId

export function endOf(runs: readonly Run[]): Version {
  const last = runs.at(-1)
  return last === undefined ? VERSION_NONE : { epoch: last.epoch, seq: last.last }
}

/** Reports whether the runs contain this write. */
export function isWithin(runs: readonly Run[], { epoch, seq }: Version): boolean {
  return runs.some((run) => run.epoch === epoch && run.first <= seq && seq <= run.last)
}

function runsOf(versions: readonly Version[]): readonly Run[] {
  const runs: { epoch: number; first: number; last: number }[] = []
  for (const { epoch, seq } of versions) {
    const run = runs.at(-1)
    if (run?.epoch === epoch) run.last = seq
    else runs.push({ epoch, first: seq, last: seq })
  }
  return runs
}
