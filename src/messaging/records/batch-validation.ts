import { err, ok, type Result } from '../../base/result.ts'
import {
  ATTRIBUTE,
  BATCH_HEADER_BYTES,
  type BatchHeader,
  batchHeader,
  FIELD_OFFSET,
  getInt64,
  headerView,
  MAGIC,
  setInt64,
} from './batch-header.ts'
import { COMPRESSIONS, decompress, UNPACKED_BYTES_MAX } from './compression.ts'
import { OutputLimitError } from './lz-decoders.ts'
import { checksumOf } from './record-batch.ts'
import { MalformedError, WireReader } from './wire-reader.ts'

export type BatchRefusal = {
  /**
   * Reason for the rejection. Only `corrupt` is worth a retry, since it may mean damage in transit.
   */
  readonly kind: 'corrupt' | 'invalid' | 'too-large' | 'timestamp' | 'transactional'
  readonly message: string
}

export type BatchRules = {
  readonly requireKeys?: boolean
  readonly bytesMax?: number | undefined
  /** Maximum uncompressed size of each record in a compressed batch. */
  readonly unpackedRecordBytesMax?: number
  /** Allowed range of record timestamps. */
  readonly earliestMs?: number
  readonly latestMs?: number
  /**
   * Decompression budget that all batches of a request share. Validating a batch subtracts its
   * uncompressed size.
   */
  readonly budget?: { unpackedBytes: number }
}

const NO_TIMESTAMP = -1

const TIMESTAMP_OUT_OF_RANGE: BatchRefusal = {
  kind: 'timestamp',
  message:
    "a timestamp is outside the range allowed by the topic's message.timestamp.before.max.ms or after.max.ms",
}

/**
 * Checks that `bytes` from a producer contain exactly one batch, and that any consumer can read
 * every record in it. Overwrites in place the fields that a broker controls: the leader epoch, and
 * the maximum timestamp, which some clients leave unset.
 */
export function validateBatch(
  bytes: Uint8Array,
  {
    requireKeys = false,
    bytesMax = Infinity,
    unpackedRecordBytesMax = Infinity,
    earliestMs = -Infinity,
    latestMs = Infinity,
    budget = { unpackedBytes: Infinity },
  }: BatchRules = {},
): Result<BatchHeader, BatchRefusal> {
  const refusal = checkHeader(bytes, bytesMax)
  if (refusal !== undefined) return err(refusal)
  if (budget.unpackedBytes <= 0) {
    return err({ kind: 'too-large', message: 'the uncompressed request is too large' })
  }
  const { compression, recordCount } = batchHeader(bytes)
  const recordBytesMax = compression === 'none' ? Infinity : unpackedRecordBytesMax
  let deltas: TimestampDeltas
  try {
    // Charge the maximum up front, since a failed decompression may have cost that much.
    budget.unpackedBytes -= UNPACKED_BYTES_MAX
    const records = decompress(compression, bytes.subarray(BATCH_HEADER_BYTES))
    budget.unpackedBytes += UNPACKED_BYTES_MAX - records.length
    deltas = checkRecords(new WireReader(records), recordCount, { requireKeys, recordBytesMax })
  } catch (error) {
    if (error instanceof MalformedError) return err({ kind: 'invalid', message: error.message })
    if (!(error instanceof OutputLimitError)) throw error
    const message = `a batch must not exceed ${UNPACKED_BYTES_MAX} bytes uncompressed; lower batch.size`
    return err({ kind: 'too-large', message })
  }
  const view = headerView(bytes)
  const baseMs = getInt64(view, FIELD_OFFSET.baseTimestamp)
  const maxTimestampMs = baseMs + deltas.latestMs
  if (!Number.isSafeInteger(maxTimestampMs)) return err(invalid('a timestamp is out of range'))
  const isOutOfRange = baseMs + deltas.earliestMs < earliestMs || maxTimestampMs > latestMs
  if (isOutOfRange && maxTimestampMs !== NO_TIMESTAMP) return err(TIMESTAMP_OUT_OF_RANGE)
  view.setInt32(FIELD_OFFSET.leaderEpoch, -1)
  if (getInt64(view, FIELD_OFFSET.maxTimestamp) !== maxTimestampMs) {
    setInt64(view, FIELD_OFFSET.maxTimestamp, maxTimestampMs)
    view.setUint32(FIELD_OFFSET.crc, checksumOf(bytes))
  }
  return ok(batchHeader(bytes))
}

