/**
 * Decides which nodes hold each partition. Pure: the same members, in any order, and the same
 * current placement always give the same plan.
 *
 * 1. A consistent hashing ring gives each partition an order of preference over all nodes. Adding
 *    or removing a node does not change the order of the other nodes.
 * 2. The first priority is to spread replicas over as many zones as possible. A node without a zone
 *    counts as a separate zone.
 * 3. As far as the zones permit, no node holds or leads more than `SLACK` times the mean.
 * 4. Given a current placement, only excess replicas and the replicas of removed nodes move.
 */
import HashRing from 'hashring'
import { assert } from '../../base/assert.ts'
import { utf8 } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { NodeId } from '../../base/ids.ts'
import { PARTITION_COUNT, type Placement } from './table.ts'

/** A node that may hold partitions. Nodes in the same zone are likely to fail together. */
export type Candidate = {
  readonly id: NodeId
  readonly zone: string | undefined
  /** Whether the voters survive the loss of the zone. Rebalancing makes the data survive it too. */
  readonly isInMinorityZone?: boolean
}

export type PlanOptions = {
  /** Nodes to place the partitions on. Must not be empty. */
  readonly members: readonly Candidate[]
  /** Replicas per partition. If there are fewer members, each member gets one replica. */
  readonly factor: number
  /** Current placement, which the plan changes as little as possible. */
  readonly current?: Placement
}

/** Returns the replicas of each partition: the primary first, then the others by preference. */
export function plan(options: PlanOptions): Placement {
  assert(
    options.members.length > 0 && options.factor >= 1,
    'placement needs at least one member and one replica',
  )
  const draft = new Draft(options)
  draft.fill()
  draft.rebalance()
  return draft.assignPrimaries(options.current)
}

/** Reorders as few replica sets as possible so that no node is the primary too often. */
export function withBalancedPrimaries(sets: Placement, ids: readonly NodeId[]): Placement {
  const primaries = sets.map(([first]) => first as NodeId)
  balancePrimaries(primaries, sets, ids)
  return sets.map((set, partition) => {
    const first = primaries[partition] as NodeId
    return [first, ...set.filter((id) => id !== first)]
  })
}

/**
 * Maximum load of a node relative to the mean. The goal is at most 10% above the mean. Plans allow
 * half of that, which leaves a margin for a few moves that cannot be made.
 */
const SLACK = 1.05

class Draft {
  readonly #ids: readonly NodeId[]
  readonly #zones: ReadonlyMap<NodeId, string>
  readonly #replicaCount: number
  readonly #capacity: number
  /** All nodes for each partition, in order of preference. */
  readonly #preferences: Placement
  readonly #replicaSets: NodeId[][]
  readonly #loads: Map<NodeId, number>

  constructor({ members, factor, current = [] }: PlanOptions) {
    const sorted = [...members].sort((a, b) => (a.id < b.id ? -1 : 1))
    this.#ids = sorted.map(({ id }) => id)
    // A node without a zone gets a zone of its own.
    this.#zones = new Map(sorted.map(({ id, zone }) => [id, zone ?? `/${id}`]))
    this.#replicaCount = Math.min(factor, members.length)
    this.#capacity = capacityOf((PARTITION_COUNT * this.#replicaCount) / members.length)
    this.#preferences = preferencesOf(this.#ids)
    this.#replicaSets = this.#preferences.map((_, partition) =>
      (current[partition] ?? []).filter((id) => this.#zones.has(id)).slice(0, this.#replicaCount),
    )
    this.#loads = new Map(this.#ids.map((id) => [id, 0]))
    for (const id of this.#replicaSets.flat()) this.#addLoad(id, 1)
  }

  /** Adds nodes until every partition has its number of replicas. */
  fill(): void {
    for (const [partition, set] of this.#replicaSets.entries()) {
      while (set.length < this.#replicaCount) {
        const candidates = this.#preference(partition).filter((id) => !set.includes(id))
        const withRoom = candidates.filter((id) => this.#hasRoom(id))
        const inNewZone = (ids: readonly NodeId[]) =>
          ids.find((id) => this.#zoneCount([...set, id]) > this.#zoneCount(set))
        const next = inNewZone(withRoom) ?? inNewZone(candidates) ?? withRoom[0] ?? candidates[0]
        assert(next !== undefined, 'there are fewer members than replicas to place')
        set.push(next)
        this.#addLoad(next, 1)
      }
    }
  }

  /**
   * Moves replicas from overloaded nodes to nodes with room, starting with the moves that best
   * match the preferences.
   */
  rebalance(): void {
    for (const from of this.#ids) {
      const moves = this.#loadOf(from) > this.#capacity ? this.#movesFrom(from) : []
      const moved = new Set<number>()
      for (const { partition, to } of moves) {
        if (this.#loadOf(from) <= this.#capacity) break
        if (moved.has(partition) || !this.#hasRoom(to)) continue
        moved.add(partition)
        this.#replicaSets[partition] = replaced(this.#replicaSet(partition), from, to)
        this.#addLoad(from, -1)
        this.#addLoad(to, 1)
      }
    }
  }

  /**
   * Returns the replica sets with the primary first. Starts from the current primary if it is still
   * a replica, or else from the most preferred replica, and then balances the primaries.
   */
  assignPrimaries(current: Placement = []): Placement {
    const primaries = this.#replicaSets.map((set, partition) => {
      const primary = current[partition]?.[0]
      const ordered = this.#ordered(partition, set)
      const canStay = primary !== undefined && set.includes(primary)
      return canStay ? primary : (ordered[0] as NodeId)
    })
    balancePrimaries(primaries, this.#replicaSets, this.#ids)
    return this.#replicaSets.map((set, partition) => {
      const first = primaries[partition] as NodeId
      return [first, ...this.#ordered(partition, set).filter((id) => id !== first)]
    })
  }

  /** Returns all allowed moves away from a node, sorted by how well they match the preferences. */
  #movesFrom(from: NodeId): readonly { readonly partition: number; readonly to: NodeId }[] {
    const moves = this.#replicaSets.flatMap((set, partition) => {
      if (!set.includes(from)) return []
      const preference = this.#preference(partition)
      const isAllowed = (to: NodeId) =>
        !set.includes(to) && this.#zoneCount(replaced(set, from, to)) >= this.#zoneCount(set)
      return preference
        .map((to, rank) => ({ partition, to, cost: rank - preference.indexOf(from) }))
        .filter(({ to }) => isAllowed(to))
    })
    return moves.sort((a, b) => a.cost - b.cost || a.partition - b.partition)
  }

