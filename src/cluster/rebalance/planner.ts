/**
 * Where the replicas should be. Pure; it moves as little as it can, and leaves its own result
 * alone.
 *
 * 1. Every partition gets its number of replicas, in as many zones as there are.
 * 2. A filling disk gives replicas to nodes with room.
 * 3. The bytes are levelled, if the steps above have moved anything or the gain is worth the
 *    copying.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { type Candidate, type Placement, withBalancedPrimaries } from '../partition/index.ts'

export type PlanMember = Candidate & {
  /** The bytes of partitions that its disk has room for, those that it holds included. */
  readonly capacityBytes: number
  /** The node gives away what exceeds its capacity; other nodes only take no more. */
  readonly isFilling: boolean
}

export type RebalanceOptions = {
  /** The nodes that are to hold partitions; at least one. */
  readonly members: readonly PlanMember[]
  readonly factor: number
  /** May name other nodes too. */
  readonly current: Placement
  /** The bytes of each partition. */
  readonly sizes: readonly number[]
  /** Level the bytes even for a small gain. */
  readonly isThorough?: boolean
}

/** The replicas of every partition, the preferred primary first. */
export function planRebalance(options: RebalanceOptions): Placement {
  assert(options.members.length > 0, 'cannot plan a rebalance with no members')
  const draft = new Draft(options)
  draft.resize()
  draft.spreadOverZones()
  draft.relieveFillingDisks()
  const isNeeded = draft.isChanged || options.isThorough === true
  const before = new Map(draft.loads)
  const kept = draft.sets.map((set) => [...set])
  draft.level()
  const ids = options.members.map(({ id }) => id).sort()
  return withBalancedPrimaries(
    isNeeded || isWorthwhile(before, draft.loads) ? draft.sets : kept,
    ids,
  )
}

/** Added to every size: it stands for the partition's records, and spreads empty partitions too. */
const BASE_WEIGHT_BYTES = 64 * 1_024

/** Two nodes may differ by this share of the mean; more precision would only cost copies. */
const LEVEL_TOLERANCE = 0.05

/** Levelling by itself has to change a node by this share of the mean, and by this many bytes. */
const GAIN_SHARE_MIN = 0.08
const GAIN_BYTES_MIN = 64 * 1_024 * 1_024

/** A node this far from its share, such as a new one, gets it however little data there is. */
const NEW_NODE_SHARE = 0.5

function isWorthwhile(before: Loads, after: Loads): boolean {
  const mean = meanOf([...before.values()])
  const gain = Math.max(...[...before].map(([id, load]) => Math.abs(load - (after.get(id) ?? 0))))
  return gain > NEW_NODE_SHARE * mean || gain > Math.max(GAIN_SHARE_MIN * mean, GAIN_BYTES_MIN)
}

type Loads = ReadonlyMap<NodeId, number>

class Draft {
  readonly sets: NodeId[][]
  /** The weights of each node's replicas. */
  readonly loads = new Map<NodeId, number>()
  isChanged = false
  /** Ascending by id. */
  readonly #members: readonly PlanMember[]
  readonly #zones = new Map<NodeId, string>()
  /** The bytes that each node can still take; negative beyond its capacity. */
  readonly #room = new Map<NodeId, number>()
  readonly #sizes: readonly number[]
  readonly #replicaCount: number
  /** The largest first, so that the small ones can even out what those leave. */
  readonly #partitions: readonly number[]

