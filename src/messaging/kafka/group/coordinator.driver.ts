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

type LoadedGroup = {
  readonly group: Group
  sizeBytes: number
  timer?: NodeJS.Timeout
  /** Releases the hold that keeps the group's offsets from expiring while the group is loaded. */
  release?: () => void
}

/** Runs one blueprint's consumer groups: manages their timers, pending requests and saved state. */
export class Coordinator {
  readonly #broker: Broker
  /** The groups in memory. A group is unloaded once it has no members and expects none to join. */
  readonly #loadedGroups = new Map<string, LoadedGroup>()
  /** Number of times that a group has become empty. Used to detect a stale read of saved state. */
  #emptiedCount = 0
  readonly #pendingSaves = new Map<string, Promise<unknown>>()
  readonly #pendingReplies = new Map<number, (reply: GroupReply) => void>()
  #nextTicket = 0
  #sizeBytes = 0

  constructor(broker: Broker) {
    this.#broker = broker
    broker.onClose(() => {
      for (const { timer } of this.#loadedGroups.values()) clearTimeout(timer)
      for (const resolve of this.#pendingReplies.values()) resolve(NOT_AVAILABLE)
    })
  }

  /** Returns the groups in memory. A saved group is loaded only by the first request for it. */
  groups(): Map<string, Group> {
    return new Map(Array.from(this.#loadedGroups, ([groupId, { group }]) => [groupId, group]))
  }

  /** Returns the group with this id, or an empty group if it does not exist. */
  async find(groupId: string): Promise<BrokerResult<Group>> {
    return this.#withGroup(groupId, (loaded) => {
      this.#step(groupId, loaded, { kind: 'tick' })
      return loaded.group
    })
  }

  async send(groupId: string, request: GroupRequest): Promise<GroupReply> {
    const growthBytes = estimateGrowthBytes(request)
    if (growthBytes > 0 && this.#sizeBytes + growthBytes > GROUPS_BYTES_MAX) {
      return { errorCode: ERROR.groupMaxSizeReached }
    }
    const sent = await this.#withGroup(groupId, (loaded) => {
      const ticket = this.#nextTicket++
      const reply = new Promise<GroupReply>((resolve) => this.#pendingReplies.set(ticket, resolve))
      this.#step(groupId, loaded, { ...request, ticket })
      return reply
    })
    if (sent.ok) return sent.value
    return { errorCode: failureOf(sent.error, ERROR.coordinatorNotAvailable).errorCode }
  }

  /** Calls `use` with the group, after loading it from the map if it is not in memory. */
  async #withGroup<T>(groupId: string, use: (loaded: LoadedGroup) => T): Promise<BrokerResult<T>> {
    while (!this.#broker.isClosed) {
      const existing = this.#loadedGroups.get(groupId)
      if (existing !== undefined) return ok(use(existing))
      await this.#pendingSaves.get(groupId)
      const emptiedCount = this.#emptiedCount
      const saved = await this.#broker.groupMembership(groupId)
      if (!saved.ok) return saved
      const isCurrent = emptiedCount === this.#emptiedCount && !this.#pendingSaves.has(groupId)
      if (isCurrent && !this.#loadedGroups.has(groupId)) {
        const group = new Group(saved.value && decodeMembership(saved.value), performance.now())
        this.#loadedGroups.set(groupId, { group, sizeBytes: 0 })
      }
    }
    return err({ kind: 'unavailable', detail: 'another node is taking over the consumer group' })
  }

  #step(groupId: string, loaded: LoadedGroup, input: GroupInput): void {
    const { group } = loaded
    for (const effect of group.step(input, performance.now())) {
      if (effect.kind === 'save') {
        this.#save(groupId, effect.membership)
      } else {
        this.#pendingReplies.get(effect.ticket)?.(effect.reply)
        this.#pendingReplies.delete(effect.ticket)
      }
    }
    const { sizeBytes } = group
    this.#sizeBytes += sizeBytes - loaded.sizeBytes
    loaded.sizeBytes = sizeBytes
    clearTimeout(loaded.timer)
    if (sizeBytes === 0) {
      this.#loadedGroups.delete(groupId)
      loaded.release?.()
      return
    }
    loaded.release ??= this.#broker.holdOffsets(groupId)
    if (group.deadlineMs < Infinity) {
      const tick = () => this.#step(groupId, loaded, { kind: 'tick' })
      loaded.timer = setTimeout(tick, Math.max(1, group.deadlineMs - performance.now())).unref()
    }
  }

  /**
   * Saves a membership in the background. If the save is lost, the next coordinator has stale
   * state, and the members rejoin.
   */
  #save(groupId: string, membership: Membership | undefined): void {
    const bytes = membership && encodeMembership(membership)
    const fits = bytes !== undefined && bytes.length <= SAVED_BYTES_MAX
    if (membership === undefined) this.#emptiedCount++
    const saving = this.#broker.saveGroupMembership(groupId, fits ? bytes : undefined).then(() => {
      if (this.#pendingSaves.get(groupId) === saving) this.#pendingSaves.delete(groupId)
    })
    this.#pendingSaves.set(groupId, saving)
  }
}

const NOT_AVAILABLE = { errorCode: ERROR.coordinatorNotAvailable }

/** Estimates how many bytes a request adds to its group's memory use. */
function estimateGrowthBytes(request: GroupRequest): number {
  if (request.kind === 'join') return memberBytes(request.member)
  if (request.kind !== 'sync') return 0
  return request.request.assignments.reduce((sum, { assignment }) => sum + assignment.length, 0)
}
