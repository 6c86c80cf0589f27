/** Locates the constants of a class file (JVM specification, section 4.4). */
import { viewOf } from '../../../base/bytes.ts'

/**
 * Size of a constant pool entry, indexed by its tag; 0 marks an unknown tag. A UTF-8 entry is
 * followed by its text.
 */
const CONSTANT_BYTES = [0, 3, 0, 5, 5, 9, 9, 3, 3, 5, 5, 5, 5, 0, 0, 4, 3, 5, 5, 3, 3]
export const UTF8_TAG = 1
const LONG_TAG = 5
const DOUBLE_TAG = 6

/** Size of a UTF-8 entry's tag and length, which precede its text. No entry is shorter. */
export const UTF8_HEAD_BYTES = 3

/** Offsets in a class file, which begins with its magic number and version. */
const POOL_COUNT_OFFSET = 8
const POOL_OFFSET = 10

/**
 * Returns the offset of each constant, and the offset at which the pool ends. In a truncated file,
 * fewer than three bytes follow that end. Returns undefined if a constant has an unknown tag.
 */
export function locateConstants(bytes: Uint8Array): { offsets: number[]; end: number } | undefined {
  if (bytes.length < POOL_OFFSET) return undefined
  const view = viewOf(bytes)
  const poolCount = view.getUint16(POOL_COUNT_OFFSET)
  // The offset of each constant, by pool index. Index 0 is not used.
  const offsets = [0]
  let offset = POOL_OFFSET
  while (offsets.length < poolCount && offset + UTF8_HEAD_BYTES <= bytes.length) {
    const tag = view.getUint8(offset)
    const length = CONSTANT_BYTES[tag]
    if (!length) return undefined
    offsets.push(offset)
    // A long or a double occupies two constant pool slots.
    if (tag === LONG_TAG || tag === DOUBLE_TAG) offsets.push(offset)
    const textBytes = tag === UTF8_TAG ? view.getUint16(offset + 1) : 0
    offset += length + textBytes
  }
  return { offsets, end: offset }
}
