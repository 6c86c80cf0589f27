/**
 * Codec for the two messages that every write needs. A node handles thousands of them per second,
 * so they are encoded by hand instead of with msgpack:
 *
 *     append     01 partition epoch committed count { run } flag [ write ]
 *     write      previous sized(record) count { entry }
 *     appended   02 partition epoch version
 *
 * Sizes in bytes: partition 2, epoch 4, version 10 (epoch and seq), run 16 (epoch, first seq and
 * last seq), count 2, size prefix 4. An entry is sized(key) sized(value).
 */
import { BinaryReader, type BinaryWriter, encodeTransient } from '../../../base/binary.ts'
import type { PartitionId } from '../../../base/ids.ts'
import { readVersion, writeVersion } from '../../../base/write-version.ts'
import { MalformedError } from '../../wire/index.ts'
import {
  type Append,
  type Appended,
  type AppendedWrite,
  decodeRecord,
  type ReplicaMessage,
  type Run,
} from '../replica/index.ts'

/** A message that `encodeWriteMessage` can encode. */
export type WriteMessage = Extract<ReplicaMessage, { kind: 'append' | 'appended' }>

export function isWriteMessage(message: ReplicaMessage): message is WriteMessage {
  const { kind } = message
  return kind === 'append' || kind === 'appended'
}

/** Reports whether the bytes are a write message. Msgpack lists begin with a higher first byte. */
export function isWritePayload(bytes: Uint8Array): boolean {
  const [kind = 0] = bytes
  return kind === APPEND || kind === APPENDED
}

/** Encodes a write message, for short-lived use. */
export function encodeWriteMessage(partition: PartitionId, message: WriteMessage): Uint8Array {
  return encodeTransient((writer) => {
    writer.uint8(KINDS[message.kind]).uint16(partition).uint32(message.epoch)
    if (message.kind === 'append') writeAppend(writer, message)
    else writeVersion(writer, message.version)
  })
}

/**
 * Decodes a write message, and throws if it is malformed. Checks the lengths, the version order and
 * the record; the caller must check the partition, keys and values. Byte arrays in the result are
 * views of `bytes`.
 */
export function decodeWriteMessage(bytes: Uint8Array): {
  readonly partition: number
  readonly message: WriteMessage
} {
  const reader = new BinaryReader(bytes)
  const kind = reader.uint8()
  const partition = reader.uint16()
  const epoch = reader.uint32()
  const message = kind === APPEND ? readAppend(reader, epoch) : readAppended(reader, kind, epoch)
  if (!reader.isAtEnd) throw new MalformedError('extra bytes after the message')
  return { partition, message }
}

const APPEND = 1
const APPENDED = 2
const KINDS = { append: APPEND, appended: APPENDED } as const

function writeAppend(writer: BinaryWriter, { committed, history, write }: Append): void {
  writeVersion(writer, committed)
  writer.uint16(history.length)
  for (const { epoch, first, last } of history) writer.uint32(epoch).uint48(first).uint48(last)
  writer.uint8(write === undefined ? 0 : 1)
  if (write === undefined) return
  writeVersion(writer, write.previous)
  writer.sizedBytes(write.record).uint16(write.entries.length)
  for (const { key, value } of write.entries) writer.sizedBytes(key).sizedBytes(value)
}

function readAppended(reader: BinaryReader, kind: number, epoch: number): Appended {
  if (kind !== APPENDED) throw new MalformedError('unknown message type')
  return { kind: 'appended', epoch, version: readVersion(reader) }
}

function readAppend(reader: BinaryReader, epoch: number): Append {
  const committed = readVersion(reader)
  const history: Run[] = []
  for (let count = reader.uint16(); count > 0; count--) history.push(readRun(reader))
  const flag = reader.uint8()
  if (flag > 1) throw new MalformedError('invalid flag value')
  const write = flag === 1 ? readWrite(reader) : undefined
  return { kind: 'append', epoch, history, committed, write }
}

function readRun(reader: BinaryReader): Run {
  const run = { epoch: reader.uint32(), first: reader.uint48(), last: reader.uint48() }
  if (run.first > run.last) throw new MalformedError('the write range ends before it begins')
  return run
}

function readWrite(reader: BinaryReader): AppendedWrite {
  const previous = readVersion(reader)
  const record = reader.sizedBytes()
  const written = decodeRecord(record)
  const { epoch, seq } = written.version
  const isNext = seq === previous.seq + 1 && epoch >= previous.epoch
  if (!isNext) throw new MalformedError('the write is out of sequence')
  const entries: { key: Uint8Array; value: Uint8Array }[] = []
  for (let count = reader.uint16(); count > 0; count--) {
    entries.push({ key: reader.sizedBytes(), value: reader.sizedBytes() })
  }
  return { previous, record, written, entries }
}
