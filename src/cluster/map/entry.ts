import { AetherError } from '../../base/fault.ts'
import type { Version } from '../../base/port.ts'
import { transientBytes } from '../../base/transient.ts'

/** A map entry as stored in the engine. An entry without a value is a tombstone. */
export type Entry = { readonly version: Version; readonly value: Uint8Array | undefined }

/**
 * Encodes an entry, for short-lived use. Layout: format, live (1) or deleted (0), epoch (4 bytes),
 * seq (6 bytes), value.
 */
export function encodeEntry({ version, value }: Entry): Uint8Array {
  const bytes = transientBytes(HEADER_BYTES + (value?.length ?? 0))
  const view = new DataView(bytes.buffer, bytes.byteOffset)
  view.setUint8(0, FORMAT)
  view.setUint8(1, value === undefined ? 0 : 1)
  view.setUint32(2, version.epoch)
  view.setUint16(6, Math.floor(version.seq / 2 ** 32))
  view.setUint32(8, version.seq % 2 ** 32)
  if (value !== undefined) bytes.set(value, HEADER_BYTES)
  return bytes
}

/** Decodes an entry. The returned value is a view of `bytes`, not a copy. */
export function decodeEntry(bytes: Uint8Array): Entry {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  assertFormat(view.getUint8(0), FORMAT)
  const isLive = view.getUint8(1) === 1
  const version = { epoch: view.getUint32(2), seq: view.getUint16(6) * 2 ** 32 + view.getUint32(8) }
  return { version, value: isLive ? bytes.subarray(HEADER_BYTES) : undefined }
}

export function isTombstone(bytes: Uint8Array): boolean {
  return bytes.length === HEADER_BYTES && decodeEntry(bytes).value === undefined
}

/**
 * Reports whether a stored value is damaged. `readOrEmpty` and scans with `includesDamaged` return
 * an empty array for such a value, since no valid entry or record is empty.
 */
export function isDamagedValue(bytes: Uint8Array | undefined): boolean {
  return bytes?.length === 0
}

/** Throws `data-format-newer` unless the data has the format that this version supports. */
export function assertFormat(found: number, supported: number): void {
  if (found === supported) return
  throw new AetherError(
    'data-format-newer',
    `the data has format ${found}, but this version of Aether supports format ${supported}`,
    'start the version of Aether that wrote this data directory, or a later one',
  )
}

const FORMAT = 1
const HEADER_BYTES = 12
