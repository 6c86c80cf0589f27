/**
 * Reads what is intact of a LevelDB table (`doc/table_format.md` of LevelDB):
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

type Place = { readonly offset: number; readonly size: number }

const FOOTER_BYTES = 48
const MAGIC = '57fb808b247547db'
const TRAILER_BYTES = 5
const SNAPPY = 1

/** After each key: its kind (1 byte, 0 for a delete) and its sequence number (7 bytes). */
const KEY_SUFFIX_BYTES = 8

/** A block ends with the first entry beyond 4 KiB, and no entry is larger than a value of the map. */
const BLOCK_BYTES_MAX = 512 * 1_024

/** The writes of each block in the order of their keys, and a gap for each damaged one. */
export function* readTable(file: Uint8Array): Generator<readonly LevelWrite[] | Gap> {
  const places = indexOf(file)
  if (places === undefined) return yield* readWithoutIndex(file)
  for (const place of places) {
    const block = contentsOf(file, place)
    yield block === undefined ? { gapBytes: place.size } : writesIn(block)
  }
}

/** The places of the data blocks; undefined when the footer or the index is damaged. */
function indexOf(file: Uint8Array): readonly Place[] | undefined {
  if (file.length < FOOTER_BYTES || hex(file.subarray(-8)) !== MAGIC) return undefined
  const footer = new LevelReader(file.subarray(-FOOTER_BYTES))
  const index = unlessMalformed(() => {
    // The meta blocks come first.
    placeFrom(footer)
    return contentsOf(file, placeFrom(footer))
  })
  return index && entriesIn(index).map(({ value }) => placeFrom(new LevelReader(value)))
}

/** Finds the end of each block by its CRC, up to the first that is damaged or holds no data. */
function* readWithoutIndex(file: Uint8Array): Generator<readonly LevelWrite[] | Gap> {
  let offset = 0
  for (let place = blockAt(file, 0); place !== undefined; place = blockAt(file, offset)) {
    const block = contentsOf(file, place)
    const writes = block && unlessMalformed(() => writesIn(block))
    if (writes === undefined || writes.length === 0 || !writes.every(isSealed)) break
    yield writes
    offset += place.size + TRAILER_BYTES
  }
  yield { gapBytes: file.length - offset }
}

function blockAt(file: Uint8Array, offset: number): Place | undefined {
  const end = Math.min(file.length, offset + BLOCK_BYTES_MAX)
  for (let at = offset, crc = 0; at < end; at++) {
    crc = crc32c(file.subarray(at, at + 1), crc)
    if (isStoredCrc(file, at + 1, crc)) return { offset, size: at - offset }
  }
  return undefined
}

function contentsOf(file: Uint8Array, { offset, size }: Place): Uint8Array | undefined {
  const end = offset + size
  if (!isStoredCrc(file, end + 1, crc32c(file.subarray(offset, end + 1)))) return undefined
  const stored = file.subarray(offset, end)
  return file[end] === SNAPPY
    ? snappyDecompress(stored as Parameters<typeof snappyDecompress>[0])
    : stored
}

function placeFrom(reader: LevelReader): Place {
  return { offset: reader.varint(), size: reader.varint() }
}

/** Each key shares a prefix with the one before. The block ends with offsets, and their number. */
function entriesIn(block: Uint8Array): { key: Uint8Array; value: Uint8Array }[] {
  const offsetsBytes = 4 * (littleEndian(block.subarray(-4)) + 1)
  const reader = new LevelReader(block.subarray(0, Math.max(0, block.length - offsetsBytes)))
  const entries = []
  let key: Uint8Array = new Uint8Array()
  while (!reader.isAtEnd) {
    const [sharedBytes, ownBytes, valueBytes] = [reader.varint(), reader.varint(), reader.varint()]
    const [shared, own] = [key.subarray(0, sharedBytes), reader.bytes(ownBytes)]
    key = transientBytes(shared.length + own.length)
    key.set(shared)
    key.set(own, shared.length)
    entries.push({ key, value: reader.bytes(valueBytes) })
  }
  return entries
}

function writesIn(block: Uint8Array): LevelWrite[] {
  return entriesIn(block).map(({ key, value }) => ({
    key: key.subarray(0, -KEY_SUFFIX_BYTES),
    sequence: littleEndian(key.subarray(1 - KEY_SUFFIX_BYTES)),
    value: key.at(-KEY_SUFFIX_BYTES) === 0 ? undefined : value,
  }))
}

/** Tells our data from LevelDB's own blocks. */
function isSealed({ key, value }: LevelWrite): boolean {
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
