/**
 * Owns the promise that no node gives an old answer after a withdrawal was acknowledged. A
 * *withdrawal* is a change to something that nodes answer from memory, such as a delete, a block or
 * a revocation.
 *
 * 1. A node answers from memory only while it holds a read lease. To renew it, the node asks the
 *    voters, and catches up with what a majority of them reports: it applies their last slot, waits
 *    for its followers, and marks the replicas with withdrawals as stale.
 * 2. A withdrawal is first committed, and then sent to all members. Once a majority of the voters
 *    has confirmed it, every later renewal includes it. It is acknowledged when each node to which
 *    those voters have granted a lease has confirmed it too, or that lease has run out.
 * 3. Nothing is written, so all of this works on full disks. A restarted voter has forgotten its
 *    withdrawals, so the other nodes mark all their replicas. It may also have lost its last slots,
 *    so it grants nothing before a linearizable read.
 */
import { randomUUID } from 'node:crypto'
import { BEAT_MS, untilBeatMs } from '../../base/beat.driver.ts'
import { ChangeSignal } from '../../base/change-signal.ts'
import type { FollowedControl } from '../../base/control-follower.ts'
import type { NodeId, PartitionId } from '../../base/ids.ts'
import type { OutcomeUnknown } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { sleep, systemClock } from '../../base/system-clock.driver.ts'
import { partitionOf } from '../map/index.ts'
import type { ClusterMember } from '../membership/member.driver.ts'
import { FAILOVER_WAIT_MS, PARTITION_COUNT, TABLE_KEY } from '../partition/index.ts'
import { quorum } from '../rabia/index.ts'
import { Calls } from '../wire/calls.driver.ts'
import { READ_LEASE_CHANNEL } from '../wire/index.ts'
import { Followers } from './followers.ts'
import { Grants } from './grants.ts'
import {
  type CallName,
  type Cursor,
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  type Input,
  type Output,
} from './lease-call.ts'
import { LeaseTerm, type Moment } from './lease-term.ts'

/** Interval between renewals. It leaves a node time to stall for 1.4 s without losing its lease. */
const RENEW_MS = 3 * BEAT_MS

/** Interval between attempts while there is no lease, or a node cannot be reached. */
const RETRY_MS = 100

const NO_CURSOR: Cursor = { boot: '', sequence: 0 }

const ALL_PARTITIONS = Array.from({ length: PARTITION_COUNT }, (_, at) => at as PartitionId)

const UNCONFIRMED: OutcomeUnknown = {
  kind: 'outcome-unknown',
  reason: 'the change is stored, but too few nodes have confirmed that it is in effect',
}

