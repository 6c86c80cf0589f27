import { assert } from '../../base/assert.ts'
import { BinaryReader, encodeBinary } from '../../base/binary.ts'
import { concat, text } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type { Ballot } from './ballot.ts'
import type { Batch, BatchId } from './batch.ts'
import { decodeBatch, encodeBatch } from './batch-codec.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * A record in a node's consensus log.
 *
 * - A `ballot` is durable before it is sent. Its `batch` is the body of a proposal.
 * - A `decision` may be lost together with all later records, because the ballots lead to the same
 *   decision again. It has no `batch` if the slot was forfeited. Its `body` is omitted if this
 *   node's proposal for the slot contains it.
 */
export type LogRecord =
  | {
      readonly kind: 'ballot'
      readonly epoch: number
      readonly slot: SlotNumber
      readonly ballot: Ballot
      readonly batch: Batch | undefined
    }
  | {
      readonly kind: 'decision'
      readonly slot: SlotNumber
      readonly batch: BatchId | undefined
      readonly body: Batch | undefined
    }

/** The current record format, stored in the first byte. Readers reject unknown formats. */
const FORMAT = 3

/**
 * An earlier format with the same layout, from before commands could be lists. The number was
 * raised so that older versions reject records that contain lists.
 */
const OBJECT_FORMAT = 2

/** The oldest format, in which the whole record, including its body, is JSON. */
const JSON_FORMAT = 1

/**
 * Encodes a record as the format byte, its fields as length-prefixed JSON, and its body, if any,
 * from `encodeBatch`.
 */
export function encodeRecord(record: LogRecord): Uint8Array {
  const { head, body } = splitRecord(record)
  const start = encodeBinary((writer) => writer.uint8(FORMAT).sizedText(JSON.stringify(head)))
  return body === undefined ? start : concat([start, encodeBatch(body)])
}

/**
 * Decodes a record. The bytes have passed the log's checksum, so an unknown format means that a
 * newer version wrote them.
 */
export function decodeRecord(bytes: Uint8Array): LogRecord {
  switch (bytes[0]) {
    case FORMAT:
    case OBJECT_FORMAT:
      return decodeParts(bytes)
    case JSON_FORMAT:
      return JSON.parse(text(bytes.subarray(1))) as LogRecord
    default:
      throw new AetherError(
        'data-format-newer',
        `a consensus log record has format ${bytes[0]}, but this version supports only formats up to ${FORMAT}`,
        'start the node with the version of Aether that wrote its data',
      )
  }
}

function decodeParts(bytes: Uint8Array): LogRecord {
  const reader = new BinaryReader(bytes.subarray(1))
  const head = JSON.parse(reader.sizedText()) as LogRecord
  if (reader.isAtEnd) return head
  // Copy the batch's bytes, because the log reader reuses its buffer.
  const body = decodeBatch(new Uint8Array(reader.rest()))
  assert(body !== undefined, 'a consensus log record cannot be decoded')
  return head.kind === 'ballot' ? { ...head, batch: body } : { ...head, body }
}

function splitRecord(record: LogRecord): {
  readonly head: object
  readonly body: Batch | undefined
} {
  if (record.kind === 'ballot') {
    const { batch: body, ...head } = record
    return { head, body }
  }
  const { body, ...head } = record
  return { head, body }
}
