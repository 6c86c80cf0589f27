/**
 * Encodes the calls to primaries on other nodes and their answers, and checks them strictly. Writes
 * are in `write-call.ts`, everything else is msgpack lists.
 */
import { Packr } from 'msgpackr'
import type { PartitionId } from '../../base/ids.ts'
import {
  type Conflict,
  KEY_BYTES_MAX,
  type NoSpace,
  type OutcomeUnknown,
  type Page,
  SCAN_LIMIT_MAX,
  type Unavailable,
  VALUE_BYTES_MAX,
  type Version,
  type Versioned,
  type Written,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  blob,
  type Field,
  list,
  MalformedError,
  maybe,
  record,
  tryDecode,
  whole,
  word,
} from '../wire/index.ts'
import {
  CURSOR,
  EXPORT_PAGE,
  EXPORT_QUERY,
  type ExportCall,
  type ExportPage,
  PARTITION,
} from './export-call.ts'
import { isKey, isSpaceName, writeFault } from './limit.ts'
import { consistencyOf, partitionOf } from './partitioning.ts'
import type { Forgotten, NotServing } from './replica/index.ts'
import {
  decodeWriteCall,
  decodeWritten,
  encodeWriteCall,
  encodeWritten,
  isWriteBytes,
  type WriteCall,
} from './write-call.ts'

/** A call to the primary of one partition. */
export type MapCall =
  | (Target & { readonly kind: 'get'; readonly sortKey: string })
  | (Target & { readonly kind: 'scan' } & ScanRange)
  | (Target & { readonly kind: 'version' })
  | WriteCall
  | ExportCall

export type Target = {
  readonly partition: PartitionId
  readonly space: string
  readonly partitionKey: string
}

export type ScanRange = {
  readonly prefix: string
  readonly after: string | undefined
  readonly limit: number
}

/** The answer to each kind of call. */
export type MapAnswers = {
  readonly get: Versioned | undefined
  readonly scan: Page
  readonly version: Version
  readonly write: Written
  readonly cursor: string
  readonly 'partition-version': Version
  readonly export: ExportPage | undefined
}

/** Why a primary refuses a call. */
export type MapRefusal = Conflict | NoSpace | Unavailable | OutcomeUnknown | NotServing | Forgotten

/** The bytes are the caller's. */
export function encodeCall(call: MapCall): Uint8Array {
  if (call.kind === 'write') return encodeWriteCall(call)
  const field = CALLS[call.kind] as Field<MapCall>
  return packr.pack([call.kind, field.pack(call)])
}

/**
 * The inverse; undefined for bytes that are no call, and for calls beyond the limits of the port.
 * Values written are views.
 */
export function decodeCall(bytes: Uint8Array): MapCall | undefined {
  return tryDecode(() => {
    if (isWriteBytes(bytes)) return checkedWrite(decodeWriteCall(bytes))
    const packed: unknown = packr.unpack(bytes)
    const [kind, parts] = Array.isArray(packed) && packed.length === 2 ? packed : []
    if (!isKind(kind)) throw new MalformedError('unknown call type')
    return { kind, ...CALLS[kind].unpack(parts) } as MapCall
  })
}

/** The bytes are the caller's. */
export function encodeAnswer<K extends MapCall['kind']>(
  kind: K,
  answer: Result<MapAnswers[K], MapRefusal>,
): Uint8Array {
  if (answer.ok) return ANSWERS[kind].encode(answer.value)
  const field = REFUSALS[answer.error.kind] as Field<MapRefusal>
  return packr.pack([answer.error.kind, field.pack(answer.error)])
}

/** The inverse; undefined for bytes that are no answer to a call of this kind. */
export function decodeAnswer<K extends MapCall['kind']>(
  kind: K,
  bytes: Uint8Array,
): Result<MapAnswers[K], MapRefusal> | undefined {
  return tryDecode(() => {
    const made = ANSWERS[kind].decode(bytes)
    if (made !== undefined) return made
    const packed: unknown = packr.unpack(bytes)
    const [outcome, parts] = Array.isArray(packed) && packed.length === 2 ? packed : []
    if (!isRefusal(outcome)) throw new MalformedError('unknown response type')
    return err({ kind: outcome, ...REFUSALS[outcome].unpack(parts) } as MapRefusal)
  })
}

const packr = new Packr({ useRecords: false })

/** Reasons are sentences of this program. */
const REASON_UNITS_MAX = 1_024

