/** Encodes the messages between replicas. */
import { Packr } from 'msgpackr'
import type { PartitionId } from '../../../base/ids.ts'
import { VALUE_BYTES_MAX, type Version } from '../../../base/port.ts'
import type { EngineEntry } from '../../../storage/index.ts'
import { type Field, list, MalformedError, maybe, plain, record, whole } from '../../wire/index.ts'
import { decodeEntry } from '../entry.ts'
import { ENTRY, isKeyOf } from '../key.ts'
import { PARTITIONS_MAX } from '../partitioning.ts'
import {
  areDifferencesOf,
  areHashesOf,
  ENGINE_KEY_BYTES_MAX,
  RANGE_DIFFERENCES,
  RANGE_HASHES,
} from '../range-codec.ts'
import { decodeRecord, type RecordPage, type ReplicaMessage, type Run } from '../replica/index.ts'
import {
  decodeWriteMessage,
  encodeWriteMessage,
  isWriteMessage,
  isWritePayload,
  type WriteMessage,
} from './write-codec.ts'

/** A message to the replica of a partition. */
export type Parcel = { readonly partition: PartitionId; readonly message: ReplicaMessage }

/**
 * Encodes a message. Write messages use the format of `write-codec.ts`, and all others are a
 * msgpack list of partition, kind and fields. The caller owns the returned bytes.
 */
export function encodeParcel({ partition, message }: Parcel): Uint8Array {
  if (isWriteMessage(message)) return encodeWriteMessage(partition, message)
  const field = FIELDS[message.kind] as Field<ReplicaMessage>
  return packr.pack([partition, message.kind, field.pack(message)])
}

/**
 * Decodes a message, or returns undefined if it is malformed. Checks every type, range and length,
 * and that all keys belong to the partition, so the result is safe to pass to the replica. Byte
 * arrays in the result are views of `bytes`.
 */
export function decodeParcel(bytes: Uint8Array): Parcel | undefined {
  try {
    const parcel = isWritePayload(bytes)
      ? decodeWriteParcel(bytes)
      : decodeListParcel(packr.unpack(bytes))
    return hasOnlyPartitionKeys(parcel) ? parcel : undefined
  } catch {
    // Any decoding error means that the message is malformed.
    return undefined
  }
}

function decodeWriteParcel(bytes: Uint8Array): Parcel {
  const { partition, message } = decodeWriteMessage(bytes)
  const write = message.kind === 'append' ? message.write : undefined
  const entries = write?.entries ?? []
  if (!entries.every(isEntry)) throw new MalformedError('invalid entry')
  return { partition: partitionNumber.unpack(partition), message }
}

function decodeListParcel(packed: unknown): Parcel {
  if (!Array.isArray(packed) || packed.length !== 3)
    throw new MalformedError('expected a list of 3')
  const [partition, kind, parts]: unknown[] = packed
  if (!isKind(kind)) throw new MalformedError('unknown message type')
  const message = { kind, ...FIELDS[kind].unpack(parts) } as ReplicaMessage
  return { partition: partitionNumber.unpack(partition), message }
}

/** The msgpack codec. Messages use only lists, numbers, strings, null and byte arrays. */
const packr = new Packr({ useRecords: false })

const partitionNumber = integerBelow<PartitionId>(PARTITIONS_MAX)
const epoch = integerBelow(2 ** 32)
const seq = integerBelow(2 ** 48)
const turn = whole(0)
const version = record<Version>({ epoch, seq })

const history = list(
  record<Run>({ epoch, first: seq, last: seq }, ({ first, last }) => first <= last),
)

/** Minimum length of an entry key: kind, partition and the two length fields of `entryPrefix`. */
const KEY_BYTES_MIN = 11

const entryKey = plain<Uint8Array>('key of an entry', isEntryKey)
const entryValue = plain<Uint8Array>('entry', isEntryValue)

const entry = record<EngineEntry>({ key: entryKey, value: entryValue })
/** Size limit of an encoded entry: the largest value, with room for the entry's header. */
const ENTRY_BYTES_MAX = VALUE_BYTES_MAX + 64

const recordBytes = plain<Uint8Array>('record', (packed) => {
  return packed instanceof Uint8Array && isDecodable(decodeRecord, packed)
})

/** Number of fields in a `records` message, including the optional `purged`. */
const RECORD_PAGE_FIELD_COUNT = 6

type ListKind = Exclude<ReplicaMessage['kind'], WriteMessage['kind']>

