/**
 * Brings each call of the map to the primary of its partition: here, or on another node.
 *
 * 1. While a partition has no reachable primary, a call waits for another table or a moment and is
 *    repeated, until its time is up. So a failover looks like a slow answer.
 * 2. A write is repeated with its request id and the version that it was first sent with, so it
 *    takes effect once at most, even if an attempt arrives late. Its outcome is unknown when an
 *    attempt may have succeeded and no later one can tell: when the time is up, or when the
 *    retained records no longer reach back far enough.
 * 3. A call under way is repeated at once when its partition gets another primary.
 * 4. A node that is not the primary says so; then the other replicas are asked in turn. The table
 *    here may be outdated, for instance while this node's disk has no room for the log.
 * 5. A success counts also when it comes after its call was repeated. Otherwise an overloaded
 *    primary would do all its work for nothing.
 * 6. A call gets more time once a replica of its partition reports a slow sync, since its answer
 *    is then late and not lost.
 */
import type { NodeId, PartitionId } from '../../base/ids.ts'
import type {
  Conflict,
  NoSpace,
  OutcomeUnknown,
  Unavailable,
  Version,
  Written,
} from '../../base/port.ts'
import { err, type Result } from '../../base/result.ts'
import { laterOf, VERSION_NONE } from '../../base/write-version.ts'
import { LOST, type PartitionRow } from '../partition/index.ts'
import type { HostCluster } from './host-options.ts'
import { entryPrefix } from './key.ts'
import type { KeyLocation } from './key-location.ts'
import type { LocalAnswer, LocalMap } from './local-map.driver.ts'
import {
  decodeAnswer,
  decodeCall,
  encodeAnswer,
  encodeCall,
  type MapAnswers,
  type MapCall,
  type MapRefusal,
} from './map-call.ts'
import type { PartitionExport } from './partition-export.driver.ts'
import { rowNumberOf } from './partitioning.ts'
import { PrimaryCalls, type RelaysTo } from './primary-calls.driver.ts'
import type { Forgotten, MapWrite } from './replica/index.ts'

export class MapRouter {
  readonly #options: MapRouterOptions
  readonly #calls: PrimaryCalls
  readonly #openCalls = new Set<OpenCall>()
  /** The last version of each partition that a primary has reported. */
  readonly #known = new Map<PartitionId, Version>()
  #sharedPause: SharedPause | undefined
  #waiting = 0
  #isClosed = false

