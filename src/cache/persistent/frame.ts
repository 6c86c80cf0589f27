/**
 * The format of a cache's file. A frame has its length, its CRC-32, the cache's state after it, and
 * changes. It is applied whole or not at all.
 */
import { viewOf } from '../../base/bytes.ts'
import { crc32 } from '../../base/hash.ts'
import type { Kind, Span } from '../engine.ts'
import type { History } from '../replication/index.ts'

/** Takes what a file says, in order. */
export type FrameReader = {
  /** JSON with the name and the settings. */
  about(text: string): void
  put(key: Span, value: Span, kind: Kind, expiryMs: number): void
  expire(key: Span, expiryMs: number): void
  delete(key: Span): void
  rename(key: Span, next: Span): void
  putItem(key: Span, item: Span, value: Span): void
  deleteItem(key: Span, item: Span): void
}

/** The length and the CRC. */
export const HEAD_BYTES = 8
/** The epoch, the number, and whether the cache is partial. */
const HISTORY_BYTES = 17
const START = HEAD_BYTES + HISTORY_BYTES

const ABOUT = 0
const PUT = 1
const EXPIRE = 2
const DELETE = 3
const RENAME = 4
const PUT_ITEM = 5
const DELETE_ITEM = 6

/** Collects changes. */
export class Frame {
  #bytes = new Uint8Array(KEPT_BYTES)
  #view = new DataView(this.#bytes.buffer)
  sizeBytes = START

  get isEmpty(): boolean {
    return this.sizeBytes === START
  }

  about(text: string): void {
    const bytes = new TextEncoder().encode(text)
    const at = this.#add(ABOUT, 4 + bytes.length)
    this.#view.setUint32(at, bytes.length)
    this.#bytes.set(bytes, at + 4)
  }

  put(key: Span, value: Span, kind: Kind, expiryMs: number): void {
    const [keySize, valueSize] = [key.end - key.start, value.end - value.start]
    const at = this.#add(PUT, 15 + keySize + valueSize)
    this.#view.setUint16(at, keySize)
    this.#view.setFloat64(at + 2, expiryMs)
    this.#view.setUint8(at + 10, kind)
    this.#view.setUint32(at + 11, valueSize)
    this.#bytes.set(key.bytes.subarray(key.start, key.end), at + 15)
    this.#bytes.set(value.bytes.subarray(value.start, value.end), at + 15 + keySize)
  }

  expire(key: Span, expiryMs: number): void {
    const at = this.#add(EXPIRE, 10 + key.end - key.start)
    this.#view.setUint16(at, key.end - key.start)
    this.#view.setFloat64(at + 2, expiryMs)
    this.#bytes.set(key.bytes.subarray(key.start, key.end), at + 10)
  }

  delete(key: Span): void {
    const at = this.#add(DELETE, 2 + key.end - key.start)
    this.#view.setUint16(at, key.end - key.start)
    this.#bytes.set(key.bytes.subarray(key.start, key.end), at + 2)
  }

  rename(key: Span, next: Span): void {
    this.#addSpans(RENAME, key, next)
  }

  putItem(key: Span, item: Span, value: Span): void {
    this.#addSpans(PUT_ITEM, key, item, value)
  }

  deleteItem(key: Span, item: Span): void {
    this.#addSpans(DELETE_ITEM, key, item)
  }

  /** Ends the frame, whose bytes stay until the next change, and begins another one. */
  take({ epoch, number, isPartial }: History): Uint8Array {
    this.#view.setFloat64(HEAD_BYTES, epoch)
    this.#view.setFloat64(HEAD_BYTES + 8, number)
    this.#view.setUint8(HEAD_BYTES + 16, isPartial ? 1 : 0)
    const frame = this.#bytes.subarray(0, this.sizeBytes)
    this.#view.setUint32(0, this.sizeBytes - HEAD_BYTES)
    this.#view.setUint32(4, crc32(frame.subarray(HEAD_BYTES)))
    this.clear()
    return frame
  }

