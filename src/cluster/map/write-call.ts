/**
 * Codec for a write call to a primary and its successful response. Most calls are writes, so they
 * are encoded by hand instead of with msgpack. Numbers in parentheses are sizes in bytes:
 *
 *     write    01 partition (2) since sized(request id) sized(space) sized(partition key)
 *              count (2) { operation }
 *     written  01 version previous
 *
 * An operation consists of its kind (1), its condition kind (1), the sized sort key, the
 * condition's version if there is one, and the sized value for a put. A version has 10 bytes: epoch
 * and seq.
 */
import { BinaryReader, type BinaryWriter, encodeTransient } from '../../base/binary.ts'
import type { PartitionId, RequestId } from '../../base/ids.ts'
import type { Condition, MapOperation, Written } from '../../base/port.ts'
import { readVersion, writeVersion } from '../../base/write-version.ts'
import { MalformedError } from '../wire/index.ts'
import type { MapWrite } from './replica/index.ts'

export type WriteCall = Required<MapWrite> & {
  readonly kind: 'write'
  readonly partition: PartitionId
}

/**
 * Reports whether the bytes are a write or its response. Msgpack lists begin with a higher byte.
 */
export function isWriteBytes(bytes: Uint8Array): boolean {
  return bytes[0] === WRITE_TAG
}

/** Encodes a write call, for short-lived use. */
export function encodeWriteCall(call: WriteCall): Uint8Array {
  return encodeTransient((writer) => {
    writer.uint8(WRITE_TAG).uint16(call.partition)
    writeVersion(writer, call.since)
    writer.sizedText(call.requestId).sizedText(call.space).sizedText(call.partitionKey)
    writer.uint16(call.operations.length)
    for (const operation of call.operations) writeOperation(writer, operation)
  })
}

/**
 * Decodes a write call, and throws if it is malformed. Values are views of `bytes`. The caller must
 * check the limits.
 */
export function decodeWriteCall(bytes: Uint8Array): WriteCall {
  const reader = new BinaryReader(bytes.subarray(1))
  const partition = reader.uint16() as PartitionId
  const since = readVersion(reader)
  const requestId = reader.sizedText() as RequestId
  const space = reader.sizedText()
  const partitionKey = reader.sizedText()
  const operations: MapOperation[] = []
  for (let count = reader.uint16(); count > 0; count--) operations.push(readOperation(reader))
  assertEnd(reader)
  return { kind: 'write', partition, space, partitionKey, operations, requestId, since }
}

/** Encodes the response to a write, for short-lived use. */
export function encodeWritten({ version, previous }: Written): Uint8Array {
  return encodeTransient((writer) => {
    writeVersion(writer.uint8(WRITE_TAG), version)
    writeVersion(writer, previous)
  })
}

/** Decodes the response to a write, and throws if it is malformed. */
export function decodeWritten(bytes: Uint8Array): Written {
  const reader = new BinaryReader(bytes.subarray(1))
  const written = { version: readVersion(reader), previous: readVersion(reader) }
  assertEnd(reader)
  return written
}

const WRITE_TAG = 1

const OPERATIONS = ['put', 'delete', 'check'] as const
const CONDITIONS = { none: 0, absent: 1, version: 2 } as const

function writeOperation(writer: BinaryWriter, operation: MapOperation): void {
  const { kind, condition, sortKey } = operation
  writer.uint8(OPERATIONS.indexOf(kind)).uint8(conditionKindOf(condition)).sizedText(sortKey)
  if (typeof condition === 'object') writeVersion(writer, condition)
  if (kind === 'put') writer.sizedBytes(operation.value)
}

function conditionKindOf(condition: Condition | undefined): number {
  if (condition === undefined) return CONDITIONS.none
  return condition === 'absent' ? CONDITIONS.absent : CONDITIONS.version
}

function readOperation(reader: BinaryReader): MapOperation {
  const kind = OPERATIONS[reader.uint8()]
  const conditionKind = reader.uint8()
  const sortKey = reader.sizedText()
  const condition = readCondition(reader, conditionKind)
  const conditions = condition === undefined ? {} : { condition }
  switch (kind) {
    case 'put':
      return { kind, sortKey, value: reader.sizedBytes(), ...conditions }
    case 'delete':
      return { kind, sortKey, ...conditions }
    case 'check':
      if (condition !== undefined) return { kind, sortKey, condition }
  }
  throw new MalformedError('unknown operation type')
}

function readCondition(reader: BinaryReader, kind: number): Condition | undefined {
  switch (kind) {
    case CONDITIONS.none:
      return undefined
    case CONDITIONS.absent:
      return 'absent'
    case CONDITIONS.version:
      return readVersion(reader)
    default:
      throw new MalformedError('unknown condition type')
  }
}

function assertEnd(reader: BinaryReader): void {
  if (!reader.isAtEnd) throw new MalformedError('extra bytes after the message')
}
