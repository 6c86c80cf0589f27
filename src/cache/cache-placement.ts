import type { Placement } from 'aether/slice'
import { holdersOf } from 'aether/slice/placement'
import { fnv1a } from './fnv1a.ts'
import { isDatabase, spaceOf } from './settings.ts'

/** Which processes hold which caches, as it was committed. */
export type CachePlacement = Placement & {
  /**
   * All databases of a blueprint have the row of its first one, so that one process can answer for
   * them as one Redis. Absent while a member is of a version that gives each its own.
   */
  readonly colocatesDatabases?: true | undefined
}

/** The status that a cache process reports to the nodes. */
export type CachesReport = {
  /** `host:port` for the other processes. */
  readonly address: string
  readonly boot: string
  /** All caches that it leads are complete on their replicas of this epoch. */
  readonly settled: number
  /** The nodes whose processes it reaches. */
  readonly reached: readonly string[]
}

/** The nodes that hold a cache, the primary first. */
export function nodesOfCache(table: CachePlacement, name: string, replicas: number): string[] {
  return holdersOf(table, fnv1a(unitOf(table, name)), replicas).map(({ node }) => node)
}

/** The name that stands for all caches that are placed and taken over together with this one. */
export function unitOf(table: CachePlacement, name: string): string {
  return table.colocatesDatabases && isDatabase(name) ? `${spaceOf(name)}/0` : name
}
