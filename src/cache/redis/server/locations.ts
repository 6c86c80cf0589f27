import type { NodeTls } from 'aether/slice'
import type { NamedCache } from '../../named-cache.ts'
import type { Argument } from '../protocol/request-writer.ts'

/** Where a cache is answered: by this process, by another one, or by nobody at this moment. */
export type Location = 'here' | 'nowhere' | PeerAddress

/** With `tls` when that process is reached over TLS. */
export type PeerAddress = {
  readonly host: string
  readonly port: number
  readonly tls?: NodeTls['cluster']
}

/**
 * The processes that keep caches together, as the connections of clients and of these processes
 * need to know them.
 */
export type Locations = {
  /** Known to all of them. */
  readonly secret: string
  /** Whether all of them use TLS, so that none is accepted without it. */
  readonly requiresTls: boolean
  placeOf(cache: string): Location
  /** Whether this process answers for all databases of a blueprint. */
  leadsDatabasesOf(space: string): boolean
  /**
   * Sends a message (PUBLISH or SPUBLISH) to the listeners of a blueprint who are with the leader
   * of its cache. It is lost when that is not reached.
   */
  publish(cache: string, command: string, channel: string, message: Uint8Array): void
  /** Sends a request to all other processes that are reached, and waits for no reply. */
  broadcast(...request: readonly Argument[]): void
  /** The texts that the other processes answer. Those that do not answer in time are missing. */
  askAll(...request: readonly string[]): Promise<readonly string[]>
  /**
   * Whether enough replicas have all that was written to the cache; undefined when none is waited
   * for.
   */
  confirm(cache: NamedCache): Promise<boolean> | undefined
}

/** `confirm` for all caches that the client's request may have written to. */
export function confirmWrites(
  client: { readonly cache: NamedCache; readonly visited: Set<NamedCache> },
  places: Locations,
): Promise<boolean> | undefined {
  const { cache, visited } = client
  if (visited.size === 0) return places.confirm(cache)
  const all = [...visited.add(cache)].flatMap((it) => places.confirm(it) ?? [])
  visited.clear()
  return all.length === 0 ? undefined : Promise.all(all).then((each) => !each.includes(false))
}