const key = checked(word<string>(0, KEY_BYTES_MAX), isKey)
const view = blob(VALUE_BYTES_MAX)
/** Copied, since an entry may be cached for long and must not keep its frame in memory. */
const value: Field<Uint8Array> = {
  pack: view.pack,
  unpack: (packed) => new Uint8Array(view.unpack(packed)),
}
const version = record<Version>({ epoch: whole(0), seq: whole(0) })
const versioned = record<Versioned>({ value, version })

const target = {
  partition: whole(0) as Field<PartitionId>,
  space: checked(word<string>(1, 64), isSpaceName),
  partitionKey: key,
}

type ListKind = Exclude<MapCall['kind'], 'write'>

type Parts<K extends ListKind> = Omit<Extract<MapCall, { kind: K }>, 'kind'>

const CALLS: { readonly [K in ListKind]: Field<Parts<K>> } = {
  get: record<Parts<'get'>>({ ...target, sortKey: key }, isPlaced),
  scan: record<Parts<'scan'>>(
    { ...target, prefix: key, after: maybe(key, undefined), limit: whole(1) },
    (scan) => isPlaced(scan) && scan.limit <= SCAN_LIMIT_MAX,
  ),
  version: record<Parts<'version'>>(target, isPlaced),
  cursor: record<Parts<'cursor'>>({ partition: PARTITION }),
  'partition-version': record<Parts<'partition-version'>>({ partition: PARTITION }),
  export: record<Parts<'export'>>({ partition: PARTITION, query: EXPORT_QUERY }),
}

const entry = record<Page['entries'][number]>({ sortKey: key, value, version })

const ANSWERS: { readonly [K in MapCall['kind']]: AnswerCodec<MapAnswers[K]> } = {
  get: answers(maybe(versioned, undefined)),
  scan: answers(record<Page>({ entries: list(entry), next: maybe(key, undefined), version })),
  version: answers(version),
  cursor: answers(CURSOR),
  'partition-version': answers(version),
  export: answers(maybe(EXPORT_PAGE, undefined)),
  write: {
    encode: encodeWritten,
    decode: (bytes) => (isWriteBytes(bytes) ? ok(decodeWritten(bytes)) : undefined),
  },
}

/** The successful answer of a primary; `decode` returns undefined for any other. */
type AnswerCodec<T> = {
  encode(value: T): Uint8Array
  decode(bytes: Uint8Array): Result<T, never> | undefined
}

function answers<T>(field: Field<T>): AnswerCodec<T> {
  return {
    encode: (value) => packr.pack(['ok', field.pack(value)]),
    decode(bytes) {
      const packed: unknown = packr.unpack(bytes)
      const [outcome, parts] = Array.isArray(packed) && packed.length === 2 ? packed : []
      return outcome === 'ok' ? ok(field.unpack(parts)) : undefined
    },
  }
}

const nothing = record<object>({})
const reason = record<{ reason: string }>({ reason: word(0, REASON_UNITS_MAX) })

const REFUSALS: { readonly [K in MapRefusal['kind']]: Field<object> } = {
  conflict: record<Omit<Conflict, 'kind'>>({ key, current: maybe(version, undefined) }),
  'no-space': nothing,
  unavailable: reason,
  'outcome-unknown': reason,
  'not-primary': nothing,
  'taking-over': nothing,
  forgotten: record<Omit<Forgotten, 'kind'>>({ committed: version }),
}

/** Nodes that disagree on the partition of a key must not write to each other. */
function isPlaced({ partition, space, partitionKey }: Target): boolean {
  return partition === partitionOf(space, partitionKey, consistencyOf(partition))
}

function checked<T>(field: Field<T>, isValid: (value: T) => boolean): Field<T> {
  return {
    pack: field.pack,
    unpack(packed) {
      const value = field.unpack(packed)
      if (!isValid(value))
        throw new MalformedError('a field of the map request is invalid or too large')
      return value
    },
  }
}

/** As `checked`, of a write. */
function checkedWrite(write: WriteCall): WriteCall {
  const isValid = isSpaceName(write.space) && isPlaced(write) && writeFault(write) === undefined
  if (!isValid) throw new MalformedError('the map write request is invalid or too large')
  return write
}

function isKind(kind: unknown): kind is ListKind {
  return typeof kind === 'string' && Object.hasOwn(CALLS, kind)
}

function isRefusal(kind: unknown): kind is MapRefusal['kind'] {
  return typeof kind === 'string' && Object.hasOwn(REFUSALS, kind)
}
