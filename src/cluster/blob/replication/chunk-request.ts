/**
 * The wire format of the requests and responses on `CHUNK_CHANNEL`.
 *
 *     store    1  transfer (6)  size of the chunk (4)  position (4)  SHA-256 (32)  the segment
 *     abandon  2  transfer (6)
 *     read     3  number of bytes (4)  position (4)  SHA-256 (32)
 *     keep     4  transfer (6)  SHA-256 (32)
 *     holds    5  SHA-256 (32 each)
 *
 * The response to `read` is 0 followed by the bytes, or 1 if they are missing. The response to
 * `holds` is one byte per chunk, 1 or 0. All other responses are one byte, an index into
 * `STORE_RESPONSES`. Each segment of a chunk is sent after the response to the previous segment.
 */
import { encodeBinary } from '../../../base/binary.ts'
import { concat, decodeHex, getUint48, hex, viewOf } from '../../../base/bytes.ts'
import { SHA256_BYTES } from '../../../base/hash.ts'
import type { Digest } from '../../../base/ids.ts'
import { CHUNK_BYTES, SEGMENT_BYTES } from '../../../storage/index.ts'

export type ChunkRequest = StoreRequest | AbandonRequest | ReadRequest | KeepRequest | HoldsRequest

/**
 * Notice that the transfer's chunk has its reference. The response is `stored` if the node has the
 * chunk.
 */
type KeepRequest = { readonly kind: 'keep'; readonly transfer: number; readonly digest: Digest }

/**
 * Query for which of these chunks belong on the node, and are stored there without known damage.
 */
type HoldsRequest = { readonly kind: 'holds'; readonly digests: readonly Digest[] }

/**
 * Maximum number of chunks in a `holds` request. Looking up this many files takes a few
 * milliseconds.
 */
export const HOLDS_MAX = 512

/**
 * Request to store one segment of a chunk. `transfer` is the sender's id for this attempt, and is
 * never reused.
 */
export type StoreRequest = {
  readonly kind: 'store'
  readonly transfer: number
  readonly digest: Digest
  readonly sizeBytes: number
  readonly position: number
  readonly bytes: Uint8Array
}

/** Notice that the transfer was abandoned, or that the chunk's upload has failed. */
export type AbandonRequest = { readonly kind: 'abandon'; readonly transfer: number }

export type ReadRequest = {
  readonly kind: 'read'
  readonly digest: Digest
  readonly position: number
  readonly length: number
}

/**
 * The response to a store request.
 *
 * - `taken`: the segment was written, and the next segment may be sent.
 * - `stored`: it was the last segment, and the chunk is durable.
 * - `busy`: too many chunks are arriving concurrently.
 * - `no-space`: the disk is full.
 * - `unexpected`: the segment is out of order, or the chunk does not match its digest.
 *
 * Every response except `taken` ends the transfer.
 */
export type StoreResponse = (typeof STORE_RESPONSES)[number]

/** The store responses. The index is the wire encoding, so the order must not change. */
const STORE_RESPONSES = ['taken', 'stored', 'busy', 'no-space', 'unexpected'] as const

/** Returns the length of the store request for the segment at `position`. */
export function storeLength(sizeBytes: number, position: number): number {
  return STORE_HEAD_BYTES + segmentLength(sizeBytes, position)
}

/**
 * Writes the header of a store request into `request`, and returns a view that the caller fills
 * with the segment.
 */
export function writeStore(
  request: Uint8Array,
  { transfer, digest, sizeBytes, position }: Omit<StoreRequest, 'kind' | 'bytes'>,
): Uint8Array {
  const head = encodeBinary((writer) =>
    writer
      .uint8(STORE)
      .uint48(transfer)
      .uint32(sizeBytes)
      .uint32(position)
      .bytes(decodeHex(digest)),
  )
  request.set(head)
  return request.subarray(STORE_HEAD_BYTES)
}

export function encodeAbandon(transfer: number): Uint8Array {
  return encodeBinary((writer) => writer.uint8(ABANDON).uint48(transfer))
}

export function encodeRead({ digest, position, length }: Omit<ReadRequest, 'kind'>): Uint8Array {
  return encodeBinary((writer) =>
    writer.uint8(READ).uint32(length).uint32(position).bytes(decodeHex(digest)),
  )
}

export function encodeKeep(transfer: number, digest: Digest): Uint8Array {
  return encodeBinary((writer) => writer.uint8(KEEP).uint48(transfer).bytes(decodeHex(digest)))
}

export function encodeHolds(digests: readonly Digest[]): Uint8Array {
  return concat([Uint8Array.of(HOLDS), ...digests.map(decodeHex)])
}

/** Decodes a `holds` response. Returns undefined unless it covers exactly `count` chunks. */
export function decodeHoldsResponse(response: Uint8Array, count: number): boolean[] | undefined {
  return response.length === count ? Array.from(response, (byte) => byte === 1) : undefined
}