  constructor({ members, factor, current, sizes }: RebalanceOptions) {
    this.#members = members.toSorted((a, b) => (a.id < b.id ? -1 : 1))
    this.#sizes = sizes
    this.#replicaCount = Math.min(factor, members.length)
    this.#partitions = [...current.keys()].sort((a, b) => this.#size(b) - this.#size(a))
    for (const { id, zone, capacityBytes } of this.#members) {
      this.#zones.set(id, zone ?? `/${id}`)
      this.#room.set(id, capacityBytes)
      this.loads.set(id, 0)
    }
    this.sets = current.map((set) => set.filter((id) => this.#zones.has(id)))
    for (const [partition, set] of this.sets.entries()) {
      for (const id of set) this.#count(partition, id, 1)
    }
  }

  /** Gives every partition its number of replicas, on nodes without room if there are no others. */
  resize(): void {
    for (const partition of this.#partitions) {
      const set = this.#set(partition)
      while (set.length > this.#replicaCount) {
        const zonesWithout = (id: NodeId) => this.#zoneCount(set.filter((other) => other !== id))
        const [surplus] = set.toSorted(
          (a, b) => zonesWithout(b) - zonesWithout(a) || this.#load(b) - this.#load(a),
        )
        this.#remove(partition, surplus as NodeId)
      }
      while (set.length < this.#replicaCount) {
        const zonesWith = (id: NodeId) => this.#zoneCount([...set, id])
        const hasRoom = (id: NodeId) => Number(this.#hasRoom(id, partition))
        const [best] = this.#outside(partition).sort(
          (a, b) => hasRoom(b) - hasRoom(a) || zonesWith(b) - zonesWith(a),
        )
        this.#add(partition, best as NodeId)
      }
    }
  }

  /** Moves replicas that share a zone to zones that have none, such as a new one. */
  spreadOverZones(): void {
    for (const partition of this.#partitions) {
      const set = this.#set(partition)
      for (const from of this.#heaviestFirst(partition)) {
        const zones = this.#zoneCount(set)
        if (zones < set.length) this.#moveOut(partition, from, zones + 1, () => true)
      }
    }
  }

  relieveFillingDisks(): void {
    for (const { id } of this.#members.filter(({ isFilling }) => isFilling)) {
      for (const partition of this.#partitions) {
        if ((this.#room.get(id) ?? 0) >= 0) break
        const set = this.#set(partition)
        if (set.includes(id)) this.#moveOut(partition, id, this.#zoneCount(set), () => true)
      }
    }
  }

  /**
   * First from nodes above the mean to nodes below it, which moves no replica twice. Then between
   * any two, since zones and small disks can keep nodes from reaching the mean.
   */
  level(): void {
    if (this.#members.length === this.#replicaCount) return
    const mean = meanOf([...this.loads.values()])
    this.#moveWhile((from, to, weight) => from - weight / 2 > mean && to + weight / 2 < mean)
    const tolerance = LEVEL_TOLERANCE * mean
    this.#moveWhile((from, to, weight) => from - to > Math.max(weight, tolerance))
  }

  /**
   * Makes the moves that `isGain` accepts by the loads of both nodes; each has to bring them
   * closer. Partitions of all sizes take turns, so that the nodes also get similar numbers of them.
   */
  #moveWhile(isGain: (fromLoad: number, toLoad: number, weight: number) => boolean): void {
    const moveOne = (partition: number) => {
      const weight = this.#size(partition) + BASE_WEIGHT_BYTES
      const zones = this.#zoneCount(this.#set(partition))
      return this.#heaviestFirst(partition).some((from) => {
        const accepts = (to: NodeId) => isGain(this.#load(from), this.#load(to), weight)
        return this.#moveOut(partition, from, zones, accepts)
      })
    }
    let hasMoved = true
    while (hasMoved) {
      hasMoved = false
      for (const partition of this.sets.keys()) hasMoved = moveOne(partition) || hasMoved
    }
  }

  /** Moves a replica to the lightest accepted node with room that leaves `zonesMin` zones. */
  #moveOut(
    partition: number,
    from: NodeId,
    zonesMin: number,
    accepts: (to: NodeId) => boolean,
  ): boolean {
    const staying = this.#set(partition).filter((id) => id !== from)
    const to = this.#outside(partition).find(
      (id) =>
        accepts(id) &&
        this.#hasRoom(id, partition) &&
        this.#zoneCount([...staying, id]) >= zonesMin,
    )
    if (to === undefined) return false
    this.#remove(partition, from)
    this.#add(partition, to)
    return true
  }

  #add(partition: number, id: NodeId): void {
    this.#set(partition).push(id)
    this.#count(partition, id, 1)
    this.isChanged = true
  }

  #remove(partition: number, id: NodeId): void {
    const set = this.#set(partition)
    set.splice(set.indexOf(id), 1)
    this.#count(partition, id, -1)
    this.isChanged = true
  }

  #count(partition: number, id: NodeId, sign: 1 | -1): void {
    const size = this.#size(partition)
    this.loads.set(id, this.#load(id) + sign * (size + BASE_WEIGHT_BYTES))
    this.#room.set(id, (this.#room.get(id) ?? 0) - sign * size)
  }

  /** The members without a replica of the partition, the lightest first. */
  #outside(partition: number): NodeId[] {
    const set = this.#set(partition)
    const ids = this.#members.map(({ id }) => id).filter((id) => !set.includes(id))
    return ids.sort((a, b) => this.#load(a) - this.#load(b))
  }

  #heaviestFirst(partition: number): readonly NodeId[] {
    return this.#set(partition).toSorted((a, b) => this.#load(b) - this.#load(a))
  }

  #hasRoom(id: NodeId, partition: number): boolean {
    return (this.#room.get(id) ?? 0) >= this.#size(partition)
  }

  #zoneCount(set: readonly NodeId[]): number {
    return new Set(set.map((id) => this.#zones.get(id))).size
  }

  #set(partition: number): NodeId[] {
    return this.sets[partition] as NodeId[]
  }

  #size(partition: number): number {
    return this.#sizes[partition] ?? 0
  }

  #load(id: NodeId): number {
    return this.loads.get(id) ?? 0
  }
}

function meanOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0) / numbers.length
}
