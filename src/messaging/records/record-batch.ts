/** Encodes and decodes record batches in Kafka's format 2. */
import { crc32c } from '@platformatic/wasm-utils/bundled'
import { assert } from '../../base/assert.ts'
import { concat, utf8 } from '../../base/bytes.ts'
import {
  ATTRIBUTE,
  BATCH_HEADER_BYTES,
  batchHeader,
  FIELD_OFFSET,
  getInt64,
  headerView,
  MAGIC,
  setInt64,
} from './batch-header.ts'
import { COMPRESSIONS, type Compression, compress, decompress } from './compression.ts'
import { WireReader } from './wire-reader.ts'
import { varintBytes, WireWriter } from './wire-writer.ts'

export type NewRecord = {
  readonly key: Uint8Array | null
  /** Record value. In a compacted topic, null deletes the key. */
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
  readonly timestampMs: number
}

export type StoredRecord = NewRecord & { readonly offset: number }

type BatchOptions = {
  readonly compression?: Compression
  /** State of an idempotent producer. `sequence` is the first record's sequence number. */
  readonly producer?: { readonly id: number; readonly epoch: number; readonly sequence: number }
}

/** Encodes one or more records as a batch with base offset 0. Does not check the batch size. */
export function encodeBatch(records: readonly NewRecord[], options: BatchOptions = {}): Uint8Array {
  const { compression = 'none', producer } = options
  const baseTimestampMs = records[0]?.timestampMs
  assert(baseTimestampMs !== undefined, 'cannot encode a batch with no records')
  const body = new WireWriter()
  let maxTimestampMs = baseTimestampMs
  for (const [index, record] of records.entries()) {
    writeRecord(body, record, index, record.timestampMs - baseTimestampMs)
    maxTimestampMs = Math.max(maxTimestampMs, record.timestampMs)
  }
  const header = new Uint8Array(BATCH_HEADER_BYTES)
  const view = headerView(header)
  view.setInt32(FIELD_OFFSET.leaderEpoch, -1)
  view.setInt8(FIELD_OFFSET.magic, MAGIC)
  view.setInt32(FIELD_OFFSET.lastOffsetDelta, records.length - 1)
  setInt64(view, FIELD_OFFSET.baseTimestamp, baseTimestampMs)
  setInt64(view, FIELD_OFFSET.maxTimestamp, maxTimestampMs)
  setInt64(view, FIELD_OFFSET.producerId, producer?.id ?? -1)
  view.setInt16(FIELD_OFFSET.producerEpoch, producer?.epoch ?? -1)
  view.setInt32(FIELD_OFFSET.baseSequence, producer?.sequence ?? -1)
  return assemble(header, body.parts(), records.length, compression)
}

/** Decodes the records of a valid batch. Keys and values may share memory with `batch`. */
export function decodeRecords(batch: Uint8Array): StoredRecord[] {
  return Array.from(readRecords(batch), ({ record }) => record)
}

/**
 * Returns a batch with only the records that `keep` accepts, possibly none. Offsets, timestamps and
 * producer fields are preserved. Returns `batch` itself if all records are kept.
 */
export function filterBatch(
  batch: Uint8Array,
  keep: (record: StoredRecord) => boolean,
): Uint8Array {
  const { recordCount, compression } = batchHeader(batch)
  const kept: Uint8Array[] = []
  for (const { record, bytes } of readRecords(batch)) if (keep(record)) kept.push(bytes)
  if (kept.length === recordCount) return batch
  const header = batch.subarray(0, BATCH_HEADER_BYTES)
  return assemble(header, kept, kept.length, kept.length === 0 ? 'none' : compression)
}

/** Computes the CRC-32C that belongs in the header of `batch`. */
export function checksumOf(batch: Uint8Array): number {
  return crc32c(batch.subarray(FIELD_OFFSET.attributes))
}

function assemble(
  header: Uint8Array,
  records: readonly Uint8Array[],
  recordCount: number,
  compression: Compression,
): Uint8Array {
  const body = compression === 'none' ? records : [compress(compression, concat(records))]
  const batch = concat([header, ...body])
  const view = headerView(batch)
  const flags = view.getInt16(FIELD_OFFSET.attributes) & ~ATTRIBUTE.compression
  view.setInt16(FIELD_OFFSET.attributes, flags | COMPRESSIONS.indexOf(compression))
  view.setInt32(FIELD_OFFSET.length, batch.length - FIELD_OFFSET.leaderEpoch)
  view.setInt32(FIELD_OFFSET.recordCount, recordCount)
  view.setUint32(FIELD_OFFSET.crc, checksumOf(batch))
  return batch
}

function* readRecords(batch: Uint8Array): Generator<{ record: StoredRecord; bytes: Uint8Array }> {
  const { baseOffset, compression, sizeBytes } = batchHeader(batch)
  const baseTimestampMs = getInt64(headerView(batch), FIELD_OFFSET.baseTimestamp)
  const body = decompress(compression, batch.subarray(BATCH_HEADER_BYTES, sizeBytes))
  const reader = new WireReader(body)
  while (reader.remaining > 0) {
    const start = reader.position
    // Skip the record's length and its unused attributes.
    reader.varint()
    reader.int8()
    const timestampMs = baseTimestampMs + reader.varint()
    const offset = baseOffset + reader.varint()
    const key = readNullable(reader)
    const value = readNullable(reader)
    const headers = Array.from({ length: reader.varint() }, () => ({
      key: reader.text(reader.varint()),
      value: readNullable(reader),
    }))
    const record = { offset, timestampMs, key, value, headers }
    yield { record, bytes: body.subarray(start, reader.position) }
  }
}

function readNullable(reader: WireReader): Uint8Array | null {
  const size = reader.varint()
  return size < 0 ? null : reader.bytes(size)
}

function writeRecord(
  writer: WireWriter,
  { key, value, headers }: NewRecord,
  offsetDelta: number,
  timestampDeltaMs: number,
): void {
  const headerFields = headers.flatMap((header) => [utf8(header.key), header.value])
  const attributesBytes = 1
  let size = attributesBytes + varintBytes(timestampDeltaMs) + varintBytes(offsetDelta)
  size += nullableBytes(key) + nullableBytes(value) + varintBytes(headers.length)
  for (const field of headerFields) size += nullableBytes(field)
  writer.varint(size).int8(0).varint(timestampDeltaMs).varint(offsetDelta)
  writeNullable(writer, key)
  writeNullable(writer, value)
  writer.varint(headers.length)
  for (const field of headerFields) writeNullable(writer, field)
}

function nullableBytes(field: Uint8Array | null): number {
  return field === null ? 1 : varintBytes(field.length) + field.length
}

function writeNullable(writer: WireWriter, field: Uint8Array | null): void {
  if (field === null) writer.varint(-1)
  else writer.varint(field.length).bytes(field)
}
