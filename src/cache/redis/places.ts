import type { NamedCache } from '../named-cache.ts'
import type { Argument } from './request-writer.ts'

/** Where a cache is answered: by this process, by another one, or by nobody at this moment. */
export type Place = 'here' | 'nowhere' | { readonly host: string; readonly port: number }

/** The processes that keep caches together, as the connections of clients and of these processes need to know them. */
export type Places = {
  /** Known to all of them. */
  readonly secret: string
  /** The random name of this process. */
  readonly boot: string
  /** A text that was never asked before. */
  question(): string
  placeOf(cache: string): Place
  /** Sends a message (PUBLISH or SPUBLISH) to the listeners of a blueprint who are with the leader of its cache. It is lost when that is not reached. */
  publish(cache: string, command: string, channel: string, message: Uint8Array): void
  /** Sends a request to all other processes that are reached, and waits for no reply. */
  broadcast(...request: readonly Argument[]): void
  /** Whether enough replicas have all that was written to the cache; undefined when none is waited for. */
  confirm(cache: NamedCache): Promise<boolean> | undefined
}
