/**
 * The file format of a persistent cache. A frame consists of its length, its CRC-32, the cache's
 * history (epoch and sequence number) after the frame, and a list of changes. A frame is applied
 * completely or not at all.
 */
import { viewOf } from '../../base/bytes.ts'
import { crc32 } from '../../base/hash.ts'
import { type Kind, type Span, spanOf } from '../engine.ts'
import type { History } from '../replication/index.ts'

/** Callbacks that receive a frame's changes in order. */
export type FrameReader = {
  /** Receives the cache's name and settings as JSON. */
  about(text: string): void
  put(key: Span, value: Span, kind: Kind, expiryMs: number): void
  expire(key: Span, expiryMs: number): void
  delete(key: Span): void
  rename(key: Span, newKey: Span): void
  putItem(key: Span, item: Span, value: Span): void
  deleteItem(key: Span, item: Span): void
}

/** Size of the frame header: the length and the CRC-32. */
export const HEAD_BYTES = 8
/** Size of the history: the epoch, the sequence number and the `isPartial` flag. */
const HISTORY_BYTES = 17

// Offsets within a frame.
const CRC_OFFSET = 4
const EPOCH_OFFSET = HEAD_BYTES
const NUMBER_OFFSET = HEAD_BYTES + 8
const IS_PARTIAL_OFFSET = HEAD_BYTES + 16
const CHANGES_OFFSET = HEAD_BYTES + HISTORY_BYTES

// Opcodes. Each change begins with one.
const ABOUT = 0
const PUT = 1
const EXPIRE = 2
const DELETE = 3
const RENAME = 4
const PUT_ITEM = 5
const DELETE_ITEM = 6

/** Bytes before the key of a PUT: key size (2), expiry (8), kind (1) and value size (4). */
const PUT_HEAD_BYTES = 15
/** Bytes before the key of an EXPIRE: key size (2) and expiry (8). */
const EXPIRE_HEAD_BYTES = 10
/** Bytes before the key of a DELETE: key size (2). */
const DELETE_HEAD_BYTES = 2

// Offsets of the fields of a PUT or EXPIRE, counted from the byte after the opcode.
const EXPIRY_OFFSET = 2
const KIND_OFFSET = 10
const VALUE_SIZE_OFFSET = 11

/** Size of the length before each span in an ABOUT, RENAME, PUT_ITEM or DELETE_ITEM. */
const LENGTH_BYTES = 4

/** A buffer that encodes changes into a frame. */
export class Frame {
  #bytes = new Uint8Array(BUFFER_BYTES)
  #view = new DataView(this.#bytes.buffer)
  sizeBytes = CHANGES_OFFSET

  get isEmpty(): boolean {
    return this.sizeBytes === CHANGES_OFFSET
  }

  about(text: string): void {
    this.#addSpans(ABOUT, spanOf(new TextEncoder().encode(text)))
  }

  put(key: Span, value: Span, kind: Kind, expiryMs: number): void {
    const [keySize, valueSize] = [key.end - key.start, value.end - value.start]
    const at = this.#add(PUT, PUT_HEAD_BYTES + keySize + valueSize)
    this.#view.setUint16(at, keySize)
    this.#view.setFloat64(at + EXPIRY_OFFSET, expiryMs)
    this.#view.setUint8(at + KIND_OFFSET, kind)
    this.#view.setUint32(at + VALUE_SIZE_OFFSET, valueSize)
    this.#bytes.set(key.bytes.subarray(key.start, key.end), at + PUT_HEAD_BYTES)
    this.#bytes.set(value.bytes.subarray(value.start, value.end), at + PUT_HEAD_BYTES + keySize)
  }

  expire(key: Span, expiryMs: number): void {
    const at = this.#add(EXPIRE, EXPIRE_HEAD_BYTES + key.end - key.start)
    this.#view.setUint16(at, key.end - key.start)
    this.#view.setFloat64(at + EXPIRY_OFFSET, expiryMs)
    this.#bytes.set(key.bytes.subarray(key.start, key.end), at + EXPIRE_HEAD_BYTES)
  }

  delete(key: Span): void {
    const at = this.#add(DELETE, DELETE_HEAD_BYTES + key.end - key.start)
    this.#view.setUint16(at, key.end - key.start)
    this.#bytes.set(key.bytes.subarray(key.start, key.end), at + DELETE_HEAD_BYTES)
  }

  rename(key: Span, newKey: Span): void {
    this.#addSpans(RENAME, key, newKey)
  }

  putItem(key: Span, item: Span, value: Span): void {
    this.#addSpans(PUT_ITEM, key, item, value)
  }

  deleteItem(key: Span, item: Span): void {
    this.#addSpans(DELETE_ITEM, key, item)
  }

  /**
   * Finishes the frame, returns its bytes, and starts a new frame. The bytes stay valid only until
   * the next change is added.
   */
  take({ epoch, number, isPartial }: History): Uint8Array {
    this.#view.setFloat64(EPOCH_OFFSET, epoch)
    this.#view.setFloat64(NUMBER_OFFSET, number)
    this.#view.setUint8(IS_PARTIAL_OFFSET, isPartial ? 1 : 0)
    const frame = this.#bytes.subarray(0, this.sizeBytes)
    this.#view.setUint32(0, this.sizeBytes - HEAD_BYTES)
    this.#view.setUint32(CRC_OFFSET, crc32(frame.subarray(HEAD_BYTES)))
    this.clear()
    return frame
  }

