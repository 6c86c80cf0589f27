/**
 * The requests and answers about chunks on `CHUNK_CHANNEL`.
 *
 *     store    1  transfer (6)  size of the chunk (4)  position (4)  SHA-256 (32)  the segment
 *     abandon  2  transfer (6)
 *     read     3  number of bytes (4)  position (4)  SHA-256 (32)
 *     keep     4  transfer (6)  SHA-256 (32)
 *     holds    5  SHA-256 (32 each)
 *
 * The answer to a read is 0 and the bytes, or 1 when there are none. That to `holds` is a byte for
 * each chunk, 1 or 0. That to the others is one byte, its place in `STORE_ANSWERS`. A chunk is
 * stored segment by segment, each after the answer to the one before. The last two requests need
 * the feature `chunk-references`.
 */
import { encodeBinary } from '../../../base/binary.ts'
import { bytesOfHex, concat, hex, viewOf } from '../../../base/bytes.ts'
import type { Digest } from '../../../base/ids.ts'
import { CHUNK_BYTES, SEGMENT_BYTES } from '../../../storage/index.ts'

export type ChunkRequest = StoreRequest | AbandonRequest | ReadRequest | KeepRequest | HoldsRequest

/** The chunk of this transfer has its reference now. The answer is `stored` if it is there. */
type KeepRequest = { readonly kind: 'keep'; readonly transfer: number; readonly digest: Digest }

/** Which of these chunks the node must hold, and has without known damage. */
type HoldsRequest = { readonly kind: 'holds'; readonly digests: readonly Digest[] }

/** Looking for so many files takes some milliseconds. */
export const HOLDS_MAX = 512

/**
 * A segment of a chunk. `transfer` is the sender's name for this attempt to store it, and never
 * used again.
 */
export type StoreRequest = {
  readonly kind: 'store'
  readonly transfer: number
  readonly digest: Digest
  readonly sizeBytes: number
  readonly position: number
  readonly bytes: Uint8Array
}

/** The transfer was abandoned, or the chunk's upload has failed. */
export type AbandonRequest = { readonly kind: 'abandon'; readonly transfer: number }

export type ReadRequest = {
  readonly kind: 'read'
  readonly digest: Digest
  readonly position: number
  readonly length: number
}

/**
 * - `taken`: the next segment may come.
 * - `stored`: it was the last one, and the chunk is durable.
 * - `busy`: too many chunks arrive at once.
 * - `no-space`: the disk is full.
 * - `unexpected`: not the next segment, or the chunk does not match its digest.
 *
 * After all but the first the transfer has ended.
 */
export type StoreAnswer = (typeof STORE_ANSWERS)[number]

/** The place in this list is what goes over the wire. */
const STORE_ANSWERS = ['taken', 'stored', 'busy', 'no-space', 'unexpected'] as const

/** How long the request is that stores the segment at `position`. */
export function storeLength(sizeBytes: number, position: number): number {
  return STORE_HEAD_BYTES + segmentLength(sizeBytes, position)
}

/**
 * Writes it into `request` without the bytes of the segment, and returns a view for the caller to
 * fill with them.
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
      .bytes(bytesOfHex(digest)),
  )
  request.set(head)
  return request.subarray(STORE_HEAD_BYTES)
}

export function encodeAbandon(transfer: number): Uint8Array {
  return encodeBinary((writer) => writer.uint8(ABANDON).uint48(transfer))
}

export function encodeRead({ digest, position, length }: Omit<ReadRequest, 'kind'>): Uint8Array {
  return encodeBinary((writer) =>
    writer.uint8(READ).uint32(length).uint32(position).bytes(bytesOfHex(digest)),
  )
}

export function encodeKeep(transfer: number, digest: Digest): Uint8Array {
  return encodeBinary((writer) => writer.uint8(KEEP).uint48(transfer).bytes(bytesOfHex(digest)))
}

export function encodeHolds(digests: readonly Digest[]): Uint8Array {
  return concat([Uint8Array.of(HOLDS), ...digests.map(bytesOfHex)])
}

/** Undefined when it is no answer about `count` chunks. */
export function decodeHoldsAnswer(answer: Uint8Array, count: number): boolean[] | undefined {
  return answer.length === count ? Array.from(answer, (byte) => byte === 1) : undefined
}

