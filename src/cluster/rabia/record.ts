import { assert } from '../../base/assert.ts'
import { BinaryReader, encodeBinary } from '../../base/binary.ts'
import { concat, text } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type { Ballot } from './ballot.ts'
import type { Batch, BatchId } from './batch.ts'
import { decodeBatch, encodeBatch } from './batch-codec.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * The records of the protocol in a node's log. A `ballot` is durable before it is sent; its `batch`
 * is the body of a proposal. A `decision` may be lost with everything after it (the ballots decide
 * again); without a batch the slot was forfeited, and its `body` is left out when the own proposal
 * of the slot has it.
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

/** The first byte of every encoded record; a reader refuses others than these. */
const FORMAT = 3

/**
 * The same before commands could be lists. The number differs so that older programs refuse records
 * with lists.
 */
const OBJECT_FORMAT = 2

/** One record in JSON, bodies included, as earlier programs wrote it. */
const JSON_FORMAT = 1

/**
 * One record as bytes: the format, its fields as sized JSON, and its body by `encodeBatch`, if it
 * has one.
 */
export function encodeRecord(record: LogRecord): Uint8Array {
  const { head, body } = divided(record)
  const start = encodeBinary((writer) => writer.uint8(FORMAT).sizedText(JSON.stringify(head)))
  return body === undefined ? start : concat([start, encodeBatch(body)])
}

/**
 * The inverse. The bytes have passed the log's checksum, so unknown ones were written by a newer
 * program.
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
  // The log reader reuses its memory, so the bytes of a batch are copied.
  const body = decodeBatch(new Uint8Array(reader.rest()))
  assert(body !== undefined, 'a consensus log record cannot be decoded')
  return head.kind === 'ballot' ? { ...head, batch: body } : { ...head, body }
}

function divided(record: LogRecord): {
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