  /** Discards the collected changes. */
  clear(): void {
    this.sizeBytes = CHANGES_OFFSET
    if (this.#bytes.length > BUFFER_BYTES) this.#resize(BUFFER_BYTES)
  }

  /** Appends a change that consists of length-prefixed spans. */
  #addSpans(opcode: number, ...spans: readonly Span[]): void {
    const size = spans.reduce((sum, { start, end }) => sum + LENGTH_BYTES + end - start, 0)
    let at = this.#add(opcode, size)
    for (const { bytes, start, end } of spans) {
      this.#view.setUint32(at, end - start)
      this.#bytes.set(bytes.subarray(start, end), at + LENGTH_BYTES)
      at += LENGTH_BYTES + end - start
    }
  }

  /** Appends a change's opcode, reserves `size` bytes for its body, and returns their offset. */
  #add(opcode: number, size: number): number {
    const at = this.sizeBytes + 1
    if (at + size > this.#bytes.length) this.#resize(Math.max(at + size, 2 * this.#bytes.length))
    this.#bytes[at - 1] = opcode
    this.sizeBytes = at + size
    return at
  }

  #resize(size: number): void {
    const bytes = new Uint8Array(size)
    bytes.set(this.#bytes.subarray(0, Math.min(this.sizeBytes, size)))
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer)
  }
}

/** Returns the total size of the frame that begins at offset `at`. */
export function frameBytes(bytes: Uint8Array, at: number): number {
  return HEAD_BYTES + viewOf(bytes).getUint32(at)
}

/** Reports whether a frame is complete and matches its checksum. */
export function isIntact(frame: Uint8Array): boolean {
  return (
    frame.length >= CHANGES_OFFSET &&
    viewOf(frame).getUint32(CRC_OFFSET) === crc32(frame.subarray(HEAD_BYTES))
  )
}

/** Passes a verified frame's changes to `reader`, and returns the cache's history after them. */
export function readFrame(frame: Uint8Array, reader: FrameReader): History {
  const view = viewOf(frame)
  for (let at = CHANGES_OFFSET; at < frame.length;) at = readChange(frame, view, at, reader)
  return {
    epoch: view.getFloat64(EPOCH_OFFSET),
    number: view.getFloat64(NUMBER_OFFSET),
    isPartial: view.getUint8(IS_PARTIAL_OFFSET) === 1,
  }
}

/** Passes the change at `start` to `reader`, and returns the offset of the next change. */
function readChange(bytes: Uint8Array, view: DataView, start: number, reader: FrameReader): number {
  const opcode = bytes[start]
  const at = start + 1
  if (opcode === ABOUT) {
    const text = readSpan(bytes, view, at)
    reader.about(new TextDecoder('utf-8').decode(bytes.subarray(text.start, text.end)))
    return text.end
  }
  if (opcode === RENAME) {
    const key = readSpan(bytes, view, at)
    const newKey = readSpan(bytes, view, key.end)
    reader.rename(key, newKey)
    return newKey.end
  }
  if (opcode === DELETE_ITEM) {
    const key = readSpan(bytes, view, at)
    const item = readSpan(bytes, view, key.end)
    reader.deleteItem(key, item)
    return item.end
  }
  if (opcode === PUT_ITEM) {
    const key = readSpan(bytes, view, at)
    const item = readSpan(bytes, view, key.end)
    const value = readSpan(bytes, view, item.end)
    reader.putItem(key, item, value)
    return value.end
  }
  const keyStart = at + headBytesOf(opcode)
  const keyEnd = keyStart + view.getUint16(at)
  const key = { bytes, start: keyStart, end: keyEnd }
  if (opcode === PUT) {
    const value = { bytes, start: keyEnd, end: keyEnd + view.getUint32(at + VALUE_SIZE_OFFSET) }
    reader.put(key, value, view.getUint8(at + KIND_OFFSET), view.getFloat64(at + EXPIRY_OFFSET))
    return value.end
  }
  if (opcode === EXPIRE) reader.expire(key, view.getFloat64(at + EXPIRY_OFFSET))
  else reader.delete(key)
  return keyEnd
}

function headBytesOf(opcode: number | undefined): number {
  if (opcode === PUT) return PUT_HEAD_BYTES
  return opcode === EXPIRE ? EXPIRE_HEAD_BYTES : DELETE_HEAD_BYTES
}

/** Returns the length-prefixed span at offset `at`. */
function readSpan(bytes: Uint8Array, view: DataView, at: number): Span {
  const start = at + LENGTH_BYTES
  return { bytes, start, end: start + view.getUint32(at) }
}

/** Size of the reusable buffer. A buffer that has grown larger is dropped after its frame. */
const BUFFER_BYTES = 64 * 1_024

/** Size at which a frame is written out before it takes another change. */
export const FRAME_BYTES = 16 * 1_024 ** 2
/**
 * Largest valid frame. It leaves room for `FRAME_BYTES` plus one entry, which takes at most an
 * eighth of the largest cache memory of 4 GB.
 */
export const FRAME_BYTES_MAX = 1_024 ** 3
