/**
 * Reads the intact parts of a LevelDB table (see LevelDB's `doc/table_format.md`):
 *
 *     data blocks   filter and meta blocks   index block   footer
 *     block         contents, compression (1 byte), CRC of both (4 bytes)
 */
import { snappyDecompress } from '@platformatic/wasm-utils/bundled'
import { hex } from '../../base/bytes.ts'
import { isDamage } from '../../base/fault.ts'
import { transientBytes } from '../../base/transient.ts'
import { openSealed } from '../sealed-value.ts'
import {
  crc32c,
  type Gap,
  isStoredCrc,
  LevelReader,
  type LevelWrite,
  littleEndian,
} from './level-format.ts'

type BlockHandle = { readonly offset: number; readonly size: number }

const FOOTER_BYTES = 48
const MAGIC = '57fb808b247547db'
const MAGIC_BYTES = 8
const TRAILER_BYTES = 5
const SNAPPY_COMPRESSION = 1

/** Size of each restart offset at the end of a block, and of their count. */
const RESTART_FIELD_BYTES = 4

/**
 * Size of the suffix of each key: the kind (1 byte, 0 for a delete) and the sequence number (7
 * bytes).
 */
const KEY_SUFFIX_BYTES = 8
const SEQUENCE_BYTES = 7

/**
 * Upper bound of a block's size. A block ends with the first entry beyond 8 KiB, and no entry is
 * larger than a map value.
 */
const BLOCK_BYTES_MAX = 512 * 1_024

/**
 * Yields the writes of each block in key order, and a gap for each damaged block. If the index is
 * damaged, everything after the last readable data block is one gap.
 */
export function* readTable(file: Uint8Array): Generator<readonly LevelWrite[] | Gap> {
  const handles = readIndex(file)
  if (handles === undefined) return yield* readWithoutIndex(file)
  for (const handle of handles) {
    const block = readBlock(file, handle)
    yield block === undefined ? { gapBytes: handle.size } : decodeWrites(block)
  }
}

/** Returns the handles of the data blocks, or undefined if the footer or the index is damaged. */
function readIndex(file: Uint8Array): readonly BlockHandle[] | undefined {
  if (file.length < FOOTER_BYTES || hex(file.subarray(-MAGIC_BYTES)) !== MAGIC) return undefined
  const footer = new LevelReader(file.subarray(-FOOTER_BYTES))
  const index = unlessMalformed(() => {
    // Skip the handle of the metaindex block, which comes first.
    readBlockHandle(footer)
    return readBlock(file, readBlockHandle(footer))
  })
  return index && decodeEntries(index).map(({ value }) => readBlockHandle(new LevelReader(value)))
}

/**
 * Reads blocks sequentially, finding the end of each by its CRC. Stops at the first block that is
 * damaged or holds no data.
 */
function* readWithoutIndex(file: Uint8Array): Generator<readonly LevelWrite[] | Gap> {
  let offset = 0
  for (let handle = findBlock(file, 0); handle !== undefined; handle = findBlock(file, offset)) {
    const block = readBlock(file, handle)
    const writes = block && unlessMalformed(() => decodeWrites(block))
    if (writes === undefined || writes.length === 0 || !writes.every(isEngineWrite)) break
    yield writes
    offset += handle.size + TRAILER_BYTES
  }
  yield { gapBytes: file.length - offset }
}

/**
 * Finds the block that starts at `offset`, by trying each position as that of its compression byte
 * until the CRC after it matches.
 */
function findBlock(file: Uint8Array, offset: number): BlockHandle | undefined {
  const end = Math.min(file.length, offset + BLOCK_BYTES_MAX)
  let crc = 0
  for (let position = offset; position < end; position++) {
    crc = crc32c(file.subarray(position, position + 1), crc)
    if (isStoredCrc(file, position + 1, crc)) return { offset, size: position - offset }
  }
  return undefined
}

function readBlock(file: Uint8Array, { offset, size }: BlockHandle): Uint8Array | undefined {
  const compressionOffset = offset + size
  const crcOffset = compressionOffset + 1
  const crc = crc32c(file.subarray(offset, crcOffset))
  if (!isStoredCrc(file, crcOffset, crc)) return undefined
  const stored = file.subarray(offset, compressionOffset)
  return file[compressionOffset] === SNAPPY_COMPRESSION
    ? snappyDecompress(stored as Parameters<typeof snappyDecompress>[0])
    : stored
}

function readBlockHandle(reader: LevelReader): BlockHandle {
  return { offset: reader.varint(), size: reader.varint() }
}

/**
 * Decodes a block. Each key shares a prefix with the previous key. The block ends with the restart
 * offsets and their count.
 */
function decodeEntries(block: Uint8Array): { key: Uint8Array; value: Uint8Array }[] {
  const restartCount = littleEndian(block.subarray(-RESTART_FIELD_BYTES))
  const restartBytes = (restartCount + 1) * RESTART_FIELD_BYTES
  const entriesEnd = Math.max(0, block.length - restartBytes)
  const reader = new LevelReader(block.subarray(0, entriesEnd))
  const entries = []
  let key: Uint8Array = new Uint8Array()
  while (!reader.isAtEnd) {
    const sharedBytes = reader.varint()
    const unsharedBytes = reader.varint()
    const valueBytes = reader.varint()
    const shared = key.subarray(0, sharedBytes)
    const unshared = reader.bytes(unsharedBytes)
    key = transientBytes(shared.length + unshared.length)
    key.set(shared)
    key.set(unshared, shared.length)
    entries.push({ key, value: reader.bytes(valueBytes) })
  }
  return entries
}

function decodeWrites(block: Uint8Array): LevelWrite[] {
  return decodeEntries(block).map(({ key, value }) => {
    const isDelete = key.at(-KEY_SUFFIX_BYTES) === 0
    return {
      key: key.subarray(0, -KEY_SUFFIX_BYTES),
      sequence: littleEndian(key.subarray(-SEQUENCE_BYTES)),
      value: isDelete ? undefined : value,
    }
  })
}

/**
 * Reports whether a write is a delete or has a value with the engine's checksum. This distinguishes
 * data blocks from LevelDB's own blocks.
 */
function isEngineWrite({ key, value }: LevelWrite): boolean {
  try {
    if (value !== undefined) openSealed(key, value)
    return true
  } catch (error) {
    if (isDamage(error)) return false
    throw error
  }
}

function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
}
