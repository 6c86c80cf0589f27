import { fnv1a } from './fnv1a.ts'
import { isDatabase, spaceOf } from './settings.ts'

/**
 * Which processes hold which caches, as it was committed. A cache has a place among the rows by its
 * name, and its replicas are the first of that row, the primary before the others.
 */
export type CachePlacement = {
  /** Grows with every change. An epoch and a cache name one primary for good. */
  readonly epoch: number
  readonly members: readonly CacheMember[]
  /** A letter for each replica: its place among the members, in base 36. */
  readonly rows: readonly string[]
  /**
   * Target placement during a rebalance. These nodes receive copies, and take over once all copies
   * are complete.
   */
  readonly target?: readonly string[] | undefined
  /**
   * All databases of a blueprint have the row of its first one, so that one process can answer for
   * them as one Redis. Absent while a member is of a version that gives each its own.
   */
  readonly colocatesDatabases?: true | undefined
  /** What all members are able to do. */
  readonly features?: readonly string[] | undefined
}

/**
 * The process of the caches on a node. Another `boot` is another process, without the entries of
 * the one before.
 */
export type CacheMember = { readonly node: string; readonly boot: string }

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
export function holdersOf(
  table: CachePlacement,
  name: string,
  replicas: number,
): readonly string[] {
  const place = fnv1a(unitOf(table, name)) % table.rows.length
  const own = table.rows[place]?.slice(0, replicas) ?? ''
  const next = table.target?.[place]?.slice(0, replicas) ?? ''
  const places = new Set([...own, ...next].map((letter) => Number.parseInt(letter, 36)))
  return [...places].map((at) => table.members[at]?.node ?? '')
}

/** The name that stands for all caches that are placed and taken over together with this one. */
export function unitOf(table: CachePlacement, name: string): string {
  return table.colocatesDatabases && isDatabase(name) ? `${spaceOf(name)}/0` : name
}
