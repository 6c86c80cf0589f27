import { assert } from '../../../base/assert.ts'
import type { RequestId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { digestText } from '../../../base/text-digest.ts'
import { VERSION_NONE } from '../../../base/write-version.ts'
import type { Retained } from './history.ts'

/** Consecutive writes of one epoch, by the seq of the first and of the last. */
export type Run = { readonly epoch: number; readonly first: number; readonly last: number }

/**
 * The latest writes of a partition as this replica has them: consecutive, durable up to a point and
 * ordered beyond it.
 *
 * A version stands for everything before it: each epoch has one primary, which sends a write only
 * when it is durable there. So two replicas that have the same version agree up to it.
 *
 * A busy node keeps 100,000 writes for about 30 s. As objects they would slow down garbage
 * collection, so durable writes are kept as numbers; the rest is in the engine.
 */
export class Log {
  readonly #retained: number
  readonly #requestOf: RequestOf
  /**
   * The epoch of each durable write kept and, in the next two, the digests of its request id and
   * its partition key. A write has the slot `seq % retained` in all three.
   */
  readonly #epochs: Uint32Array
  readonly #requests: Uint32Array
  readonly #keys: Uint32Array
  /** The seq of the first that is kept. */
  #first = 1
  #durable: Version = VERSION_NONE
  /** Not durable yet, oldest first. */
  readonly #ordered: Retained[] = []

  /**
   * All of `history` is durable. At most `retained` durable writes are kept. `requestOf` returns
   * the request of a durable write, undefined when the engine no longer retains it.
   */
  constructor(history: readonly Retained[], retained: number, requestOf: RequestOf) {
    this.#retained = retained
    this.#requestOf = requestOf
    this.#epochs = new Uint32Array(retained)
    this.#requests = new Uint32Array(retained)
    this.#keys = new Uint32Array(retained)
    this.#keep(history.map(digestOf))
  }

  /** The last write that has been ordered here. */
  get last(): Version {
    return this.#ordered.at(-1)?.version ?? this.#durable
  }

  get durable(): Version {
    return this.#durable
  }

  /** The writes that are not known to be durable, oldest first. The engine may show some. */
  get pending(): readonly Version[] {
    return this.#ordered.map(({ version }) => version)
  }

  /** The seq of the first retained write; infinite without any. */
  get oldest(): number {
    return this.#oldest?.seq ?? Number.POSITIVE_INFINITY
  }

  /**
   * The version that a request was given, if it is among those kept; `gone` when it may be one that
   * the engine, which is ahead of this log, no longer retains.
   */
  find(requestId: RequestId): Version | 'gone' | undefined {
    const ordered = this.#ordered.find((write) => write.requestId === requestId)
    if (ordered !== undefined) return ordered.version
    const digest = digestText(requestId)
    if (!this.#requests.includes(digest)) return undefined
    for (let seq = this.#durable.seq; seq >= this.#first; seq--) {
      if (this.#requests[seq % this.#retained] !== digest) continue
      const version = this.#version(seq)
      const found = this.#requestOf(version)
      if (found === undefined) return 'gone'
      if (found === requestId) return version
    }
    return undefined
  }

  /** Orders a write. */
  push(record: Retained): void {
    assert(record.version.seq === this.last.seq + 1, 'write sequence numbers are not consecutive')
    this.#ordered.push(record)
  }

  /** The next write is durable. */
  settle(version: Version): void {
    assert(version.seq === this.#durable.seq + 1, 'a write became durable out of order')
    const write = this.#ordered.shift()
    assert(write !== undefined, 'a write became durable before it was added to the log')
    this.#add(digestOf(write))
  }

  /** The writes from this one on never happen. None of them is durable. */
  cancel({ seq }: Version): void {
    assert(seq > this.#durable.seq, 'cannot cancel a write that is already durable')
    this.#ordered.splice(seq - this.#durable.seq - 1)
  }

  /**
   * Replaces the writes after `common` by `newer`, and adds `older` at the front. Everything here
   * must be durable.
   */
  replace(common: Version, older: readonly Retained[], newer: readonly Retained[]): void {
    const kept = this.after(VERSION_NONE)
      .filter(({ seq }) => seq <= common.seq)
      .map((version) => this.#digest(version))
    this.#keep([...older.map(digestOf), ...kept, ...newer.map(digestOf)])
  }

  /** Whether this write is durable here, as far as it is kept. */
  has({ epoch, seq }: Version): boolean {
    return this.#isKept(seq) && this.#epochs[seq % this.#retained] === epoch
  }

  /** The durable writes after this one, oldest first. */
  after({ seq }: Version): readonly Version[] {
    return this.#versions(Math.max(this.#first, seq + 1), this.#durable.seq)
  }

  /** The durable writes before the one with this seq. */
  before(seq: number): readonly Version[] {
    return this.#versions(this.#first, Math.min(seq - 1, this.#durable.seq))
  }

  /** Whether all writes after `version` are retained here. */
  reachesBackTo(version: Version): boolean {
    return version.seq === 0 ? this.#durable.seq === 0 || this.oldest === 1 : this.has(version)
  }

  /** The retained durable writes as runs. */
  runs(): readonly Run[] {
    const { epoch, seq } = this.#durable
    // Epochs only grow, so writes that begin and end in one epoch are one run. That is the usual
    // case, and needed for each write.
    if (this.#isKept(this.#first) && this.#epochs[this.#first % this.#retained] === epoch)
      return [{ epoch, first: this.#first, last: seq }]
    return runsOf(this.after(VERSION_NONE))
  }

  /**
   * The last version in common with the log of these runs; undefined when it is no longer retained.
   */
  commonWith(runs: readonly Run[]): Version | undefined {
    const common = this.after(VERSION_NONE).findLast((version) => isWithin(runs, version))
    if (common !== undefined) return common
    const reachesBack = this.reachesBackTo(VERSION_NONE) && (runs[0]?.first ?? 1) === 1
    return reachesBack ? VERSION_NONE : undefined
  }

  /**
   * The last write to a partition key, or an upper bound if it is no longer retained. Two keys may
   * have the same digest; then a write to one counts for both.
   */
  lastWrite(space: string, partitionKey: string, seqMax: number): Version {
    const digest = digestText(partitionKey, digestText(space))
    const isOfKey = ({ space: other, partitionKey: key, version }: Retained) =>
      key === partitionKey && other === space && version.seq <= seqMax
    const ordered = this.#ordered.findLast(isOfKey)
    if (ordered !== undefined) return ordered.version
    for (let seq = Math.min(this.#durable.seq, seqMax); seq >= this.#first; seq--) {
      if (this.#keys[seq % this.#retained] === digest) return this.#version(seq)
    }
    const oldest = this.#oldest
    if (oldest === undefined || oldest.seq === 1) return VERSION_NONE
    // Rounded up to a step, so that an unchanged key keeps its version for a while when others are
    // written. A step is less than what is kept, so that no later write gets this version.
    const step = this.#retained / 2
    return { epoch: oldest.epoch, seq: Math.ceil((oldest.seq - 1) / step) * step }
  }

  /**
   * Returns the writes after `from` and up to `to` that may concern a partition key. Undefined
   * unless all writes between these committed versions are kept.
   */
  writesBetween(
    space: string,
    partitionKey: string,
    from: Version,
    to: Version,
  ): readonly Version[] | undefined {
    if (from.seq >= to.seq || !this.has(to) || !this.#isKept(from.seq + 1)) return undefined
    const digest = digestText(partitionKey, digestText(space))
    const isOfKey = ({ seq }: Version) => this.#keys[seq % this.#retained] === digest
    return this.#versions(from.seq + 1, to.seq).filter(isOfKey)
  }

  get #oldest(): Version | undefined {
    return this.#isKept(this.#first) ? this.#version(this.#first) : this.#ordered[0]?.version
  }

  /** Keeps only these. */
  #keep(writes: readonly Digest[]): void {
    const kept = writes.slice(-this.#retained)
    this.#first = kept[0]?.version.seq ?? 1
    this.#durable = VERSION_NONE
    for (const [offset, write] of kept.entries()) {
      const isNext = write.version.seq === this.#first + offset
      assert(isNext, 'write sequence numbers are not consecutive')
      this.#add(write)
    }
  }

  #add({ version, request, key }: Digest): void {
    const slot = version.seq % this.#retained
    this.#epochs[slot] = version.epoch
    this.#requests[slot] = request
    this.#keys[slot] = key
    this.#durable = version
    this.#first = Math.max(this.#first, version.seq - this.#retained + 1)
  }

  #digest(version: Version): Digest {
    const slot = version.seq % this.#retained
    const [request, key] = [this.#requests[slot], this.#keys[slot]]
    assert(
      request !== undefined && key !== undefined,
      'a retained write is missing from the replica log',
    )
    return { version, request, key }
  }

  #isKept(seq: number): boolean {
    return seq >= this.#first && seq <= this.#durable.seq
  }

  #version(seq: number): Version {
    return { epoch: this.#epochs[seq % this.#retained] as number, seq }
  }

  #versions(first: number, last: number): readonly Version[] {
    const length = Math.max(0, last - first + 1)
    return Array.from({ length }, (_, offset) => this.#version(first + offset))
  }
}

/** The request of a durable write. */
export type RequestOf = (version: Version) => RequestId | undefined

/** The retained numbers of a durable write. */
type Digest = { readonly version: Version; readonly request: number; readonly key: number }

function digestOf({ version, requestId, space, partitionKey }: Retained): Digest {
  const key = digestText(partitionKey, digestText(space))
  return { version, request: digestText(requestId), key }
}

/** The request id of the empty write with which a primary begins its epoch. */
export const NO_REQUEST = '' as RequestId

export function endOf(runs: readonly Run[]): Version {
  const last = runs.at(-1)
  return last === undefined ? VERSION_NONE : { epoch: last.epoch, seq: last.last }
}

/** Whether a log with these runs has this write, as far as it is kept. */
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