type FieldsOf<K extends ListKind> = Omit<Extract<ReplicaMessage, { kind: K }>, 'kind'>

/** Field codecs by message kind. The type makes a missing kind or field a compile error. */
const FIELDS: { readonly [K in ListKind]: Field<FieldsOf<K>> } = {
  seal: record<FieldsOf<'seal'>>({ epoch }),
  sealed: record<FieldsOf<'sealed'>>({
    epoch,
    history: maybe(history, undefined),
    completeUpTo: maybe(version, undefined),
  }),
  confirm: record<FieldsOf<'confirm'>>({ epoch, turn }),
  confirmed: record<FieldsOf<'confirmed'>>({ epoch, turn }),
  pull: record<FieldsOf<'pull'>>({
    epoch,
    turn,
    since: maybe(version, undefined),
    keys: list(entryKey),
    oldest: seq,
    after: maybe(entryKey, undefined),
  }),
  compare: record<FieldsOf<'compare'>>({ epoch, turn, hashes: RANGE_HASHES }),
  differences: record<FieldsOf<'differences'>>({
    epoch,
    turn,
    at: version,
    differences: RANGE_DIFFERENCES,
  }),
  records: withOptionalLast(
    RECORD_PAGE_FIELD_COUNT,
    record<FieldsOf<'records'>>({
      epoch,
      turn,
      older: list(recordBytes),
      newer: list(recordBytes),
      entries: list(
        record<RecordPage['entries'][number]>({
          key: entryKey,
          value: maybe(entryValue, undefined),
        }),
      ),
      purged: maybe(version, undefined),
    }),
  ),
  entries: record<FieldsOf<'entries'>>({
    epoch,
    turn,
    at: version,
    entries: list(entry),
    next: maybe(entryKey, undefined),
  }),
  fenced: record<FieldsOf<'fenced'>>({ epoch, by: epoch }),
}

/** Omits the last of `count` fields when it is absent, so that older nodes can decode the rest. */
function withOptionalLast<T>(count: number, field: Field<T>): Field<T> {
  return {
    pack(value) {
      const parts = field.pack(value) as unknown[]
      return parts.at(-1) === null ? parts.slice(0, -1) : parts
    },
    unpack(packed) {
      const isLastOmitted = Array.isArray(packed) && packed.length === count - 1
      return field.unpack(isLastOmitted ? [...packed, null] : packed)
    },
  }
}

function isKind(kind: unknown): kind is ListKind {
  return typeof kind === 'string' && Object.hasOwn(FIELDS, kind)
}

/**
 * Reports whether all keys in the message belong to its partition. Without this check, a message
 * for one partition could write into another partition.
 */
function hasOnlyPartitionKeys({ partition, message }: Parcel): boolean {
  const isInPartition = (key: Uint8Array) => isKeyOf(partition, key)
  const areInPartition = (entries: readonly { readonly key: Uint8Array }[] = []) =>
    entries.every(({ key }) => isInPartition(key))
  switch (message.kind) {
    case 'append':
      return areInPartition(message.write?.entries)
    case 'pull':
      return (
        message.keys.every(isInPartition) &&
        (message.after === undefined || isInPartition(message.after))
      )
    case 'records':
    case 'entries':
      return areInPartition(message.entries)
    case 'compare':
      return areHashesOf(partition, message.hashes)
    case 'differences':
      return areDifferencesOf(partition, message.differences)
    default:
      return true
  }
}

function integerBelow<T extends number = number>(max: number): Field<T> {
  return plain(`whole number below ${max}`, (packed) => {
    return Number.isInteger(packed) && Number(packed) >= 0 && Number(packed) < max
  })
}

function isEntry({ key, value }: EngineEntry): boolean {
  return isEntryKey(key) && isEntryValue(value)
}

function isEntryKey(packed: unknown): boolean {
  if (!isBytes(packed, ENGINE_KEY_BYTES_MAX)) return false
  return packed[0] === ENTRY && packed.length >= KEY_BYTES_MIN
}

function isEntryValue(packed: unknown): boolean {
  return isBytes(packed, ENTRY_BYTES_MAX) && isDecodable(decodeEntry, packed)
}

function isBytes(packed: unknown, bytesMax: number): packed is Uint8Array {
  return packed instanceof Uint8Array && packed.length <= bytesMax
}

function isDecodable(decode: (bytes: Uint8Array) => unknown, bytes: Uint8Array): boolean {
  try {
    decode(bytes)
    return true
  } catch {
    return false
  }
}
