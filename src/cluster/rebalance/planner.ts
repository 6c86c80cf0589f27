/**
 * Plans where the replicas should be. Pure. It avoids needless moves, and planning again from its
 * own result changes nothing.
 *
 * 1. Every partition gets its number of replicas. As far as disk space permits, it needs no
 *    minority zone for its majority, and is spread over as many zones as possible.
 * 2. Replicas move from filling disks to nodes with room.
 * 3. Bytes are levelled across nodes, if the steps above have moved anything or the gain justifies
 *    the copying.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { type Candidate, type Placement, withBalancedPrimaries } from '../partition/index.ts'
import { majority } from '../rabia/index.ts'

export type PlanMember = Candidate & {
  /** Partition bytes that the node's disk can hold, including the bytes that it already holds. */
  readonly capacityBytes: number
  /**
   * Whether the node must give up the bytes that exceed its capacity. A node that is not filling
   * may stay above its capacity.
   */
  readonly isFilling: boolean
}

export type RebalanceOptions = {
  /** Nodes to place the partitions on. Must not be empty. */
  readonly members: readonly PlanMember[]
  readonly factor: number
  /** Current placement. It may include nodes that are not in `members`. */
  readonly current: Placement
  /** Size of each partition in bytes. */
  readonly sizes: readonly number[]
  /** Whether to level the bytes even for a small gain. */
  readonly isThorough?: boolean
}

/** Returns the planned replicas of each partition, with the preferred primary first. */
export function planRebalance(options: RebalanceOptions): Placement {
  assert(options.members.length > 0, 'cannot plan a rebalance with no members')
  const draft = new Draft(options)
  draft.resize()
  draft.spreadOverZones()
  draft.relieveFillingDisks()
  const mustLevel = draft.isChanged || options.isThorough === true
  const before = new Map(draft.loads)
  const unlevelled = draft.sets.map((replicas) => [...replicas])
  draft.level()
  const ids = options.members.map(({ id }) => id).sort()
  const shouldLevel = mustLevel || isWorthwhile(before, draft.loads)
  return withBalancedPrimaries(shouldLevel ? draft.sets : unlevelled, ids)
}

/** Weight added to each partition's size. It accounts for records, and spreads empty partitions. */
const BASE_WEIGHT_BYTES = 64 * 1_024

/**
 * Tolerated difference between two nodes' loads, as a share of the mean. A smaller difference is
 * not worth the copying.
 */
const LEVEL_TOLERANCE = 0.05

/**
 * Minimum change in one node's load that justifies levelling when nothing else moves. Both the
 * share of the mean and the byte count must be exceeded.
 */
const GAIN_SHARE_MIN = 0.08
const GAIN_BYTES_MIN = 64 * 1_024 * 1_024

/**
 * Share of the mean above which a change in load justifies levelling, however little data there is.
 * This gives a new node its partitions.
 */
const NEW_NODE_SHARE = 0.5

function isWorthwhile(before: Loads, after: Loads): boolean {
  const mean = meanOf([...before.values()])
  const loadChanges = [...before].map(([id, load]) => Math.abs(load - (after.get(id) ?? 0)))
  const gain = Math.max(...loadChanges)
  if (gain > NEW_NODE_SHARE * mean) return true
  return gain > GAIN_SHARE_MIN * mean && gain > GAIN_BYTES_MIN
}

type Loads = ReadonlyMap<NodeId, number>

/** A placement that the planning steps change in place. */
class Draft {
  readonly sets: NodeId[][]
  /** Total weight of each node's replicas. */
  readonly loads = new Map<NodeId, number>()
  isChanged = false
  /** Members, sorted by id. */
  readonly #members: readonly PlanMember[]
  readonly #zones = new Map<NodeId, string>()
  readonly #minorityZones = new Set<string | undefined>()
  /** Bytes that each node can still accept. Negative if the node is over its capacity. */
  readonly #roomBytes = new Map<NodeId, number>()
  readonly #sizes: readonly number[]
  readonly #replicaCount: number
  /** Partitions, largest first, so that small partitions can even out the remaining differences. */
  readonly #partitions: readonly number[]

