import type { NodeId } from '../../base/ids.ts'
import { javaInstallAdvice } from '../../base/java-advice.ts'
import type { Host, Instance, Wanted } from '../blueprint/index.ts'

/** A placed instance and its memory reservation. */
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
   * Reserves room for one more instance, and returns the node, or undefined if no node has room.
   * Prefers the zone with the fewest instances of the same slice and build, then the node with the
   * fewest, then the node with the most free memory.
   */
  reserve(wanted: Wanted): NodeId | undefined {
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

  /** Reserves room on `node`, even if it is draining or restarting. Returns false if it cannot. */
  reserveOn(node: NodeId, wanted: Wanted): boolean {
    if (this.obstacleOn(node, wanted) !== undefined) return false
    const { slice, build, memoryBytes } = wanted
    this.#occupants.push({ slice, build, node, memoryBytes })
    return true
  }

  /** Explains why `reserveOn` would fail, in a phrase that follows the node's name. */
  obstacleOn(node: NodeId, wanted: Wanted): string | undefined {
    const host = this.#hosts.find(({ id }) => id === node)
    if (host === undefined) return 'is not a member'
    if (!hasJava(host, wanted)) return `has no Java ${wanted.java}`
    const freeBytes = this.#freeBytesOf(host)
    if (freeBytes >= wanted.memoryBytes) return undefined
    return `has ${inMegabytes(freeBytes)} of memory left, but the instance needs ${inMegabytes(wanted.memoryBytes)}`
  }

  /** Reports whether `reserve` would find a node. */
  hasRoom(wanted: Wanted): boolean {
    return this.#hosts.some((host) => this.#fits(host, wanted))
  }

  /** Explains why no node has room for another instance. */
  explain(wanted: Wanted): string {
    const available = this.#hosts.filter(acceptsInstances)
    if (available.length === 0) return 'no node can currently run instances'
    const withJava = available.filter((host) => hasJava(host, wanted))
    const { java, isJavaExact = false } = wanted
    if (java !== undefined && withJava.length === 0) {
      const versions = [...new Set(available.flatMap(({ javas }) => javas))].sort((a, b) => a - b)
      const installed =
        versions.length === 0
          ? 'no node has Java installed'
          : `nodes have Java ${versions.join(', ')}`
      const required = isJavaExact ? `Java ${java}` : `Java ${java} or newer`
      return `it needs ${required}, but ${installed}. ${javaInstallAdvice(java, isJavaExact)}`
    }
    const free = withJava.map((host) => `${host.id} ${inMegabytes(this.#freeBytesOf(host))}`)
    return `it needs ${inMegabytes(wanted.memoryBytes)} of memory, but the free memory per node is: ${free.join(', ')}`
  }

  #fits(host: Host, wanted: Wanted): boolean {
    return (
      acceptsInstances(host) &&
      hasJava(host, wanted) &&
      this.#freeBytesOf(host) >= wanted.memoryBytes
    )
  }

  /** Returns a node's sort key for `reserve`. The lowest key wins. */
  #rankOf(host: Host, { slice, build }: Wanted): readonly number[] {
    const zoneOf = ({ id, zone }: Host) => zone ?? id
    const inZone = this.#hosts.filter((other) => zoneOf(other) === zoneOf(host))
    const sameBuild = this.#occupants.filter((it) => it.slice === slice && it.build === build)
    // Only the same build is counted, since a rollout is about to stop the other builds.
    const count = ({ id }: Host) => sameBuild.filter(({ node }) => node === id).length
    const zoneCount = inZone.reduce((sum, other) => sum + count(other), 0)
    return [zoneCount, count(host), -this.#freeBytesOf(host)]
  }

  #freeBytesOf({ id, memoryBytes }: Host): number {
    return this.#occupants
      .filter(({ node }) => node === id)
      .reduce((free, occupant) => free - occupant.memoryBytes, memoryBytes)
  }
}

export function acceptsInstances({ downMs, isReserved, isDraining }: Host): boolean {
  return downMs === 0 && !isReserved && !isDraining
}

function hasJava({ javas }: Host, { java, isJavaExact = false }: Wanted): boolean {
  if (java === undefined) return true
  return isJavaExact ? javas.includes(java) : javas.some((version) => version >= java)
}

function compareRanks(a: readonly number[], b: readonly number[]): number {
  for (const [index, rank] of a.entries()) {
    const difference = rank - (b[index] as number)
    if (difference !== 0) return difference
  }
  return 0
}

function inMegabytes(bytes: number): string {
  return `${Math.floor(Math.max(0, bytes) / MEGABYTE)} MB`
}

const MEGABYTE = 1_024 * 1_024