  /** Answers the calls of other nodes from now on. */
  constructor(options: MapRouterOptions) {
    this.#options = options
    const { network, relaysTo, directory } = options.cluster
    const serve = (request: Uint8Array) => this.#serve(request)
    this.#calls = new PrimaryCalls({ network, relaysTo, serve })
    directory.follow(() => this.#changed())
  }

  /**
   * `here` makes the call at this node's replica. For reads, which are refused only with
   * `unavailable`.
   */
  async route<K extends MapCall['kind']>(
    location: Destination,
    call: Extract<MapCall, { kind: K }>,
    here: () => LocalAnswer<K>,
  ): Promise<Result<MapAnswers[K], RoutedRefusal>> {
    return settled(await this.#route(location, call, here, this.#newDeadline()))
  }

  /** As `MapSpace.write`. */
  async write(location: KeyLocation, write: MapWrite): Promise<Result<Written, RoutedRefusal>> {
    const { local } = this.#options
    const { partition } = location
    const deadline = this.#newDeadline()
    for (;;) {
      const since = laterOf(this.#known.get(partition) ?? VERSION_NONE, local.committed(location))
      const call = { ...write, kind: 'write', partition, since } as const
      const here = () => local.write(location, call)
      const outcome = await this.#route(location, call, here, deadline)
      if (outcome.ok) {
        this.#known.set(partition, outcome.value.version)
        return outcome
      }
      const { error } = outcome
      if (error.kind !== 'forgotten') return err(error)
      // No attempt can have succeeded yet: start over with a later `since`, to which the retained
      // records reach back.
      this.#known.set(partition, error.committed)
    }
  }

  /** Ends the calls under way. No call may follow. */
  close(): void {
    this.#isClosed = true
    this.#calls.close()
    this.#wake()
  }

  #serve(request: Uint8Array): Promise<Uint8Array> | undefined {
    const call = decodeCall(request)
    return call && this.#answer(call)
  }

  /**
   * Never forwarded: the asking node has the same table, an older or a newer one, and asks again.
   */
  async #answer(call: MapCall): Promise<Uint8Array> {
    const { exporter } = this.#options
    if (call.kind === 'cursor') return encodeAnswer('cursor', await exporter.cursor(call.partition))
    if (call.kind === 'partition-version') {
      return encodeAnswer(call.kind, await exporter.version(call.partition))
    }
    if (call.kind === 'export') {
      return encodeAnswer('export', await exporter.page(call.partition, call.query))
    }
    const { space, partitionKey, partition, kind } = call
    const keys = entryPrefix(partition, space, partitionKey)
    const location = { space, partitionKey, partition, keys }
    return encodeAnswer<MapCall['kind']>(kind, await this.#options.local.perform(location, call))
  }

  async #route<K extends MapCall['kind']>(
    location: Destination,
    call: Extract<MapCall, { kind: K }>,
    here: () => LocalAnswer<K>,
    deadline: Deadline,
  ): Promise<Result<MapAnswers[K], RoutedRefusal | Forgotten>> {
    let refusal: Unavailable | OutcomeUnknown = NO_TIME
    let request: Uint8Array | undefined
    let asked: PartitionRow | undefined
    let misses = 0
    let late: LateSuccess<K> | undefined
    for (;;) {
      const leftMs = deadline.atMs - performance.now()
      if (leftMs <= 0 || this.#isClosed) return err(refusal)
      const row = this.#row(location)
      if (row?.primary === LOST) return DATA_LOST
      if (row !== asked) misses = 0
      asked = row
      const to = row && leaderOf(row, misses)
      let outcome: Result<MapAnswers[K], MapRefusal>
      if (row === undefined || to === undefined) outcome = NO_ROW
      else if (to === this.#options.self) outcome = await here()
      else {
        request ??= encodeCall(call)
        late ??= Promise.withResolvers()
        const attempt = { location, row, to, leftMs, late }
        outcome = await Promise.race([late.promise, this.#ask(attempt, call.kind, request)])
      }
      if (outcome.ok) return outcome
      const { error } = outcome
      if (error.kind === 'not-primary' || to !== row?.primary) misses++
      const isUnknown = refusal.kind === 'outcome-unknown'
      // The refusal is about this attempt; an earlier one may have succeeded.
      if (isFinal(error)) return err(isUnknown ? refusal : error)
      if (call.kind === 'write' && error.kind === 'outcome-unknown') refusal = error
      else if (!isUnknown) refusal = { kind: 'unavailable', reason: reasonOf(error) }
      if (this.#waiting >= WAITING_MAX) return err(refusal)
      if (row !== undefined) this.#extendForSlowDisk(deadline, row)
      await this.#pause()
    }
  }

  #newDeadline(): Deadline {
    return { atMs: performance.now() + this.#options.waitMs, isExtended: false }
  }

  #extendForSlowDisk(deadline: Deadline, { replicas }: PartitionRow): void {
    if (deadline.isExtended || !this.#options.cluster.hasSlowSync(replicas)) return
    deadline.atMs += SLOW_DISK_MS
    deadline.isExtended = true
  }

  #ask<K extends MapCall['kind']>(
    { location, row, to, leftMs, late }: Attempt<K>,
    kind: K,
    request: Uint8Array,
  ): Promise<Result<MapAnswers[K], MapRefusal>> {
    const { promise, resolve } = Promise.withResolvers<Result<MapAnswers[K], MapRefusal>>()
    const giveUp = (reason: string) => resolve(err({ kind: 'outcome-unknown', reason }))
    const openCall: OpenCall = { location, row, giveUp }
    this.#openCalls.add(openCall)
    const decode = (bytes: Uint8Array) => decodeAnswer(kind, bytes)
    const timer = setTimeout(() => giveUp(`${to} is not responding`), ATTEMPT_MS)
    void this.#calls.call(to, request, { timeoutMs: leftMs, decode }).then((called) => {
      if (called.ok && called.value.ok) late.resolve(called.value)
      if (called.ok) resolve(called.value)
      else if (called.error.kind === 'no-answer') giveUp(called.error.reason)
      else resolve(err({ kind: 'unavailable', reason: called.error.reason }))
    })
    return promise.finally(() => {
      clearTimeout(timer)
      this.#openCalls.delete(openCall)
    })
  }

  #row({ partition }: Destination): PartitionRow | undefined {
    return this.#options.cluster.directory.row(rowNumberOf(partition))
  }

  #changed(): void {
    for (const { location, row, giveUp } of this.#openCalls) {
      if (this.#row(location)?.primary !== row.primary)
        giveUp('another node has become the primary')
    }
    this.#wake()
  }

  /** Waits until the table changes, or for a moment. All waiting calls share it. */
  async #pause(): Promise<void> {
    if (this.#isClosed) return
    if (this.#sharedPause === undefined) {
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#sharedPause = { promise, resolve, timer: setTimeout(() => this.#wake(), PAUSE_MS) }
    }
    this.#waiting++
    await this.#sharedPause.promise
    this.#waiting--
  }

  #wake(): void {
    clearTimeout(this.#sharedPause?.timer)
    this.#sharedPause?.resolve()
    this.#sharedPause = undefined
  }
}

export type MapRouterOptions = {
  readonly self: NodeId
  readonly cluster: MapCluster
  readonly local: LocalMap
  readonly exporter: PartitionExport
  readonly waitMs: number
}

/** What the map sees of the other nodes. */
export type MapCluster = HostCluster & {
  readonly relaysTo: RelaysTo
  /** Whether one of these members reports a slow sync. */
  readonly hasSlowSync: (members: readonly NodeId[]) => boolean
}

export type RoutedRefusal = Conflict | NoSpace | Unavailable | OutcomeUnknown

/**
 * The last attempt of a call begins within this time: a failover takes less, and clients wait that
 * long.
 */
export const WAIT_MS = 5_000

/**
 * Added for a slow disk, whose partitions have other primaries after 10 to 15 seconds. The sum stays
 * below the 30 seconds that Gradle waits for an answer.
 */
const SLOW_DISK_MS = 20_000

/**
 * Time after which a lost answer is requested again. Most answers take milliseconds, and a
 * repetition costs as much as a call.
 */
const ATTEMPT_MS = 2_000

/** Between attempts without a change of the table. */
const PAUSE_MS = 50

/** Calls that wait for a primary, some kilobytes each; one more is refused at once. */
const WAITING_MAX = 4_096

type Destination = Pick<KeyLocation, 'partition'>

type Deadline = { atMs: number; isExtended: boolean }

type OpenCall = {
  readonly location: Destination
  /** The row at the time of the call. */
  readonly row: PartitionRow
  giveUp(reason: string): void
}

type LateSuccess<K extends MapCall['kind']> = PromiseWithResolvers<Result<MapAnswers[K], never>>

type Attempt<K extends MapCall['kind']> = Pick<OpenCall, 'location' | 'row'> & {
  readonly to: NodeId
  readonly leftMs: number
  /** Shared by all attempts of the call. */
  readonly late: LateSuccess<K>
}

type SharedPause = {
  readonly promise: Promise<void>
  readonly resolve: () => void
  readonly timer: NodeJS.Timeout
}

const NO_TIME: Unavailable = { kind: 'unavailable', reason: 'no node responded in time' }

const NO_ROW = err({
  kind: 'unavailable',
  reason: 'the cluster has not assigned its partitions yet',
} as const)

const DATA_LOST = err({
  kind: 'unavailable',
  reason:
    'the requested data was lost: the cluster was recovered without a complete replica of its partition; see aether cluster status',
} as const)

/** The primary, or after `misses` failed attempts one of the other replicas in turn. */
function leaderOf({ primary, replicas }: PartitionRow, misses: number): NodeId | undefined {
  if (misses === 0) return primary
  const all = [primary, ...replicas.filter((id) => id !== primary)]
  return all[misses % all.length]
}

/** The outcome of a call that is not repeated. */
export function settled<T>(outcome: Result<T, MapRefusal>): Result<T, RoutedRefusal> {
  if (outcome.ok) return outcome
  const { error } = outcome
  switch (error.kind) {
    case 'not-primary':
    case 'taking-over':
    case 'forgotten':
      return err({ kind: 'unavailable', reason: reasonOf(error) })
    default:
      return err(error)
  }
}

/** Repeating the call would not help. */
function isFinal(refusal: MapRefusal): refusal is Conflict | NoSpace | Forgotten {
  const { kind } = refusal
  return kind === 'conflict' || kind === 'no-space' || kind === 'forgotten'
}

function reasonOf(refusal: MapRefusal): string {
  switch (refusal.kind) {
    case 'unavailable':
    case 'outcome-unknown':
      return refusal.reason
    default:
      return 'the partition for this data currently has no primary'
  }
}