export class ReadLease {
  /**
   * The control store for state that is answered from memory. The lease waits for its watches, and
   * a write to a watched key is a withdrawal.
   */
  readonly control: FollowedControl
  readonly #self: NodeId
  readonly #member: ClusterMember
  readonly #isAlone: boolean
  readonly #calls: Calls
  readonly #term = new LeaseTerm()
  readonly #grants = new Grants(randomUUID(), performance.now())
  readonly #followers: Followers
  readonly #listeners: ((partitions: readonly PartitionId[]) => void)[] = []
  /** How far this node knows each voter's withdrawals, in the membership epoch `#epoch`. */
  readonly #cursors = new Map<NodeId, Cursor>()
  #epoch = 0
  #firstRead: 'due' | 'pending' | 'done' = 'due'
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(self: NodeId, member: ClusterMember, isAlone: boolean) {
    this.#self = self
    this.#member = member
    this.#isAlone = isAlone
    this.#followers = new Followers(() => member.progress.notify())
    this.#calls = new Calls({
      network: member.network,
      channel: READ_LEASE_CHANNEL,
      serve: (from, request) => this.#serve(from, request),
    })
    this.control = isAlone ? member.control : this.#followedControl()
  }

  /** Whether a request that begins now may be answered from memory. If not, await `renewed`. */
  get isHeld(): boolean {
    return !this.#isInForce || this.#term.covers(performance.now(), Date.now())
  }

  /** Whether the node has given up waiting for a lease. It keeps trying to get one. */
  get hasFailed(): boolean {
    return this.#term.hasFailed
  }

  /** Waits until this node knows every withdrawal so far. Resolves with false if it cannot. */
  renewed(): Promise<boolean> {
    return this.#isClosed ? Promise.resolve(false) : this.#term.renewed(performance.now())
  }

  /** Registers a listener that must stop trusting its local copies of these partitions. */
  onWithdrawn(listener: (partitions: readonly PartitionId[]) => void): void {
    this.#listeners.push(listener)
  }

  /** Like `onWithdrawn`, for copies of one partition key. */
  onKeyWithdrawn(space: string, key: string, listener: () => void): void {
    const partition = partitionOf(space, key)
    this.onWithdrawn((partitions) => partitions.includes(partition) && listener())
  }

  /**
   * Resolves once no node answers from a state before the control writes that this node has seen,
   * or before the committed writes to these partition keys of a strong space. Without keys, that
   * applies to the whole map.
   */
  async withdraw(space: string, keys?: Iterable<string>): Promise<Result<void, OutcomeUnknown>> {
    if (!this.#isInForce) return ok(undefined)
    const { voters, appliedSlot: slot } = this.#member
    const partitions = keys
      ? [...new Set(Array.from(keys, (key) => partitionOf(space, key)))]
      : ALL_PARTITIONS
    const progress = new ChangeSignal(systemClock)
    const confirmed = new Set<NodeId>()
    const leases: { readonly node: NodeId; readonly untilMs: number }[] = []
    const hasMajority = () =>
      voters.filter((id) => confirmed.has(id)).length >= quorum(voters.length)
    let isOver = false
    const tell = async (id: NodeId) => {
      while (!isOver && !this.#isClosed) {
        const holders = await this.#call(id, 'withdraw', { partitions, slot })
        if (holders === undefined) {
          await sleep(RETRY_MS)
          continue
        }
        for (const { node, remainingMs } of hasMajority() ? [] : holders) {
          leases.push({ node, untilMs: performance.now() + remainingMs })
        }
        confirmed.add(id)
        return progress.notify()
      }
    }
    for (const id of this.#members) void tell(id)
    const isConfirmed = await progress.until(hasMajority, FAILOVER_WAIT_MS)
    for (const { node, untilMs } of isConfirmed ? leases : []) {
      await progress.until(() => confirmed.has(node), untilMs - performance.now())
    }
    isOver = true
    return isConfirmed ? ok(undefined) : err(UNCONFIRMED)
  }

  start(): void {
    if (!this.#isAlone) this.#scheduleTick()
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
    this.#calls.close()
    this.#term.close()
    this.#member.progress.notify()
  }

  get #isInForce(): boolean {
    return !this.#isAlone && this.#member.control.hasReachedFloor
  }

  get #members(): readonly NodeId[] {
    return this.#member.consensus.machine.membership.members.map(({ id }) => id)
  }

  #scheduleTick(): void {
    const isSettled = this.#firstRead === 'done' && this.#isInForce && this.isHeld
    const delayMs = isSettled ? untilBeatMs(RENEW_MS) : RETRY_MS
    this.#timer = setTimeout(() => this.#tick(), delayMs)
  }

  #tick(): void {
    this.#scheduleTick()
    if (this.#firstRead === 'due') void this.#readFirst()
    if (!this.#isInForce) return
    if (!this.isHeld) this.#term.tick(RETRY_MS, this.#member.roles.expectsQuorum)
    void this.#renew()
  }

  async #readFirst(): Promise<void> {
    this.#firstRead = 'pending'
    const read = await this.#member.control.get(TABLE_KEY)
    this.#firstRead = read.ok ? 'done' : 'due'
  }

  async #renew(): Promise<void> {
    const began = now()
    const { membership } = this.#member.consensus.machine
    const { epoch } = membership
    // The withdrawals that other voters have confirmed may be unknown to a majority of these.
    if (epoch !== this.#epoch) this.#cursors.clear()
    this.#epoch = epoch
    const { voters } = this.#member
    const slots: number[] = []
    const ask = async (voter: NodeId) => {
      const known = this.#cursors.get(voter) ?? NO_CURSOR
      const grant = await this.#call(voter, 'renew', known)
      if (grant === undefined || membership.epoch !== epoch) return
      this.#markStale(grant.cursor.boot === known.boot ? grant.partitions : ALL_PARTITIONS)
      this.#cursors.set(voter, grant.cursor)
      if (slots.push(grant.slot) !== quorum(voters.length)) return
      const isCurrent = await this.#catchUp(Math.max(...slots))
      if (isCurrent && membership.epoch === epoch) this.#term.renew(began, now())
    }
    await Promise.all(voters.map(ask))
  }

  /** Waits until the slot is applied, and the followers have handled it. */
  async #catchUp(slot: number): Promise<boolean> {
    const { progress, control } = this.#member
    const isApplied = () => this.#member.appliedSlot >= slot
    // A read makes the consensus log fetch what it has missed.
    if (!isApplied()) void control.get(TABLE_KEY)
    if (!(await this.#until(progress, isApplied))) return false
    const { revision } = control
    return this.#until(progress, () => this.#followers.haveHandled(revision))
  }

  async #until(progress: ChangeSignal, isReached: () => boolean): Promise<boolean> {
    await progress.until(() => this.#isClosed || isReached(), FAILOVER_WAIT_MS)
    return isReached()
  }

  #markStale(partitions: readonly PartitionId[]): void {
    if (partitions.length > 0) for (const listener of this.#listeners) listener(partitions)
  }

  async #call<N extends CallName>(to: NodeId, name: N, input: Input<N>) {
    const request = encodeRequest(name, input)
    const decode = (bytes: Uint8Array): Output<N> | undefined => decodeResponse(name, bytes)
    if (to === this.#self) return this.#serve(to, request)?.then(decode, () => undefined)
    const response = await this.#calls.call(to, request, { timeoutMs: FAILOVER_WAIT_MS, decode })
    return response.ok ? response.value : undefined
  }

  #serve(from: NodeId, bytes: Uint8Array): Promise<Uint8Array> | undefined {
    const request = decodeRequest(bytes)
    if (request?.name === 'renew') return this.#grant(from, request.input)
    return request && this.#confirm(request.input)
  }

  async #grant(node: NodeId, after: Cursor): Promise<Uint8Array> {
    if (this.#firstRead !== 'done') throw new Error('this node has not caught up since it started')
    const grant = this.#grants.grant(node, after, performance.now())
    return encodeResponse('renew', { ...grant, slot: this.#member.appliedSlot })
  }

  async #confirm({ partitions, slot }: Input<'withdraw'>): Promise<Uint8Array> {
    this.#grants.withdraw(partitions)
    this.#markStale(partitions)
    if (!(await this.#catchUp(slot))) throw new Error('this node cannot catch up')
    return encodeResponse('withdraw', this.#grants.holders(this.#members, performance.now()))
  }

  #followedControl(): FollowedControl {
    const { control } = this.#member
    return {
      applied: control.applied,
      get: (key) => control.get(key),
      list: (prefix) => control.list(prefix),
      watch: (prefix, from = control.revision) =>
        this.#followers.add(prefix, control.watch(prefix, from), from),
      write: async (operations, options) => {
        const written = await control.write(operations, options)
        if (!written.ok || !operations.some(({ key }) => this.#followers.follow(key)))
          return written
        const withdrawn = await this.withdraw('', [])
        return withdrawn.ok ? written : withdrawn
      },
    }
  }
}

function now(): Moment {
  return { monotonicMs: performance.now(), wallMs: Date.now() }
}
