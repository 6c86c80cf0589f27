/** Rules for caches that both blueprints and the caching service apply. */

/** A valid cache name: a word, or a database number for clients that support only numbers. */
export const CACHE_NAME = /^(?:[a-z][a-z0-9_-]{0,62}|\d|1[0-5])$/

/** Default replica count. With two copies, a cache survives the loss of one node. */
export const DEFAULT_REPLICAS = 2

/** Maximum number of replicas in a row of the caching service's partition table. */
export const REPLICAS_MAX = 5
