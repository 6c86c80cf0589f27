/**
 * Reads the intact parts of LevelDB's log and manifest (see LevelDB's `doc/log_format.md`). Their
 * records are split into fragments that never cross a 32 KiB block boundary. A fragment consists of
 * the CRC of its kind and payload (4 bytes), the length (2), the kind (1) and the payload.
 */
import { concat } from '../../base/bytes.ts'
import {
  crc32c,
  type Gap,
  isStoredCrc,
  LevelReader,
  type LevelWrite,
  littleEndian,
} from './level-format.ts'

const BLOCK_BYTES = 32 * 1_024
const HEADER_BYTES = 7
const LENGTH_OFFSET = 4
const KIND_OFFSET = 6
const KIND = { whole: 1, first: 2, middle: 3, last: 4 }

/** Yields the writes of each batch, and a gap wherever the file is damaged or truncated. */
export function* readLog(file: Uint8Array): Generator<readonly LevelWrite[] | Gap> {
  for (const record of readRecords(file)) {
    yield record instanceof Uint8Array ? decodeBatch(record) : record
  }
}

/** The numbers of the files that hold the current data. */
export type LiveFiles = { readonly tables: ReadonlySet<number>; readonly firstLog: number }

/** Returns the files that a manifest lists, or undefined if the manifest is damaged. */
export function readManifest(file: Uint8Array): LiveFiles | undefined {
  const tables = new Set<number>()
  let firstLog: number | undefined
  for (const record of readRecords(file)) {
    if (!(record instanceof Uint8Array)) return undefined
    const edit = new LevelReader(record)
    // An edit lists the tables that it removes before those that it adds.
    while (!edit.isAtEnd) {
      const tag = edit.varint()
      const fields = EDIT_FIELDS[tag]?.map((kind) => edit[kind]())
      if (fields === undefined) return undefined
      if (tag === EDIT_TAG.log) firstLog = Number(fields[0])
      // The fields of a table begin with its level and its file number.
      if (tag === EDIT_TAG.removeTable) tables.delete(Number(fields[1]))
      if (tag === EDIT_TAG.addTable) tables.add(Number(fields[1]))
    }
  }
  return firstLog === undefined ? undefined : { tables, firstLog }
}

const EDIT_TAG = { log: 2, removeTable: 6, addTable: 7 }

/** Field types that follow each tag. See LevelDB's `db/version_edit.cc` for their meaning. */
const EDIT_FIELDS: Readonly<Record<number, readonly ('varint' | 'sized')[]>> = {
  1: ['sized'],
  2: ['varint'],
  3: ['varint'],
  4: ['varint'],
  5: ['varint', 'sized'],
  6: ['varint', 'varint'],
  7: ['varint', 'varint', 'varint', 'sized', 'sized'],
  9: ['varint'],
}

/** Joins fragments into records. After damage, searches byte by byte for the next fragment. */
function* readRecords(file: Uint8Array): Generator<Uint8Array | Gap> {
  /** End offset of the last complete record. */
  let lastRecordEnd = 0
  let partialRecord: { readonly offset: number; readonly parts: Uint8Array[] } | undefined
  let offset = 0
  while (offset < file.length) {
    const fragment = readFragment(file, offset)
    if (fragment === undefined) {
      partialRecord = undefined
      offset++
      continue
    }
    const { kind, bytes, next } = fragment
    if (kind === KIND.whole || kind === KIND.first) partialRecord = { offset, parts: [] }
    partialRecord?.parts.push(bytes)
    offset = next
    const endsRecord = kind === KIND.whole || kind === KIND.last
    if (partialRecord === undefined || !endsRecord) continue
    const gapBytes = partialRecord.offset - lastRecordEnd
    if (gapBytes > 0) yield { gapBytes }
    yield concat(partialRecord.parts)
    lastRecordEnd = next
    partialRecord = undefined
  }
  if (file.length > lastRecordEnd) yield { gapBytes: file.length - lastRecordEnd }
}

/** Reads the fragment at `offset`. Returns undefined if no intact fragment starts there. */
function readFragment(file: Uint8Array, offset: number) {
  const kind = file[offset + KIND_OFFSET] ?? 0
  if (kind < KIND.whole || kind > KIND.last) return undefined
  const blockEnd = offset - (offset % BLOCK_BYTES) + BLOCK_BYTES
  const payloadBytes = littleEndian(file.subarray(offset + LENGTH_OFFSET, offset + KIND_OFFSET))
  const end = offset + HEADER_BYTES + payloadBytes
  if (end > Math.min(blockEnd, file.length)) return undefined
  const crc = crc32c(file.subarray(offset + KIND_OFFSET, end))
  if (!isStoredCrc(file, offset, crc)) return undefined
  // The rest of a block is padding if it is too small for a header.
  const next = blockEnd - end < HEADER_BYTES ? blockEnd : end
  return { kind, bytes: file.subarray(offset + HEADER_BYTES, end), next }
}

/** Decodes a batch: the sequence number of its first write, the write count, and the writes. */
function decodeBatch(batch: Uint8Array): LevelWrite[] {
  const reader = new LevelReader(batch)
  const firstSequence = reader.fixed(8)
  const writeCount = reader.fixed(4)
  return Array.from({ length: writeCount }, (_, index) => {
    const isPut = reader.fixed(1) === 1
    const key = reader.sized()
    const value = isPut ? reader.sized() : undefined
    return { key, sequence: firstSequence + index, value }
  })
}