/** Undefined when it is none. The bytes of a segment are a view. */
export function decodeRequest(request: Uint8Array): ChunkRequest | undefined {
  const view = viewOf(request)
  switch (request[0]) {
    case STORE:
      return decodeStore(request, view)
    case ABANDON: {
      if (request.length !== ABANDON_BYTES) return undefined
      return { kind: 'abandon', transfer: uint48(view, 1) }
    }
    case READ: {
      if (request.length !== READ_BYTES) return undefined
      const [length, position] = [view.getUint32(1), view.getUint32(5)]
      if (length === 0 || length > SEGMENT_BYTES || position + length > CHUNK_BYTES)
        return undefined
      return { kind: 'read', digest: hex(request.subarray(9)) as Digest, position, length }
    }
    case KEEP: {
      if (request.length !== KEEP_BYTES) return undefined
      return { kind: 'keep', transfer: uint48(view, 1), digest: digestAt(request, 7) }
    }
    case HOLDS: {
      const length = (request.length - 1) / DIGEST_BYTES
      if (!Number.isInteger(length) || length === 0 || length > HOLDS_MAX) return undefined
      const digests = Array.from({ length }, (_, at) => digestAt(request, 1 + at * DIGEST_BYTES))
      return { kind: 'holds', digests }
    }
    default:
      return undefined
  }
}

export function encodeStoreAnswer(answer: StoreAnswer): Uint8Array {
  return Uint8Array.of(STORE_ANSWERS.indexOf(answer))
}

export function decodeStoreAnswer(bytes: Uint8Array): StoreAnswer | undefined {
  return bytes.length === 1 ? STORE_ANSWERS[bytes[0] as number] : undefined
}

/** An answer to a read with room for `length` bytes, which the caller fills. */
export function readAnswer(length: number): { answer: Uint8Array; bytes: Uint8Array } {
  const answer = new Uint8Array(1 + length)
  return { answer, bytes: answer.subarray(1) }
}

/** The answer to a read of missing bytes. */
export function encodeNothing(): Uint8Array {
  return Uint8Array.of(NOTHING)
}

/**
 * A view of the `length` bytes that were asked for, or 'nothing' when the other node has none;
 * undefined when it is no answer.
 */
export function decodeReadAnswer(
  answer: Uint8Array,
  length: number,
): Uint8Array | 'nothing' | undefined {
  if (answer[0] === NOTHING && answer.length === 1) return 'nothing'
  return answer[0] === BYTES && answer.length === 1 + length ? answer.subarray(1) : undefined
}

/** How many bytes the segment at `position` of a chunk has. */
export function segmentLength(sizeBytes: number, position: number): number {
  return Math.min(SEGMENT_BYTES, sizeBytes - position)
}

const STORE = 1
const ABANDON = 2
const READ = 3
const KEEP = 4
const HOLDS = 5
const BYTES = 0
const NOTHING = 1

const STORE_HEAD_BYTES = 47
const ABANDON_BYTES = 7
const READ_BYTES = 41
const KEEP_BYTES = 39
const DIGEST_BYTES = 32

function digestAt(request: Uint8Array, start: number): Digest {
  return hex(request.subarray(start, start + DIGEST_BYTES)) as Digest
}

function decodeStore(request: Uint8Array, view: DataView): StoreRequest | undefined {
  if (request.length <= STORE_HEAD_BYTES) return undefined
  const [sizeBytes, position] = [view.getUint32(7), view.getUint32(11)]
  const bytes = request.subarray(STORE_HEAD_BYTES)
  const isSound =
    sizeBytes <= CHUNK_BYTES &&
    position % SEGMENT_BYTES === 0 &&
    bytes.length === segmentLength(sizeBytes, position)
  if (!isSound) return undefined
  const digest = hex(request.subarray(15, STORE_HEAD_BYTES)) as Digest
  return { kind: 'store', transfer: uint48(view, 1), digest, sizeBytes, position, bytes }
}

function uint48(view: DataView, offset: number): number {
  return view.getUint16(offset) * 2 ** 32 + view.getUint32(offset + 2)
}