  constructor({ members, factor, current, sizes }: RebalanceOptions) {
    this.#members = members.toSorted((a, b) => (a.id < b.id ? -1 : 1))
    this.#sizes = sizes
    this.#replicaCount = Math.min(factor, members.length)
    this.#partitions = [...current.keys()].sort((a, b) => this.#size(b) - this.#size(a))
    for (const { id, zone, isInMinorityZone, capacityBytes } of this.#members) {
      if (isInMinorityZone) this.#minorityZones.add(zone)
      // A node without a zone counts as a zone of its own.
      this.#zones.set(id, zone ?? `/${id}`)
      this.#roomBytes.set(id, capacityBytes)
      this.loads.set(id, 0)
    }
    this.sets = current.map((replicas) => replicas.filter((id) => this.#zones.has(id)))
    for (const [partition, replicas] of this.sets.entries()) {
      for (const id of replicas) this.#updateLoad(partition, id, 1)
    }
  }

  /** Gives every partition its number of replicas. Uses nodes without room as a last resort. */
  resize(): void {
    for (const partition of this.#partitions) {
      const replicas = this.#replicas(partition)
      while (replicas.length > this.#replicaCount) {
        // Keep the best spread, and then relieve the most loaded node.
        const spreadWithout = (id: NodeId) => this.#spread(replicas.filter((other) => other !== id))
        const [surplus] = replicas.toSorted(
          (a, b) => spreadWithout(b) - spreadWithout(a) || this.#load(b) - this.#load(a),
        )
        this.#remove(partition, surplus as NodeId)
      }
      while (replicas.length < this.#replicaCount) {
        // Prefer a node with room, then a better spread, and then the least loaded node.
        const roomScore = (id: NodeId) => (this.#hasRoom(id, partition) ? 1 : 0)
        const spreadWith = (id: NodeId) => this.#spread([...replicas, id])
        const [best] = this.#nonReplicas(partition).sort(
          (a, b) => roomScore(b) - roomScore(a) || spreadWith(b) - spreadWith(a),
        )
        this.#add(partition, best as NodeId)
      }
    }
  }

  /** Moves replicas as long as that improves their spread, as after a zone was added. */
  spreadOverZones(): void {
    for (const partition of this.#partitions) {
      let hasMoved = true
      while (hasMoved) {
        const spread = this.#spread(this.#replicas(partition))
        if (spread === this.#replicaCount) break
        hasMoved = this.#heaviestFirst(partition).some((from) =>
          this.#moveOut(partition, from, (next) => this.#spread(next) > spread),
        )
      }
    }
  }

  /** Prefers moves that keep the spread. Gives a minority zone a majority only as a last resort. */
  relieveFillingDisks(): void {
    this.#relieveKeeping((replicas) => this.#spread(replicas))
    this.#relieveKeeping((replicas) => this.#zoneCount(replicas))
  }

  #relieveKeeping(scoreOf: (replicas: readonly NodeId[]) => number): void {
    for (const { id } of this.#members.filter(({ isFilling }) => isFilling)) {
      for (const partition of this.#partitions) {
        if ((this.#roomBytes.get(id) ?? 0) >= 0) break
        const replicas = this.#replicas(partition)
        if (!replicas.includes(id)) continue
        this.#moveOut(partition, id, (next) => scoreOf(next) >= scoreOf(replicas))
      }
    }
  }

  /**
   * Levels the load in two passes. The first moves replicas from nodes above the mean to nodes
   * below it, which moves no replica twice. The second moves between any two nodes, because zones
   * and small disks can prevent nodes from reaching the mean.
   */
  level(): void {
    if (this.#members.length === this.#replicaCount) return
    const mean = meanOf([...this.loads.values()])
    // Moving `weight` brings a node closer to the mean if the node is more than `weight / 2` away.
    this.#moveWhile(
      (fromLoad, toLoad, weight) => fromLoad - weight / 2 > mean && toLoad + weight / 2 < mean,
    )
    const tolerance = LEVEL_TOLERANCE * mean
    this.#moveWhile((fromLoad, toLoad, weight) => fromLoad - toLoad > Math.max(weight, tolerance))
  }

  /**
   * Moves replicas as long as `isGain` accepts a move. Each accepted move must bring the two nodes'
   * loads closer. Partitions are visited by number instead of by size, so that the nodes also get
   * similar partition counts.
   */
  #moveWhile(isGain: (fromLoad: number, toLoad: number, weight: number) => boolean): void {
    const moveOne = (partition: number) => {
      const weight = this.#size(partition) + BASE_WEIGHT_BYTES
      const spread = this.#spread(this.#replicas(partition))
      return this.#heaviestFirst(partition).some((from) => {
        const accepts = (to: NodeId) => isGain(this.#load(from), this.#load(to), weight)
        return this.#moveOut(partition, from, (next) => this.#spread(next) >= spread, accepts)
      })
    }
    let hasMoved = true
    while (hasMoved) {
      hasMoved = false
      for (const partition of this.sets.keys()) {
        if (moveOne(partition)) hasMoved = true
      }
    }
  }

  /**
   * Moves a replica to the least loaded node that `accepts` allows, that has room, and that gives
   * replicas for which `isSpread` holds. Reports whether it found such a node.
   */
  #moveOut(
    partition: number,
    from: NodeId,
    isSpread: (replicas: readonly NodeId[]) => boolean,
    accepts: (to: NodeId) => boolean = () => true,
  ): boolean {
    const staying = this.#replicas(partition).filter((id) => id !== from)
    const to = this.#nonReplicas(partition).find(
      (id) => accepts(id) && this.#hasRoom(id, partition) && isSpread([...staying, id]),
    )
    if (to === undefined) return false
    this.#remove(partition, from)
    this.#add(partition, to)
    return true
  }

  #add(partition: number, id: NodeId): void {
    this.#replicas(partition).push(id)
    this.#updateLoad(partition, id, 1)
    this.isChanged = true
  }

  #remove(partition: number, id: NodeId): void {
    const replicas = this.#replicas(partition)
    replicas.splice(replicas.indexOf(id), 1)
    this.#updateLoad(partition, id, -1)
    this.isChanged = true
  }

  #updateLoad(partition: number, id: NodeId, sign: 1 | -1): void {
    const size = this.#size(partition)
    this.loads.set(id, this.#load(id) + sign * (size + BASE_WEIGHT_BYTES))
    this.#roomBytes.set(id, (this.#roomBytes.get(id) ?? 0) - sign * size)
  }

  /** Returns the members without a replica of the partition, least loaded first. */
  #nonReplicas(partition: number): NodeId[] {
    const replicas = this.#replicas(partition)
    const ids = this.#members.map(({ id }) => id).filter((id) => !replicas.includes(id))
    return ids.sort((a, b) => this.#load(a) - this.#load(b))
  }

  #heaviestFirst(partition: number): readonly NodeId[] {
    return this.#replicas(partition).toSorted((a, b) => this.#load(b) - this.#load(a))
  }

  #hasRoom(id: NodeId, partition: number): boolean {
    return (this.#roomBytes.get(id) ?? 0) >= this.#size(partition)
  }

  /**
   * Rates how well the replicas survive the loss of a zone. The rating is their zone count, less a
   * penalty for each replica too many in a minority zone. One penalty outweighs any zone count.
   */
  #spread(replicas: readonly NodeId[]): number {
    const dispensableCount = this.#replicaCount - majority(this.#replicaCount)
    let excess = 0
    for (const zone of this.#minorityZones) {
      const inZone = replicas.filter((id) => this.#zones.get(id) === zone)
      excess += Math.max(0, inZone.length - dispensableCount)
    }
    return this.#zoneCount(replicas) - excess * this.#replicaCount
  }

  #zoneCount(replicas: readonly NodeId[]): number {
    return new Set(replicas.map((id) => this.#zones.get(id))).size
  }

  #replicas(partition: number): NodeId[] {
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
