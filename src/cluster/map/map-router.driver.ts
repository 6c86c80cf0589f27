/**
 * Routes each map call to the primary of its partition, on this node or another.
 *
 * 1. While a partition has no reachable primary, a call waits for a new table or a short pause and
 *    is retried until its deadline. A failover therefore looks like a slow response.
 * 2. A write is retried with its request id and its original `since` version, so it takes effect at
 *    most once, even if an attempt arrives late. Its outcome is unknown if an attempt may have
 *    succeeded and no later attempt can find out, because the deadline has passed or the retained
 *    records do not reach back far enough. It is also unknown if a retry meets a conflict that a
 *    delayed attempt might not meet; see `isConflictFinal`.
 * 3. A call in flight is retried immediately when its partition gets a new primary.
 * 4. If a node responds that it is not the primary, the other replicas are tried in turn. The local
 *    table may be outdated, for example after this node's disk has been full for long.
 * 5. A successful response is accepted even if the call has been retried since. Otherwise all the
 *    work of an overloaded primary would be wasted.
 * 6. The deadline is earlier while this node has no quorum; see `FailoverWait`.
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
import { slowTransferMs } from '../../base/slow-link.ts'
import { laterOf, VERSION_NONE } from '../../base/write-version.ts'
import { FailoverWait, LOST, type PartitionRow } from '../partition/index.ts'
import type { HostCluster } from './host-options.ts'
import { entryPrefix } from './key.ts'
import type { KeyLocation } from './key-location.ts'
import type { LocalMap, LocalResponse } from './local-map.driver.ts'
import {
  decodeCall,
  decodeMapResponse,
  encodeCall,
  encodeMapResponse,
  type MapCall,
  type MapRefusal,
  type MapResponses,
  type ReceivedCall,
} from './map-call.ts'
import { EXPORT_PAGE_BYTES, type PartitionExport } from './partition-export.driver.ts'
import { consistencyOf, rowNumberOf } from './partitioning.ts'
import { PrimaryCalls, type RelaysTo } from './primary-calls.driver.ts'
import type { Forgotten, MapWrite, Witness } from './replica/index.ts'
import { isConflictFinal } from './retry-conflict.ts'

export class MapRouter {
  readonly #options: MapRouterOptions
  readonly #calls: PrimaryCalls
  readonly #openCalls = new Set<OpenCall>()
  /** The last version that a primary has reported for each partition. */
  readonly #reportedVersions = new Map<PartitionId, Version>()
  #sharedPause: SharedPause | undefined
  #waitingCount = 0
  #isClosed = false

  /** Starts serving the calls of other nodes. */
  constructor(options: MapRouterOptions) {
    this.#options = options
    const { network, relaysTo, directory } = options.cluster
    const serve = (request: Uint8Array) => this.#serve(request)
    this.#calls = new PrimaryCalls({ network, relaysTo, serve })
    directory.follow(() => this.#handleTableChange())
  }

  /**
   * Routes a read, which can only fail with `unavailable`. `callLocally` executes the call on this
   * node's replica.
   */
  async route<K extends MapCall['kind']>(
    location: Destination,
    call: Extract<MapCall, { kind: K }>,
    callLocally: () => LocalResponse<K>,
  ): Promise<Result<MapResponses[K], RoutedRefusal>> {
    return toRoutedResult(await this.#route(location, call, callLocally, this.#newDeadline()))
  }

  /** Routes a write. See `MapSpace.write`. */
  async write(location: KeyLocation, write: MapWrite): Promise<Result<Written, RoutedRefusal>> {
    const { local } = this.#options
    const { partition } = location
    const deadline = this.#newDeadline()
    for (;;) {
      const since = laterOf(
        this.#reportedVersions.get(partition) ?? VERSION_NONE,
        local.committed(location),
      )
      const call = { ...write, kind: 'write', partition, since } as const
      const callLocally = () => local.write(location, call)
      const outcome = await this.#route(location, call, callLocally, deadline)
      if (outcome.ok) {
        this.#reportedVersions.set(partition, outcome.value.version)
        return outcome
      }
      const { error } = outcome
      if (error.kind !== 'forgotten') return err(error)
      // No attempt can have succeeded yet, so start over with a later `since` that the retained
      // records still cover.
      this.#reportedVersions.set(partition, error.committed)
    }
  }

  hasReplica(location: Destination): boolean {
    return this.#row(location)?.replicas.includes(this.#options.self) ?? false
  }

  /** Fails the calls in flight. The router must not be used afterwards. */
  close(): void {
    this.#isClosed = true
    this.#calls.close()
    this.#wake()
  }

  #serve(request: Uint8Array): Promise<Uint8Array> | undefined {
    const call = decodeCall(request)
    return call && this.#respond(call)
  }

  /**
   * Executes another node's call. Calls are never forwarded: the caller's table may be older or
   * newer than the local table, and the caller retries.
   */
  async #respond(call: ReceivedCall): Promise<Uint8Array> {
    const { exporter } = this.#options
    if (call.kind === 'cursor')
      return encodeMapResponse('cursor', await exporter.cursor(call.partition))
    if (call.kind === 'partition-version') {
      return encodeMapResponse(call.kind, await exporter.version(call.partition))
    }
    if (call.kind === 'export') {
      return encodeMapResponse('export', await exporter.page(call.partition, call.query))
    }
    const { space, partitionKey, partition, kind } = call
    const keys = entryPrefix(partition, space, partitionKey)
    const location = { space, partitionKey, partition, keys }
    return encodeMapResponse<MapCall['kind']>(
      kind,
      await this.#options.local.perform(location, call, call.witness),
    )
  }

  /** Attempts the call until it succeeds, gets a final error, or reaches its deadline. */
  async #route<K extends MapCall['kind']>(
    location: Destination,
    call: Extract<MapCall, { kind: K }>,
    callLocally: () => LocalResponse<K>,
    deadline: FailoverWait,
  ): Promise<Result<MapResponses[K], RoutedRefusal | Forgotten>> {
    let refusal: Unavailable | OutcomeUnknown = TIMED_OUT
    let request: Uint8Array | undefined
    let previousRow: PartitionRow | undefined
    let misses = 0
    let firstSuccess: FirstSuccess<K> | undefined
    for (;;) {
      const remainingMs = deadline.remainingMs(performance.now())
      if (remainingMs <= 0 || this.#isClosed) return err(refusal)
      const row = this.#row(location)
      if (row?.primary === LOST) return DATA_LOST
      if (row !== previousRow) misses = 0
      previousRow = row
      const to = row && nodeToTry(row, misses)
      let outcome: Result<MapResponses[K], MapRefusal>
      if (row === undefined || to === undefined) {
        outcome = NO_ROW
      } else if (to === this.#options.self) {
        outcome = await callLocally()
      } else {
        request ??= encodeCall(call, this.#witness(location))
        firstSuccess ??= Promise.withResolvers()
        const attempt = { location, row, to, remainingMs, firstSuccess }
        const sent = this.#mustOmitWitness(call, to) ? encodeCall(call) : request
        outcome = await Promise.race([
          firstSuccess.promise,
          this.#callRemote(attempt, call.kind, sent),
        ])
      }
      if (outcome.ok) return outcome
      const { error } = outcome
      const isMiss = error.kind === 'not-primary' || to !== row?.primary
      if (isMiss) misses++
      const mayHaveSucceeded = refusal.kind === 'outcome-unknown'
      if (mayHaveSucceeded && error.kind === 'conflict') {
        return err(conflictOfRetry(call, error, refusal.reason))
      }
      // Other final errors apply only to this attempt, and must not hide an unknown outcome.
      if (isFinal(error)) return err(mayHaveSucceeded ? refusal : error)
      if (call.kind === 'write' && error.kind === 'outcome-unknown') {
        refusal = error
      } else if (!mayHaveSucceeded) {
        refusal = { kind: 'unavailable', reason: reasonOf(error) }
      }
      if (this.#waitingCount >= WAITING_MAX) return err(refusal)
      deadline.observe(performance.now(), this.#options.cluster.expectsQuorum())
      await this.#pause()
    }
  }

  #witness(location: Destination): Witness | undefined {
    return this.hasReplica(location) ? this.#options.local.witness(location.partition) : undefined
  }

  /**
   * Reports whether a read goes through a relay. Only a direct connection shows the primary that
   * the witness still has the disk on which it made its promises.
   */
  #mustOmitWitness(call: MapCall, to: NodeId): boolean {
    return call.kind !== 'write' && this.#options.cluster.relaysTo(to).length > 0
  }

  #newDeadline(): FailoverWait {
    return new FailoverWait(performance.now(), this.#options.waitMs)
  }

  #callRemote<K extends MapCall['kind']>(
    { location, row, to, remainingMs, firstSuccess }: Attempt<K>,
    kind: K,
    request: Uint8Array,
  ): Promise<Result<MapResponses[K], MapRefusal>> {
    const { promise, resolve } = Promise.withResolvers<Result<MapResponses[K], MapRefusal>>()
    const giveUp = (reason: string) => resolve(err({ kind: 'outcome-unknown', reason }))
    const openCall: OpenCall = { location, row, giveUp }
    this.#openCalls.add(openCall)
    const decode = (bytes: Uint8Array) => decodeMapResponse(kind, bytes)
    const sizeBytes = kind === 'export' ? EXPORT_PAGE_BYTES : request.length
    const attemptMs = ATTEMPT_MS + slowTransferMs(sizeBytes)
    const timer = setTimeout(() => giveUp(`${to} is not responding`), attemptMs)
    void this.#calls.call(to, request, { timeoutMs: remainingMs, decode }).then((result) => {
      if (result.ok) {
        if (result.value.ok) firstSuccess.resolve(result.value)
        resolve(result.value)
      } else if (result.error.kind === 'no-answer') {
        giveUp(result.error.reason)
      } else {
        resolve(err({ kind: 'unavailable', reason: result.error.reason }))
      }
    })
    return promise.finally(() => {
      clearTimeout(timer)
      this.#openCalls.delete(openCall)
    })
  }

  #row({ partition }: Destination): PartitionRow | undefined {
    return this.#options.cluster.directory.row(rowNumberOf(partition))
  }

  #handleTableChange(): void {
    for (const { location, row, giveUp } of this.#openCalls) {
      if (this.#row(location)?.primary !== row.primary)
        giveUp('another node has become the primary')
    }
    this.#wake()
  }

  /** Waits until the table changes, at most `PAUSE_MS`. All waiting calls share one timer. */
  async #pause(): Promise<void> {
    if (this.#isClosed) return
    if (this.#sharedPause === undefined) {
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#sharedPause = { promise, resolve, timer: setTimeout(() => this.#wake(), PAUSE_MS) }
    }
    this.#waitingCount++
    await this.#sharedPause.promise
    this.#waitingCount--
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

/** The map's view of the other nodes. */
export type MapCluster = HostCluster & {
  readonly relaysTo: RelaysTo
  /** Reports whether this node has a quorum, or may have lost it only through a CPU stall. */
  readonly expectsQuorum: () => boolean
}

export type RoutedRefusal = Conflict | NoSpace | Unavailable | OutcomeUnknown

/**
 * Time after which a call without a response is retried, apart from the transfer of its bytes. Most
 * responses take milliseconds, and a retry costs as much as the original call.
 */
const ATTEMPT_MS = 2_000

/** Delay between attempts while the table does not change. */
const PAUSE_MS = 50

/** Maximum number of calls waiting for a primary, a few KB each. Further calls fail immediately. */
const WAITING_MAX = 4_096

type Destination = Pick<KeyLocation, 'partition'>

type OpenCall = {
  readonly location: Destination
  /** The partition's row when the call was sent. */
  readonly row: PartitionRow
  giveUp(reason: string): void
}

type FirstSuccess<K extends MapCall['kind']> = PromiseWithResolvers<Result<MapResponses[K], never>>

type Attempt<K extends MapCall['kind']> = Pick<OpenCall, 'location' | 'row'> & {
  readonly to: NodeId
  readonly remainingMs: number
  /** Resolved by the first successful response to any attempt of the call. */
  readonly firstSuccess: FirstSuccess<K>
}

type SharedPause = {
  readonly promise: Promise<void>
  readonly resolve: () => void
  readonly timer: NodeJS.Timeout
}

const TIMED_OUT: Unavailable = { kind: 'unavailable', reason: 'no node responded in time' }

const NO_ROW = err({
  kind: 'unavailable',
  reason: 'the cluster has not assigned its partitions yet',
} as const)

const DATA_LOST = err({
  kind: 'unavailable',
  reason:
    'the requested data was lost: the cluster was recovered without a complete replica of its partition; see aether cluster status',
} as const)

/** Returns the node to try: the primary first, and then the next replica after each miss. */
function nodeToTry({ primary, replicas }: PartitionRow, misses: number): NodeId | undefined {
  if (misses === 0) return primary
  const candidates = [primary, ...replicas.filter((id) => id !== primary)]
  return candidates[misses % candidates.length]
}

/** Converts the result of a call that will not be retried. Routing errors become `unavailable`. */
export function toRoutedResult<T>(outcome: Result<T, MapRefusal>): Result<T, RoutedRefusal> {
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

/** Returns the error of a write that has met a conflict after an unanswered attempt. */
function conflictOfRetry(call: MapCall, conflict: Conflict, reason: string): RoutedRefusal {
  const isSettled =
    call.kind === 'write' &&
    isConflictFinal(conflict, call.operations, consistencyOf(call.partition))
  return isSettled ? conflict : { kind: 'outcome-unknown', reason, isConflict: true }
}

/** Reports whether retrying the call cannot help. */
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