  /** Forgets what it has collected. */
  clear(): void {
    this.sizeBytes = START
    if (this.#bytes.length > KEPT_BYTES) this.#grow(KEPT_BYTES)
  }

  /** Each with its size before it. */
  #addSpans(what: number, ...spans: readonly Span[]): void {
    const size = spans.reduce((sum, { start, end }) => sum + 4 + end - start, 0)
    let at = this.#add(what, size)
    for (const { bytes, start, end } of spans) {
      this.#view.setUint32(at, end - start)
      this.#bytes.set(bytes.subarray(start, end), at + 4)
      at += 4 + end - start
    }
  }

  /** Returns where the `size` bytes of the change go. */
  #add(what: number, size: number): number {
    const at = this.sizeBytes + 1
    if (at + size > this.#bytes.length) this.#grow(Math.max(at + size, 2 * this.#bytes.length))
    this.#bytes[at - 1] = what
    this.sizeBytes = at + size
    return at
  }

  #grow(size: number): void {
    const bytes = new Uint8Array(size)
    bytes.set(this.#bytes.subarray(0, Math.min(this.sizeBytes, size)))
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer)
  }
}

/** How long the frame is that begins at `at`. */
export function frameBytes(bytes: Uint8Array, at: number): number {
  return HEAD_BYTES + viewOf(bytes).getUint32(at)
}

/** Whether a frame is as it was written. */
export function isWhole(frame: Uint8Array): boolean {
  return frame.length >= START && viewOf(frame).getUint32(4) === crc32(frame.subarray(HEAD_BYTES))
}

/** Reads a whole frame, and returns what the cache has with it. */
export function readFrame(frame: Uint8Array, reader: FrameReader): History {
  const view = viewOf(frame)
  for (let at = START; at < frame.length; ) at = readChange(frame, view, at, reader)
  return {
    epoch: view.getFloat64(HEAD_BYTES),
    number: view.getFloat64(HEAD_BYTES + 8),
    isPartial: view.getUint8(HEAD_BYTES + 16) === 1,
  }
}

/** Returns where the next one begins. */
function readChange(bytes: Uint8Array, view: DataView, start: number, reader: FrameReader): number {
  const what = bytes[start]
  const at = start + 1
  if (what === ABOUT) {
    const end = at + 4 + view.getUint32(at)
    reader.about(new TextDecoder('utf-8').decode(bytes.subarray(at + 4, end)))
    return end
  }
  if (what === RENAME || what === PUT_ITEM || what === DELETE_ITEM) {
    const first = sizedAt(bytes, view, at)
    const second = sizedAt(bytes, view, first.end)
    if (what === RENAME) reader.rename(first, second)
    if (what === DELETE_ITEM) reader.deleteItem(first, second)
    if (what !== PUT_ITEM) return second.end
    const value = sizedAt(bytes, view, second.end)
    reader.putItem(first, second, value)
    return value.end
  }
  const keyStart = at + (what === PUT ? 15 : what === EXPIRE ? 10 : 2)
  const keyEnd = keyStart + view.getUint16(at)
  const key = { bytes, start: keyStart, end: keyEnd }
  if (what === PUT) {
    const value = { bytes, start: keyEnd, end: keyEnd + view.getUint32(at + 11) }
    reader.put(key, value, view.getUint8(at + 10), view.getFloat64(at + 2))
    return value.end
  }
  if (what === EXPIRE) reader.expire(key, view.getFloat64(at + 2))
  else reader.delete(key)
  return keyEnd
}

function sizedAt(bytes: Uint8Array, view: DataView, at: number): Span {
  return { bytes, start: at + 4, end: at + 4 + view.getUint32(at) }
}

/** Larger buffers are not kept for later frames. */
const KEPT_BYTES = 64 * 1_024

/** A frame that has so much gets nothing more. */
export const FRAME_BYTES = 16 * 1_024 ** 2
/** Then one entry more, which has an eighth of 4 GB at most. */
export const FRAME_BYTES_MAX = 1_024 ** 3
