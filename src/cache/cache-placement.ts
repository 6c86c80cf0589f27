import type { Placement } from 'aether/slice'
import { holdersOf } from 'aether/slice/placement'
import { fnv1a } from './fnv1a.ts'
import { isDatabase, spaceOf } from './settings.ts'

/** The committed assignment of caches to processes. */
export type CachePlacement = Placement & {
  /**
   * Set if all databases of a blueprint share the row of database 0, so that one process can serve
   * them as a single Redis. Absent in placements stored by the first release.
   */
  readonly colocatesDatabases?: true | undefined
}

/** The status that a cache process reports to the nodes. */
export type CachesReport = {
  /** `host:port` at which the other processes reach this process. */
  readonly address: string
  readonly boot: string
  /** Epoch for which all caches that this process leads are fully replicated, or 0. */
  readonly settled: number
  /** Nodes whose cache processes this process can reach. */
  readonly reached: readonly string[]
}

/** Returns the nodes that hold a cache, starting with the primary. */
export function nodesOfCache(table: CachePlacement, name: string, replicas: number): string[] {
  return holdersOf(table, fnv1a(unitOf(table, name)), replicas).map(({ node }) => node)
}

/**
 * Returns the name of a cache's placement unit. The caches of one unit are placed together and fail
 * over together.
 */
export function unitOf(table: CachePlacement, name: string): string {
  return table.colocatesDatabases && isDatabase(name) ? `${spaceOf(name)}/0` : name
}
