/** A nominal type for a string or number, so that different kinds of ids cannot be mixed up. */
export type Brand<T, Name extends string> = T & { readonly __brand: Name }

/**
 * Partition index: 0 to 1,023 for strongly consistent spaces, and 1,024 to 2,047 for eventually
 * consistent spaces.
 */
export type PartitionId = Brand<number, 'PartitionId'>

/** A node's configured, stable name. */
export type NodeId = Brand<string, 'NodeId'>

/**
 * Idempotency key of a write, unique among all clients of the cluster. The caller reuses it for
 * retries: a second write with the same id changes nothing, and returns the first write's result.
 */
export type RequestId = Brand<string, 'RequestId'>

/** Identifies one use of a blob. A reference is never reused. */
export type BlobReference = Brand<string, 'BlobReference'>

/** A SHA-256 digest as 64 lowercase hex digits. */
export type Digest = Brand<string, 'Digest'>

export function isDigest(text: string): text is Digest {
  return /^[0-9a-f]{64}$/.test(text)
}

/** Maximum length of an id in a message, in UTF-16 units. Node, batch and round ids are shorter. */
export const NAME_UNITS_MAX = 512
