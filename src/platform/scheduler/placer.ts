import type { NodeId } from '../../base/ids.ts'
import type { Host, Instance, Wanted } from '../blueprint/index.ts'

/** An instance with its memory. */
export type Occupant = Pick<Instance, 'slice' | 'build' | 'node'> & { readonly memoryBytes: number }

/** Tracks the free memory of nodes, and places instances. */
export class Placer {
  readonly #hosts: readonly Host[]
  readonly #occupants: Occupant[]

  constructor(hosts: readonly Host[], occupants: readonly Occupant[]) {
    this.#hosts = hosts
    this.#occupants = [...occupants]
  }

  /**
   * Reserves a place for one more instance: in the zone with the fewest of its slice, there on the
   * node with the fewest, and of those on the one with the most memory left. Undefined when no node
   * has room.
   */
  take(wanted: Wanted): NodeId | undefined {
    const [best] = this.#hosts
      .filter((host) => this.#fits(host, wanted))
      .map((host) => ({ host, rank: this.#rankOf(host, wanted) }))
      .sort((a, b) => compareRanks(a.rank, b.rank) || (a.host.id < b.host.id ? -1 : 1))
    if (best === undefined) return undefined
    const node = best.host.id
    const { slice, build, memoryBytes } = wanted
    this.#occupants.push({ slice, build, node, memoryBytes })
    return node
  }

  /** Reserves a place on one node, even while that is drained or restarts. False without room. */
  takeOn(node: NodeId, wanted: Wanted): boolean {
    if (this.obstacleOn(node, wanted) !== undefined) return false
    const { slice, build, memoryBytes } = wanted
    this.#occupants.push({ slice, build, node, memoryBytes })
    return true
  }

  /** Says why `takeOn` would fail, as the predicate of a sentence about the node. */
  obstacleOn(node: NodeId, wanted: Wanted): string | undefined {
    const host = this.#hosts.find(({ id }) => id === node)
    if (host === undefined) return 'is not a member'
    if (!hasJava(host, wanted)) return `has no Java ${wanted.java}`
    const freeBytes = this.#freeBytesOf(host)
    if (freeBytes >= wanted.memoryBytes) return undefined
    return `has ${inMegabytes(freeBytes)} of memory left, but the instance needs ${inMegabytes(wanted.memoryBytes)}`
  }

  /** Whether `take` would find a node. */
  hasRoom(wanted: Wanted): boolean {
    return this.#hosts.some((host) => this.#fits(host, wanted))
  }

  /** Why no node has room for one more, with the numbers. */
  explain(wanted: Wanted): string {
    const up = this.#hosts.filter(isOpen)
    if (up.length === 0) return 'no node can currently run instances'
    const able = up.filter((host) => hasJava(host, wanted))
    if (able.length === 0) {
      const found = [...new Set(up.flatMap(({ javas }) => javas))].sort((a, b) => a - b)
      const there =
        found.length === 0 ? 'no node has Java installed' : `nodes have Java ${found.join(', ')}`
      return `it needs Java ${wanted.java}${wanted.isJavaExact ? '' : ' or newer'}, but ${there}`
    }
    const free = able.map((host) => `${host.id} ${inMegabytes(this.#freeBytesOf(host))}`)
    return `it needs ${inMegabytes(wanted.memoryBytes)} of memory, but the free memory per node is: ${free.join(', ')}`
  }

  #fits(host: Host, wanted: Wanted): boolean {
    return isOpen(host) && hasJava(host, wanted) && this.#freeBytesOf(host) >= wanted.memoryBytes
  }

  #rankOf(host: Host, { slice, build }: Wanted): readonly number[] {
    const zoneOf = ({ id, zone }: Host) => zone ?? id
    const inZone = this.#hosts.filter((other) => zoneOf(other) === zoneOf(host))
    const alike = this.#occupants.filter((it) => it.slice === slice && it.build === build)
    // Instances of another build are about to leave.
    const count = ({ id }: Host) => alike.filter(({ node }) => node === id).length
    const zoneCount = inZone.reduce((sum, other) => sum + count(other), 0)
    return [zoneCount, count(host), -this.#freeBytesOf(host)]
  }

  #freeBytesOf({ id, memoryBytes }: Host): number {
    return this.#occupants
      .filter(({ node }) => node === id)
      .reduce((free, occupant) => free - occupant.memoryBytes, memoryBytes)
  }
}

function isOpen({ downMs, isReserved, isDraining }: Host): boolean {
  return downMs === 0 && !isReserved && !isDraining
}

function hasJava({ javas }: Host, { java, isJavaExact = false }: Wanted): boolean {
  if (java === undefined) return true
  return isJavaExact ? javas.includes(java) : javas.some((version) => version >= java)
}

function compareRanks(a: readonly number[], b: readonly number[]): number {
  for (const [at, rank] of a.entries()) {
    const difference = rank - (b[at] as number)
    if (difference !== 0) return difference
  }
  return 0
}

function inMegabytes(bytes: number): string {
  return `${Math.floor(Math.max(0, bytes) / MEGABYTE)} MB`
}

const MEGABYTE = 1_024 * 1_024