  #ordered(partition: number, set: readonly NodeId[]): readonly NodeId[] {
    return this.#preference(partition).filter((id) => set.includes(id))
  }

  #preference(partition: number): readonly NodeId[] {
    return this.#preferences[partition] as readonly NodeId[]
  }

  #replicaSet(partition: number): readonly NodeId[] {
    return this.#replicaSets[partition] as readonly NodeId[]
  }

  #zoneCount(set: readonly NodeId[]): number {
    return new Set(set.map((id) => this.#zones.get(id))).size
  }

  #loadOf(id: NodeId): number {
    return this.#loads.get(id) as number
  }

  #hasRoom(id: NodeId): boolean {
    return this.#loadOf(id) < this.#capacity
  }

  #addLoad(id: NodeId, change: 1 | -1): void {
    this.#loads.set(id, this.#loadOf(id) + change)
  }
}

/** Returns all nodes for each partition, in ring order starting at the partition. */
function preferencesOf(ids: readonly NodeId[]): Placement {
  const ring = new HashRing(ids, (text) => sha256(utf8(text)))
  return Array.from(
    { length: PARTITION_COUNT },
    (_, partition) => ring.range(`partition ${partition}`, ids.length) as NodeId[],
  )
}

/**
 * Updates `primaries` in place, with few changes, until no node leads too many partitions or the
 * replica sets allow no further change.
 */
function balancePrimaries(primaries: NodeId[], sets: Placement, ids: readonly NodeId[]): void {
  const capacity = capacityOf(PARTITION_COUNT / ids.length)
  const loads = new Map(ids.map((id) => [id, 0]))
  const loadOf = (id: NodeId) => loads.get(id) ?? 0
  const addLoad = (id: NodeId, change: 1 | -1) => loads.set(id, loadOf(id) + change)
  for (const primary of primaries) addLoad(primary, 1)
  for (const from of ids) {
    while (loadOf(from) > capacity) {
      const chain = findChain(from, primaries, sets, (id) => loadOf(id) < capacity)
      if (chain === undefined) break
      for (const { partition, to } of chain) primaries[partition] = to
      // The nodes inside the chain each lose one partition and gain one.
      const { to: recipient } = chain.at(-1) as Change
      addLoad(from, -1)
      addLoad(recipient, 1)
    }
  }
}

/**
 * Finds the shortest chain of primary changes that takes one partition from `from` and gives one to
 * a node with room.
 */
function findChain(
  from: NodeId,
  primaries: readonly NodeId[],
  sets: Placement,
  hasRoom: (id: NodeId) => boolean,
): readonly Change[] | undefined {
  const chains = new Map<NodeId, readonly Change[]>([[from, []]])
  // This is a breadth-first search: the loop also visits the entries that it adds.
  for (const [id, chain] of chains) {
    for (const [partition, set] of sets.entries()) {
      if (primaries[partition] !== id) continue
      for (const to of set) {
        if (chains.has(to)) continue
        const longer = [...chain, { partition, to }]
        if (hasRoom(to)) return longer
        chains.set(to, longer)
      }
    }
  }
  return undefined
}

type Change = { readonly partition: number; readonly to: NodeId }

function capacityOf(mean: number): number {
  return Math.max(Math.ceil(mean), Math.floor(mean * SLACK))
}

function replaced(set: readonly NodeId[], from: NodeId, to: NodeId): NodeId[] {
  return set.map((id) => (id === from ? to : id))
}