/**
 * Decodes a request, or returns undefined if it is malformed. A segment's bytes are a view into
 * `request`.
 */
export function decodeRequest(request: Uint8Array): ChunkRequest | undefined {
  const view = viewOf(request)
  switch (request[0]) {
    case STORE:
      return decodeStore(request, view)
    case ABANDON: {
      if (request.length !== ABANDON_BYTES) return undefined
      return { kind: 'abandon', transfer: getUint48(view, TRANSFER_OFFSET) }
    }
    case READ: {
      if (request.length !== READ_BYTES) return undefined
      const length = view.getUint32(READ_OFFSETS.length)
      const position = view.getUint32(READ_OFFSETS.position)
      const isInRange = length > 0 && length <= SEGMENT_BYTES && position + length <= CHUNK_BYTES
      if (!isInRange) return undefined
      return { kind: 'read', digest: digestAt(request, READ_OFFSETS.digest), position, length }
    }
    case KEEP: {
      if (request.length !== KEEP_BYTES) return undefined
      const transfer = getUint48(view, TRANSFER_OFFSET)
      return { kind: 'keep', transfer, digest: digestAt(request, KEEP_DIGEST_OFFSET) }
    }
    case HOLDS: {
      const count = (request.length - HOLDS_DIGESTS_OFFSET) / SHA256_BYTES
      if (!Number.isInteger(count) || count === 0 || count > HOLDS_MAX) return undefined
      const digests = Array.from({ length: count }, (_, index) =>
        digestAt(request, HOLDS_DIGESTS_OFFSET + index * SHA256_BYTES),
      )
      return { kind: 'holds', digests }
    }
    default:
      return undefined
  }
}

export function encodeStoreResponse(response: StoreResponse): Uint8Array {
  return Uint8Array.of(STORE_RESPONSES.indexOf(response))
}

export function decodeStoreResponse(bytes: Uint8Array): StoreResponse | undefined {
  return bytes.length === 1 ? STORE_RESPONSES[bytes[0] as number] : undefined
}

/** Allocates a read response for `length` bytes. The caller fills the view `bytes`. */
export function allocateReadResponse(length: number): { response: Uint8Array; bytes: Uint8Array } {
  const response = new Uint8Array(1 + length)
  return { response, bytes: response.subarray(1) }
}

/** Encodes the read response of a node that does not have the requested bytes. */
export function encodeNothing(): Uint8Array {
  return Uint8Array.of(READ_MISSING)
}

/**
 * Decodes a read response into a view of the `length` requested bytes. Returns 'nothing' if the
 * peer does not have them, and undefined if the response is malformed.
 */
export function decodeReadResponse(
  response: Uint8Array,
  length: number,
): Uint8Array | 'nothing' | undefined {
  if (response[0] === READ_MISSING && response.length === 1) return 'nothing'
  if (response[0] === READ_FOUND && response.length === 1 + length) return response.subarray(1)
  return undefined
}

/** Returns the length of the chunk's segment at `position`. */
export function segmentLength(sizeBytes: number, position: number): number {
  return Math.min(SEGMENT_BYTES, sizeBytes - position)
}

const STORE = 1
const ABANDON = 2
const READ = 3
const KEEP = 4
const HOLDS = 5
/** The first byte of a read response. */
const READ_FOUND = 0
const READ_MISSING = 1

const STORE_HEAD_BYTES = 47
const ABANDON_BYTES = 7
const READ_BYTES = 41
const KEEP_BYTES = 39

/** Byte offsets of the request fields. */
const TRANSFER_OFFSET = 1
const STORE_OFFSETS = { size: 7, position: 11, digest: 15 }
const READ_OFFSETS = { length: 1, position: 5, digest: 9 }
const KEEP_DIGEST_OFFSET = 7
const HOLDS_DIGESTS_OFFSET = 1

function digestAt(request: Uint8Array, start: number): Digest {
  return hex(request.subarray(start, start + SHA256_BYTES)) as Digest
}

function decodeStore(request: Uint8Array, view: DataView): StoreRequest | undefined {
  if (request.length <= STORE_HEAD_BYTES) return undefined
  const sizeBytes = view.getUint32(STORE_OFFSETS.size)
  const position = view.getUint32(STORE_OFFSETS.position)
  const bytes = request.subarray(STORE_HEAD_BYTES)
  const isValid =
    sizeBytes <= CHUNK_BYTES &&
    position % SEGMENT_BYTES === 0 &&
    bytes.length === segmentLength(sizeBytes, position)
  if (!isValid) return undefined
  const transfer = getUint48(view, TRANSFER_OFFSET)
  const digest = digestAt(request, STORE_OFFSETS.digest)
  return { kind: 'store', transfer, digest, sizeBytes, position, bytes }
}
