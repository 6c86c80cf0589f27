/**
 * Reads what is intact of LevelDB's log and manifest (`doc/log_format.md` of LevelDB). Their
 * records are cut into fragments that stay within blocks of 32 KiB:
 *
 *     fragment   CRC of the rest (4 bytes), length (2), kind (1), bytes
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
const KIND = { whole: 1, first: 2, middle: 3, last: 4 }

/** The writes of each batch, and a gap wherever the file is damaged or cut off. */
export function* readLog(file: Uint8Array): Generator<readonly LevelWrite[] | Gap> {
  for (const record of recordsIn(file)) {
    yield record instanceof Uint8Array ? writesIn(record) : record
  }
}

/** The files that hold the data, by their numbers. */
export type LiveFiles = { readonly tables: ReadonlySet<number>; readonly firstLog: number }

/** Undefined when the manifest is damaged. */
export function readManifest(file: Uint8Array): LiveFiles | undefined {
  const tables = new Set<number>()
  let firstLog: number | undefined
  for (const record of recordsIn(file)) {
    if (!(record instanceof Uint8Array)) return undefined
    const edit = new LevelReader(record)
    // An edit lists the tables that it removes before those that it adds.
    while (!edit.isAtEnd) {
      const tag = edit.varint()
      const fields = EDIT_FIELDS[tag]?.map((kind) => edit[kind]())
      if (fields === undefined) return undefined
      if (tag === EDIT.log) firstLog = Number(fields[0])
      if (tag === EDIT.removeTable) tables.delete(Number(fields[1]))
      if (tag === EDIT.addTable) tables.add(Number(fields[1]))
    }
  }
  return firstLog === undefined ? undefined : { tables, firstLog }
}

const EDIT = { log: 2, removeTable: 6, addTable: 7 }

/** What follows each tag; `db/version_edit.cc` of LevelDB has their meaning. */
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

function* recordsIn(file: Uint8Array): Generator<Uint8Array | Gap> {
  /** Where the last whole record has ended. */
  let readTo = 0
  let begun: { readonly offset: number; readonly parts: Uint8Array[] } | undefined
  for (let offset = 0; offset < file.length; ) {
    const fragment = fragmentAt(file, offset)
    if (fragment === undefined) {
      begun = undefined
      offset++
      continue
    }
    const { kind, bytes, next } = fragment
    if (kind === KIND.whole || kind === KIND.first) begun = { offset, parts: [] }
    begun?.parts.push(bytes)
    offset = next
    if (begun === undefined || kind === KIND.first || kind === KIND.middle) continue
    if (begun.offset > readTo) yield { gapBytes: begun.offset - readTo }
    yield concat(begun.parts)
    readTo = next
    begun = undefined
  }
  if (file.length > readTo) yield { gapBytes: file.length - readTo }
}

function fragmentAt(file: Uint8Array, offset: number) {
  const kind = file[offset + 6] ?? 0
  if (kind < KIND.whole || kind > KIND.last) return undefined
  const blockEnd = offset - (offset % BLOCK_BYTES) + BLOCK_BYTES
  const end = offset + HEADER_BYTES + littleEndian(file.subarray(offset + 4, offset + 6))
  if (end > Math.min(blockEnd, file.length)) return undefined
  if (!isStoredCrc(file, offset, crc32c(file.subarray(offset + 6, end)))) return undefined
  // The rest of a block is padding when no header fits into it.
  const next = blockEnd - end < HEADER_BYTES ? blockEnd : end
  return { kind, bytes: file.subarray(offset + HEADER_BYTES, end), next }
}

/** A batch has the sequence number of its first write, their number, and the writes. */
function writesIn(batch: Uint8Array): LevelWrite[] {
  const reader = new LevelReader(batch)
  const first = reader.fixed(8)
  return Array.from({ length: reader.fixed(4) }, (_, index) => {
    const isPut = reader.fixed(1) === 1
    const key = reader.sized()
    return { key, sequence: first + index, value: isPut ? reader.sized() : undefined }
  })
}
