/**
 * On-disk format of the consensus log. A frame holds all entries of one group commit, and becomes
 * durable with one sync.
 *
 * - Rule 1: A frame records its own position (log identity, segment, offset), so bytes left over
 *   from another file, another log or a misdirected write are never mistaken for a frame.
 * - Rule 2: A frame contains the hash of the previous frame, so a missing or replaced frame is
 *   detected.
 * - Rule 3: The header has its own CRC, so a damaged length is detected before it is used for a
 *   read.
 * - Rule 4: A frame starts on a sector boundary and is padded to whole sectors. A sector with a
 *   durable frame is never written again, so a torn write cannot damage acknowledged entries.
 */
import { crc32, sha256 } from '../base/hash.ts'

/**
 * One log entry. `slot` determines when its segment can be dropped. `bytes` are opaque to the log.
 */
export type LogEntry = { readonly slot: number; readonly bytes: Uint8Array }

/** The position of a frame in the log, and the link to its predecessor. */
export type FramePosition = {
  /** The log's 16-byte id, chosen when the log was created. */
  readonly identity: Uint8Array
  readonly segment: number
  readonly offset: number
  /**
   * The oldest segment that must still exist. If it or a later segment is missing, the log is
   * damaged.
   */
  readonly floor: number
  /** Number of earlier frames since the log was created. */
  readonly sequence: number
  /** `frameHash` of the previous frame, or zeros for the first frame. */
  readonly previous: Uint8Array
}

export type FrameHeader = FramePosition & {
  readonly format: number
  readonly payloadBytes: number
  readonly payloadCrc: number
}

/** Format number in every header. A node rejects frames with a newer format. */
export const LOG_FORMAT = 1

export const IDENTITY_BYTES = 16

/**
 * Size limit of a frame's entries. It bounds both the read of a torn frame at startup and the
 * memory that a node uses for buffering.
 */
export const FRAME_PAYLOAD_BYTES_MAX = 8 * 1_024 * 1_024

export const HEADER_BYTES = 88

/** Byte offsets of the header's fields. `headerCrc` covers all fields after it. */
const OFFSETS = {
  magic: 0,
  headerCrc: 4,
  format: 8,
  segment: 12,
  offset: 16,
  floor: 20,
  sequence: 24,
  payloadBytes: 32,
  payloadCrc: 36,
  identity: 40,
  previous: 56,
} as const

/** The unit in which disks and file systems write. */
export const SECTOR_BYTES = 4_096

/** Size of the slot and length fields that precede an entry's bytes. */
export const ENTRY_OVERHEAD_BYTES = 12

/** Size of an entry's slot field, which its length field follows. */
const SLOT_BYTES = 8

/** The `previous` hash of a log's first frame. */
export const GENESIS_HASH = new Uint8Array(32)

/**
 * Encodes a frame: the header, then each entry as slot (u64), length (u32) and bytes, then zero
 * padding. Numbers are big-endian.
 */
export function encodeFrame(position: FramePosition, entries: readonly LogEntry[]): Uint8Array {
  let payloadBytes = 0
  for (const entry of entries) payloadBytes += ENTRY_OVERHEAD_BYTES + entry.bytes.length
  const frame = new Uint8Array(frameBytes(payloadBytes))
  const view = new DataView(frame.buffer)
  let cursor = HEADER_BYTES
  for (const { slot, bytes } of entries) {
    view.setBigUint64(cursor, BigInt(slot))
    view.setUint32(cursor + SLOT_BYTES, bytes.length)
    frame.set(bytes, cursor + ENTRY_OVERHEAD_BYTES)
    cursor += ENTRY_OVERHEAD_BYTES + bytes.length
  }
  const payload = frame.subarray(HEADER_BYTES, HEADER_BYTES + payloadBytes)
  view.setUint32(OFFSETS.magic, MAGIC)
  view.setUint32(OFFSETS.format, LOG_FORMAT)
  view.setUint32(OFFSETS.segment, position.segment)
  view.setUint32(OFFSETS.offset, position.offset)
  view.setUint32(OFFSETS.floor, position.floor)
  view.setBigUint64(OFFSETS.sequence, BigInt(position.sequence))
  view.setUint32(OFFSETS.payloadBytes, payloadBytes)
  view.setUint32(OFFSETS.payloadCrc, crc32(payload))
  frame.set(position.identity, OFFSETS.identity)
  frame.set(position.previous, OFFSETS.previous)
  view.setUint32(OFFSETS.headerCrc, computeHeaderCrc(frame))
  return frame
}

/** Decodes the header at the start of `bytes`. Returns undefined if there is no intact header. */
export function decodeHeader(bytes: Uint8Array): FrameHeader | undefined {
  if (bytes.length < HEADER_BYTES) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, HEADER_BYTES)
  if (view.getUint32(OFFSETS.magic) !== MAGIC) return undefined
  if (view.getUint32(OFFSETS.headerCrc) !== computeHeaderCrc(bytes)) return undefined
  return {
    format: view.getUint32(OFFSETS.format),
    segment: view.getUint32(OFFSETS.segment),
    offset: view.getUint32(OFFSETS.offset),
    floor: view.getUint32(OFFSETS.floor),
    sequence: Number(view.getBigUint64(OFFSETS.sequence)),
    payloadBytes: view.getUint32(OFFSETS.payloadBytes),
    payloadCrc: view.getUint32(OFFSETS.payloadCrc),
    identity: bytes.slice(OFFSETS.identity, OFFSETS.identity + IDENTITY_BYTES),
    previous: bytes.slice(OFFSETS.previous, HEADER_BYTES),
  }
}

function computeHeaderCrc(frame: Uint8Array): number {
  return crc32(frame.subarray(OFFSETS.format, HEADER_BYTES))
}

/** Decodes a payload whose CRC has been checked. The entries' bytes are views into the payload. */
export function decodeEntries(payload: Uint8Array): readonly LogEntry[] {
  const view = new DataView(payload.buffer, payload.byteOffset, payload.length)
  const entries: LogEntry[] = []
  let cursor = 0
  while (cursor < payload.length) {
    const start = cursor + ENTRY_OVERHEAD_BYTES
    const end = start + view.getUint32(cursor + SLOT_BYTES)
    entries.push({ slot: Number(view.getBigUint64(cursor)), bytes: payload.subarray(start, end) })
    cursor = end
  }
  return entries
}

/** Returns the on-disk size of a frame with this payload size, including padding. */
export function frameBytes(payloadBytes: number): number {
  return Math.ceil((HEADER_BYTES + payloadBytes) / SECTOR_BYTES) * SECTOR_BYTES
}

/** Returns the hash of a frame without its padding. The next frame stores it as `previous`. */
export function frameHash(frame: Uint8Array): Uint8Array {
  const view = new DataView(frame.buffer, frame.byteOffset, HEADER_BYTES)
  const payloadBytes = view.getUint32(OFFSETS.payloadBytes)
  return sha256(frame.subarray(0, HEADER_BYTES + payloadBytes))
}

/** "ALog" in ASCII. */
const MAGIC = 0x41_4c_6f_67
