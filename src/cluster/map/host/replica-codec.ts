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
 * Encodes as `write-codec.ts` does, or as the msgpack list of partition, kind and parts. The caller
 * owns the bytes.
 */
export function encodeParcel({ partition, message }: Parcel): Uint8Array {
  if (isWriteMessage(message)) return encodeWriteMessage(partition, message)
  const field = FIELDS[message.kind] as Field<ReplicaMessage>
  return packr.pack([partition, message.kind, field.pack(message)])
}

/**
 * The inverse; undefined for anything else. Checks every type, range and length, and that keys
 * belong to the partition, so the result is safe for the core. Bytes are views of `bytes`.
 */
export function decodeParcel(bytes: Uint8Array): Parcel | undefined {
  try {
    const parcel = isWritePayload(bytes) ? ofWrite(bytes) : ofList(packr.unpack(bytes))
    return isOfPartition(parcel) ? parcel : undefined
  } catch {
    // Any other bytes are useless.
    return undefined
  }
}

function ofWrite(bytes: Uint8Array): Parcel {
  const { partition, message } = decodeWriteMessage(bytes)
  const { entries = [] } = (message.kind === 'append' && message.write) || {}
  if (!entries.every(isEntry)) throw new MalformedError('invalid entry')
  return { partition: partitionNumber.unpack(partition), message }
}

function ofList(packed: unknown): Parcel {
  if (!Array.isArray(packed) || packed.length !== 3)
    throw new MalformedError('expected a list of 3')
  const [number, kind, parts]: unknown[] = packed
  if (!isKind(kind)) throw new MalformedError('unknown message type')
  const message = { kind, ...FIELDS[kind].unpack(parts) } as ReplicaMessage
  return { partition: partitionNumber.unpack(number), message }
}

/** Uses only lists, numbers, texts, null and bytes of msgpack. */
const packr = new Packr({ useRecords: false })

const partitionNumber = below<PartitionId>(PARTITIONS_MAX)
const epoch = below(2 ** 32)
const seq = below(2 ** 48)
const turn = whole(0)
const version = record<Version>({ epoch, seq })

const history = list(
  record<Run>({ epoch, first: seq, last: seq }, ({ first, last }) => first <= last),
)

/** Kind, partition and what `entryPrefix` adds, at the least. */
const KEY_BYTES_MIN = 11

const entryKey = plain<Uint8Array>('key of an entry', isEntryKey)
const entryValue = plain<Uint8Array>('entry', isEntryValue)

const entry = record<EngineEntry>({ key: entryKey, value: entryValue })
const ENTRY_BYTES_MAX = VALUE_BYTES_MAX + 64

const recordBytes = plain<Uint8Array>('record', (packed) => {
  return packed instanceof Uint8Array && isDecoded(decodeRecord, packed)
})

type ListKind = Exclude<ReplicaMessage['kind'], WriteMessage['kind']>

type Parts<K extends ListKind> = Omit<Extract<ReplicaMessage, { kind: K }>, 'kind'>

/** The compiler finds kinds of messages and parts that are missing here. */
const FIELDS: { readonly [K in ListKind]: Field<Parts<K>> } = {
  seal: record<Parts<'seal'>>({ epoch }),
  sealed: record<Parts<'sealed'>>({
    epoch,
    history: maybe(history, undefined),
    had: maybe(version, undefined),
  }),
  confirm: record<Parts<'confirm'>>({ epoch, turn }),
  confirmed: record<Parts<'confirmed'>>({ epoch, turn }),
  pull: record<Parts<'pull'>>({
    epoch,
    turn,
    since: maybe(version, undefined),
    keys: list(entryKey),
    oldest: seq,
    after: maybe(entryKey, undefined),
  }),
  compare: record<Parts<'compare'>>({ epoch, turn, hashes: RANGE_HASHES }),
  differences: record<Parts<'differences'>>({
    epoch,
    turn,
    at: version,
    differences: RANGE_DIFFERENCES,
  }),
  records: withOptionalLast(
    6,
    record<Parts<'records'>>({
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
  entries: record<Parts<'entries'>>({
    epoch,
    turn,
    at: version,
    entries: list(entry),
    next: maybe(entryKey, undefined),
  }),
  fenced: record<Parts<'fenced'>>({ epoch, by: epoch }),
}

/**
 * Leaves out the last of `count` parts when it is absent, so that older nodes can read the rest.
 */
function withOptionalLast<T>(count: number, field: Field<T>): Field<T> {
  return {
    pack(value) {
      const parts = field.pack(value) as unknown[]
      return parts.at(-1) === null ? parts.slice(0, -1) : parts
    },
    unpack: (packed) =>
      field.unpack(
        Array.isArray(packed) && packed.length === count - 1 ? [...packed, null] : packed,
      ),
  }
}

function isKind(kind: unknown): kind is ListKind {
  return typeof kind === 'string' && Object.hasOwn(FIELDS, kind)
}

/** Otherwise a message for one partition could write into another. */
function isOfPartition({ partition, message }: Parcel): boolean {
  const isOwn = (key: Uint8Array) => isKeyOf(partition, key)
  const areOwn = (entries: readonly { readonly key: Uint8Array }[] = []) =>
    entries.every(({ key }) => isOwn(key))
  switch (message.kind) {
    case 'append':
      return areOwn(message.write?.entries)
    case 'pull':
      return message.keys.every(isOwn) && (message.after === undefined || isOwn(message.after))
    case 'records':
      return areOwn(message.entries)
    case 'entries':
      return areOwn(message.entries)
    case 'compare':
      return areHashesOf(partition, message.hashes)
    case 'differences':
      return areDifferencesOf(partition, message.differences)
    default:
      return true
  }
}

function below<T extends number = number>(max: number): Field<T> {
  return plain(`whole number below ${max}`, (packed) => {
    return Number.isInteger(packed) && Number(packed) >= 0 && Number(packed) < max
  })
}

function isEntry({ key, value }: EngineEntry): boolean {
  return isEntryKey(key) && isEntryValue(value)
}

function isEntryKey(packed: unknown): boolean {
  const key = packed as Uint8Array
  return isBytes(packed, ENGINE_KEY_BYTES_MAX) && key[0] === ENTRY && key.length >= KEY_BYTES_MIN
}

function isEntryValue(packed: unknown): boolean {
  return isBytes(packed, ENTRY_BYTES_MAX) && isDecoded(decodeEntry, packed)
}

function isBytes(packed: unknown, bytesMax: number): boolean {
  return packed instanceof Uint8Array && packed.length <= bytesMax
}

function isDecoded(decode: (bytes: Uint8Array) => unknown, bytes: unknown): boolean {
  try {
    decode(bytes as Uint8Array)
    return true
  } catch {
    return false
  }
}