function checkHeader(bytes: Uint8Array, bytesMax: number): BatchRefusal | undefined {
  if (bytes.length > bytesMax) {
    const message = `the batch has ${bytes.length} bytes, but max.message.bytes is ${bytesMax}`
    return { kind: 'too-large', message }
  }
  if (bytes[FIELD_OFFSET.magic] !== MAGIC) return invalid('only record batch format 2 is supported')
  if (bytes.length < BATCH_HEADER_BYTES)
    return { kind: 'corrupt', message: 'the batch is truncated' }
  const header = batchHeader(bytes)
  const view = headerView(bytes)
  if (header.sizeBytes !== bytes.length)
    return invalid('a request can contain only one batch per partition')
  if (view.getUint32(FIELD_OFFSET.crc) !== checksumOf(bytes)) {
    return { kind: 'corrupt', message: 'the CRC of the batch is wrong' }
  }
  const attributes = view.getInt16(FIELD_OFFSET.attributes)
  if (attributes & ATTRIBUTE.transactional) {
    return { kind: 'transactional', message: 'the batch is part of a transaction' }
  }
  if (attributes & ~ATTRIBUTE.compression)
    return invalid('the batch has attributes that only a broker may set')
  // No other bits are set at this point, so `attributes` is the compression id.
  if (attributes >= COMPRESSIONS.length) return invalid(`the compression ${attributes} is unknown`)
  if (header.recordCount < 1) return invalid('the batch has no records')
  if (view.getInt32(FIELD_OFFSET.lastOffsetDelta) !== header.recordCount - 1) {
    return invalid("the batch's offset count does not match its record count")
  }
  if (!Number.isSafeInteger(header.producerId))
    return invalid('the producer id was not issued by this cluster')
  if (header.producerId >= 0 && (header.baseSequence < 0 || header.producerEpoch < 0)) {
    return invalid('the batch of an idempotent producer has no sequence or no epoch')
  }
  return undefined
}

/** Smallest and largest timestamp delta in a batch. */
type TimestampDeltas = { earliestMs: number; latestMs: number }

/** Validates the records without decoding them into objects. Throws a `MalformedError`. */
function checkRecords(
  reader: WireReader,
  recordCount: number,
  { requireKeys, recordBytesMax }: { requireKeys: boolean; recordBytesMax: number },
): TimestampDeltas {
  const deltas = { earliestMs: Infinity, latestMs: -Infinity }
  for (let index = 0; index < recordCount; index++) {
    const sizeBytes = reader.varint()
    if (sizeBytes > recordBytesMax) {
      throw new MalformedError(`record ${index} is larger than max.decompressed.message.bytes`)
    }
    const end = sizeBytes + reader.position
    // Skip the record's unused attributes.
    reader.int8()
    const deltaMs = reader.varint()
    deltas.earliestMs = Math.min(deltas.earliestMs, deltaMs)
    deltas.latestMs = Math.max(deltas.latestMs, deltaMs)
    const offsetDelta = reader.varint()
    if (offsetDelta !== index) throw new MalformedError(`record ${index} has a wrong offset`)
    const hasKey = skipNullable(reader)
    if (requireKeys && !hasKey)
      throw new MalformedError('records in a compacted topic must have a key')
    // Skip the value, and then the key and value of each header.
    skipNullable(reader)
    const headerCount = reader.varint()
    for (let header = 0; header < headerCount; header++) {
      const keyBytes = reader.varint()
      reader.skip(keyBytes)
      skipNullable(reader)
    }
    if (headerCount < 0 || reader.position !== end) {
      throw new MalformedError(`record ${index} does not match its declared size`)
    }
  }
  if (reader.remaining > 0) throw new MalformedError('unexpected bytes after the last record')
  return deltas
}

/** Skips a nullable field, and reports whether it was non-null. */
function skipNullable(reader: WireReader): boolean {
  const size = reader.varint()
  if (size === -1) return false
  reader.skip(size)
  return true
}

function invalid(message: string): BatchRefusal {
  return { kind: 'invalid', message }
}
