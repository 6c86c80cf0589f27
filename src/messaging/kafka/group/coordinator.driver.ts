import { err, ok } from '../../../base/result.ts'
import type { Broker, BrokerResult } from '../../broker.ts'
import { ERROR, failureOf } from '../errors.ts'
import { Group, type GroupInput, type GroupReply, type GroupRequest } from './group.ts'
import { decodeMembership, encodeMembership, type Membership, memberBytes } from './member.ts'

/** Memory limit for one blueprint's groups, enough for ten thousand typical consumers. */
const GROUPS_BYTES_MAX = 16 * 1024 * 1024

/**
 * Size limit for a saved membership, which must fit into one map value. A larger group is not
 * saved, and rebalances after a takeover.
 */
const SAVED_BYTES_MAX = 190_000

type Running = {
  readonly group: Group
  sizeBytes: number
  timer?: NodeJS.Timeout
  /** Releases the hold on the group's offsets. Absent until the group has had a member. */
  release?: () => void
}

/** Runs one blueprint's consumer groups: manages their timers, pending requests and saved state. */
export class Coordinator {
  readonly #broker: Broker
  /** The groups in memory. Groups without members are unloaded. */
  readonly #running = new Map<string, Running>()
  /** Number of times that a group has become empty. Used to detect a stale read of saved state. */
  #emptiedCount = 0
  readonly #saving = new Map<string, Promise<unknown>>()
  readonly #waiting = new Map<number, (reply: GroupReply) => void>()
  #nextTicket = 0
  #sizeBytes = 0

  constructor(broker: Broker) {
    this.#broker = broker
    broker.onClose(() => {
      for (const { timer } of this.#running.values()) clearTimeout(timer)
      for (const resolve of this.#waiting.values()) resolve(NOT_AVAILABLE)
    })
  }

  /** Returns the groups that have members. */
  groups(): Map<string, Group> {
    return new Map(Array.from(this.#running, ([groupId, { group }]) => [groupId, group]))
  }

  /** Returns the group with this id, or an empty group if it does not exist. */
  async find(groupId: string): Promise<BrokerResult<Group>> {
    return this.#withGroup(groupId, (running) => {
      this.#step(groupId, running, { kind: 'tick' })
      return running.group
    })
  }

  async send(groupId: string, request: GroupRequest): Promise<GroupReply> {
    const growthBytes = growthOf(request)
    if (growthBytes > 0 && this.#sizeBytes + growthBytes > GROUPS_BYTES_MAX) {
      return { errorCode: ERROR.groupMaxSizeReached }
    }
    const sent = await this.#withGroup(groupId, (running) => {
      const ticket = this.#nextTicket++
      const reply = new Promise<GroupReply>((resolve) => this.#waiting.set(ticket, resolve))
      this.#step(groupId, running, { ...request, ticket })
      return reply
    })
    if (sent.ok) return sent.value
    return { errorCode: failureOf(sent.error, ERROR.coordinatorNotAvailable).errorCode }
  }

  /** Calls `use` with the group, after loading it from the map if it is not in memory. */
  async #withGroup<T>(groupId: string, use: (running: Running) => T): Promise<BrokerResult<T>> {
    while (!this.#broker.isClosed) {
      const known = this.#running.get(groupId)
      if (known !== undefined) return ok(use(known))
      await this.#saving.get(groupId)
      const emptiedCount = this.#emptiedCount
      const saved = await this.#broker.groupMembership(groupId)
      if (!saved.ok) return saved
      const isCurrent = emptiedCount === this.#emptiedCount && !this.#saving.has(groupId)
      if (isCurrent && !this.#running.has(groupId)) {
        const group = new Group(saved.value && decodeMembership(saved.value), performance.now())
        this.#running.set(groupId, { group, sizeBytes: 0 })
      }
    }
    return err({ kind: 'unavailable', detail: 'another node is taking over the consumer group' })
  }

  #step(groupId: string, running: Running, input: GroupInput): void {
    const { group } = running
    for (const effect of group.step(input, performance.now())) {
      if (effect.kind === 'save') {
        this.#save(groupId, effect.membership)
      } else {
        this.#waiting.get(effect.ticket)?.(effect.reply)
        this.#waiting.delete(effect.ticket)
      }
    }
    const { sizeBytes } = group
    this.#sizeBytes += sizeBytes - running.sizeBytes
    running.sizeBytes = sizeBytes
    clearTimeout(running.timer)
    if (sizeBytes > 0) running.release ??= this.#broker.holdOffsets(groupId)
    if (sizeBytes === 0) {
      this.#running.delete(groupId)
      running.release?.()
    } else if (group.deadlineMs < Infinity) {
      const tick = () => this.#step(groupId, running, { kind: 'tick' })
      running.timer = setTimeout(tick, Math.max(1, group.deadlineMs - performance.now())).unref()
    }
  }

  /**
   * Saves a membership in the background. Members that find stale state after a takeover rejoin.
   */
  #save(groupId: string, membership: Membership | undefined): void {
    const bytes = membership && encodeMembership(membership)
    const fitting = bytes !== undefined && bytes.length <= SAVED_BYTES_MAX ? bytes : undefined
    if (membership === undefined) this.#emptiedCount++
    const saving = this.#broker.saveGroupMembership(groupId, fitting).then(() => {
      if (this.#saving.get(groupId) === saving) this.#saving.delete(groupId)
    })
    this.#saving.set(groupId, saving)
  }
}

const NOT_AVAILABLE = { errorCode: ERROR.coordinatorNotAvailable }

function growthOf(request: GroupRequest): number {
  if (request.kind === 'join') return memberBytes(request.member)
  if (request.kind !== 'sync') return 0
  return request.request.assignments.reduce((sum, { assignment }) => sum + assignment.length, 0)
}
