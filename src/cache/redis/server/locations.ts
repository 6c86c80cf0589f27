import type { PeerLinks } from 'aether/slice/service'
import type { NamedCache } from '../../named-cache.ts'
import type { Argument } from '../protocol/request-writer.ts'
import type { LoadedScript } from './script-cache.ts'

/** The location of a cache's primary: this process, currently none, or another process. */
export type Location = 'here' | 'nowhere' | PeerAddress

/** The `host:port` of another cache process. */
export type PeerAddress = { readonly address: string }

/** The cluster of cache processes, as client and peer connections see it. */
export type Locations = {
  readonly links: Pick<PeerLinks, 'connect' | 'isDraining'>
  /** The number of nodes in the cluster, including those that are down. */
  readonly nodeCount: number
  placeOf(cache: string): Location
  /** Reports whether this process is the primary of all of a blueprint's databases. */
  leadsDatabasesOf(space: string): boolean
  /**
   * Forwards a PUBLISH or SPUBLISH message to the cache's primary, which holds the subscribers. The
   * message is lost if the primary is unreachable.
   */
  publish(cache: string, command: string, channel: string, message: Uint8Array): void
  /** Loads a script on all other reachable processes. */
  shareScript(script: LoadedScript): void
  /** Sends a request to all other reachable processes without waiting for replies. */
  broadcast(...request: readonly Argument[]): void
  /** Sends a request to all other processes, and collects the replies that arrive in time. */
  askAll(...request: readonly string[]): Promise<PeerAnswers>
  /**
   * Resolves with whether enough replicas have all writes to the cache. Returns undefined if there
   * is nothing to wait for.
   */
  confirm(cache: NamedCache): Promise<boolean> | undefined
}

/** The other processes' replies, and the nodes that failed or did not respond in time. */
export type PeerAnswers = { readonly texts: readonly string[]; readonly silent: readonly string[] }

/** Calls `confirm` for every cache to which the client's request may have written. */
export function confirmWrites(
  client: { readonly cache: NamedCache; readonly visited: Set<NamedCache> },
  locations: Locations,
): Promise<boolean> | undefined {
  const { cache, visited } = client
  if (visited.size === 0) return locations.confirm(cache)
  visited.add(cache)
  const confirmations = [...visited].flatMap((written) => locations.confirm(written) ?? [])
  visited.clear()
  if (confirmations.length === 0) return undefined
  return Promise.all(confirmations).then((results) => !results.includes(false))
}
