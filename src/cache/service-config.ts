import type { CachePlacement } from './cache-placement.ts'
import type { DeclaredCaches } from './settings-registry.ts'

/** What the node tells the process of its caches, again after each change. */
export type CacheServiceConfig = {
  readonly version: string
  readonly tokens: readonly KnownToken[]
  /** By the blueprints that require caching. Older nodes do not send it. */
  readonly declared?: Readonly<Record<string, DeclaredCaches>> | undefined
  /** Undefined on a single node. */
  readonly cluster?: ClusterView | undefined
  /** Shown by the node when it asks for what only administrators may do. */
  readonly key: string
}

/** The other processes that keep caches, as the node knows them. */
export type ClusterView = {
  /** The name of this node. */
  readonly self: string
  /** Known to these processes alone. */
  readonly secret: string
  readonly table: CachePlacement | undefined
  /** `host:port` of each by its node. */
  readonly addresses: Readonly<Record<string, string>>
}

/** A token of the platform that opens caches. */
export type KnownToken = {
  /** SHA-256 in hex; the token itself is stored nowhere. */
  readonly digest: string
  readonly name: string
  /** The blueprint whose caches it opens; undefined: those of any, and its user name says which. */
  readonly blueprint?: string | undefined
  /** The platform has made it for the instances of that blueprint. */
  readonly isOfInstances?: boolean
}
