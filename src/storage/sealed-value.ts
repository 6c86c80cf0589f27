import { viewOf } from '../base/bytes.ts'
import { AetherError } from '../base/fault.ts'
import { crc32 } from '../base/hash.ts'
import { transientBytes } from '../base/transient.ts'

/** Bytes that sealing adds in front of a value: CRC-32 (big-endian), then the format. */
export const SEAL_BYTES = 5
const FORMAT_OFFSET = 4

/** Format of an inline value: the value follows the seal. */
const FORMAT_VALUE = 1
/** Format of a pointer: file, position, size and the value's CRC-32 follow, four bytes each. */
const FORMAT_POINTER = 2
const POINTER_BYTES = 16

/** Byte offsets of a pointer's fields, counted from the start of the seal. */
const POINTER_OFFSETS = {
  file: SEAL_BYTES,
  position: SEAL_BYTES + 4,
  sizeBytes: SEAL_BYTES + 8,
  checksum: SEAL_BYTES + 12,
} as const

/** Location of a large value. See `value-files.ts`. */
export type ValuePointer = {
  readonly file: number
  readonly position: number
  readonly sizeBytes: number
  /** CRC-32 of the value. */
  readonly checksum: number
}

/**
 * Encodes a value or pointer for storage, with a checksum over key, format and value. The checksum
 * detects corruption that LevelDB misses, since its binding neither verifies block checksums on
 * reads nor recovers with paranoid checks. An inline value is allocated with `transientBytes`.
 */
export function sealValue(key: Uint8Array, value: Uint8Array | ValuePointer): Uint8Array {
  if (!(value instanceof Uint8Array)) return sealPointer(key, value)
  const sealed = transientBytes(SEAL_BYTES + value.length)
  sealed[FORMAT_OFFSET] = FORMAT_VALUE
  sealed.set(value, SEAL_BYTES)
  return withChecksum(key, sealed)
}

/**
 * Verifies `sealed`, and returns its pointer or its value, which is a view into `sealed`. Throws
 * `data-damaged` or `data-format-newer`.
 */
export function openSealed(key: Uint8Array, sealed: Uint8Array): Uint8Array | ValuePointer {
  if (sealed.length < SEAL_BYTES || viewOf(sealed).getUint32(0) !== checksumOf(key, sealed)) {
    throw new AetherError(
      'data-damaged',
      'a stored value does not match its checksum',
      'check the disk; restore this node from the other nodes or from a backup',
    )
  }
  const format = sealed[FORMAT_OFFSET]
  if (format === FORMAT_VALUE) return sealed.subarray(SEAL_BYTES)
  if (format === FORMAT_POINTER) return openPointer(sealed)
  throw new AetherError(
    'data-format-newer',
    `a stored value has format ${format}, but this version only supports formats up to ${FORMAT_POINTER}`,
    'start the version of Aether that wrote this data directory, or a later one',
  )
}

/** Returns the pointer in `sealed`, verified like `openSealed`. An inline value is not verified. */
export function pointerIn(key: Uint8Array, sealed: Uint8Array): ValuePointer | undefined {
  if (sealed[FORMAT_OFFSET] !== FORMAT_POINTER) return undefined
  const opened = openSealed(key, sealed)
  return opened instanceof Uint8Array ? undefined : opened
}

function sealPointer(key: Uint8Array, pointer: ValuePointer): Uint8Array {
  const sealed = new Uint8Array(SEAL_BYTES + POINTER_BYTES)
  sealed[FORMAT_OFFSET] = FORMAT_POINTER
  const view = viewOf(sealed)
  view.setUint32(POINTER_OFFSETS.file, pointer.file)
  view.setUint32(POINTER_OFFSETS.position, pointer.position)
  view.setUint32(POINTER_OFFSETS.sizeBytes, pointer.sizeBytes)
  view.setUint32(POINTER_OFFSETS.checksum, pointer.checksum)
  return withChecksum(key, sealed)
}

function openPointer(sealed: Uint8Array): ValuePointer {
  const view = viewOf(sealed)
  return {
    file: view.getUint32(POINTER_OFFSETS.file),
    position: view.getUint32(POINTER_OFFSETS.position),
    sizeBytes: view.getUint32(POINTER_OFFSETS.sizeBytes),
    checksum: view.getUint32(POINTER_OFFSETS.checksum),
  }
}

function withChecksum(key: Uint8Array, sealed: Uint8Array): Uint8Array {
  viewOf(sealed).setUint32(0, checksumOf(key, sealed))
  return sealed
}

function checksumOf(key: Uint8Array, sealed: Uint8Array): number {
  return crc32(sealed.subarray(FORMAT_OFFSET), crc32(key))
}
