/**
 * Encodes and strictly validates calls to primaries on other nodes, and their responses. Writes use
 * the format of `write-call.ts`. Everything else is a msgpack list.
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
  node,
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
import { isKey, isSpaceName, writeViolation } from './limit.ts'
import { consistencyOf, partitionOf } from './partitioning.ts'
import type { Forgotten, NotServing, Witness } from './replica/index.ts'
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

/** A call as its primary receives it. */
export type ReceivedCall = MapCall & { readonly witness?: Witness }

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

/** The response type for each kind of call. */
export type MapResponses = {
  readonly get: Versioned | undefined
  readonly scan: Page
  readonly version: Version
  readonly write: Written
  readonly cursor: string
  readonly 'partition-version': Version
  readonly export: ExportPage | undefined
}

/** The errors with which a primary can reject a call. */
export type MapRefusal = Conflict | NoSpace | Unavailable | OutcomeUnknown | NotServing | Forgotten

/** Encodes a call. A write has no use for a witness. The caller owns the returned bytes. */
export function encodeCall(call: MapCall, witness?: Witness): Uint8Array {
  if (call.kind === 'write') return encodeWriteCall(call)
  const field = CALLS[call.kind] as Field<MapCall>
  const packed = [call.kind, field.pack(call)]
  return packr.pack(witness ? [WITNESS.pack(witness), packed] : packed)
}

/**
 * Decodes a call. Returns undefined if it is malformed or exceeds the limits of `MapSpace`. The
 * values of a write are views of `bytes`.
 */
export function decodeCall(bytes: Uint8Array): ReceivedCall | undefined {
  return tryDecode(() => {
    if (isWriteBytes(bytes)) return validateWrite(decodeWriteCall(bytes))
    const pair = unpackPair(bytes)
    if (typeof pair[0] === 'string') return unpackCall(pair)
    const [witness, call] = pair
    return { ...unpackCall(asPair(call)), witness: WITNESS.unpack(witness) }
  })
}

function unpackCall([kind, parts]: readonly unknown[]): MapCall {
  if (!isCallKind(kind)) throw new MalformedError('unknown call type')
  return { kind, ...CALLS[kind].unpack(parts) } as MapCall
}

/** Encodes a response. The caller owns the returned bytes. */
export function encodeMapResponse<K extends MapCall['kind']>(
  kind: K,
  response: Result<MapResponses[K], MapRefusal>,
): Uint8Array {
  if (response.ok) return RESPONSES[kind].encode(response.value)
  const field = REFUSALS[response.error.kind] as Field<MapRefusal>
  return packr.pack([response.error.kind, field.pack(response.error)])
}

/** Decodes the response to a call of this kind, or returns undefined if it is malformed. */
export function decodeMapResponse<K extends MapCall['kind']>(
  kind: K,
  bytes: Uint8Array,
): Result<MapResponses[K], MapRefusal> | undefined {
  return tryDecode(() => {
    const success = RESPONSES[kind].decode(bytes)
    if (success !== undefined) return success
    const [outcome, parts] = unpackPair(bytes)
    if (!isRefusalKind(outcome)) throw new MalformedError('unknown response type')
    return err({ kind: outcome, ...REFUSALS[outcome].unpack(parts) } as MapRefusal)
  })
}

const packr = new Packr({ useRecords: false })

/** Length limit of an error reason. Reasons are short sentences that Aether writes itself. */
const REASON_UNITS_MAX = 1_024

const key = withValidation(word<string>(0, KEY_BYTES_MAX), isKey)
const valueView = blob(VALUE_BYTES_MAX)
/** Copies the value, because a long-lived cache entry must not keep its whole frame in memory. */
const value: Field<Uint8Array> = {
  pack: valueView.pack,
  unpack: (packed) => new Uint8Array(valueView.unpack(packed)),
}
const version = record<Version>({ epoch: whole(0), seq: whole(0) })
const versioned = record<Versioned>({ value, version })

const WITNESS = record<Witness>({ node, epoch: whole(0) })

const target = {
  partition: whole(0) as Field<PartitionId>,
  space: withValidation(word<string>(1, 64), isSpaceName),
  partitionKey: key,
}

type ListKind = Exclude<MapCall['kind'], 'write'>

type FieldsOf<K extends ListKind> = Omit<Extract<MapCall, { kind: K }>, 'kind'>

const CALLS: { readonly [K in ListKind]: Field<FieldsOf<K>> } = {
  get: record<FieldsOf<'get'>>({ ...target, sortKey: key }, matchesPartition),
  scan: record<FieldsOf<'scan'>>(
    { ...target, prefix: key, after: maybe(key, undefined), limit: whole(1) },
    (scan) => matchesPartition(scan) && scan.limit <= SCAN_LIMIT_MAX,
  ),
  version: record<FieldsOf<'version'>>(target, matchesPartition),
  cursor: record<FieldsOf<'cursor'>>({ partition: PARTITION }),
  'partition-version': record<FieldsOf<'partition-version'>>({ partition: PARTITION }),
  export: record<FieldsOf<'export'>>({ partition: PARTITION, query: EXPORT_QUERY }),
}

const entry = record<Page['entries'][number]>({ sortKey: key, value, version })

const RESPONSES: { readonly [K in MapCall['kind']]: ResponseCodec<MapResponses[K]> } = {
  get: responseCodec(maybe(versioned, undefined)),
  scan: responseCodec(record<Page>({ entries: list(entry), next: maybe(key, undefined), version })),
  version: responseCodec(version),
  cursor: responseCodec(CURSOR),
  'partition-version': responseCodec(version),
  export: responseCodec(maybe(EXPORT_PAGE, undefined)),
  write: {
    encode: encodeWritten,
    decode: (bytes) => (isWriteBytes(bytes) ? ok(decodeWritten(bytes)) : undefined),
  },
}

/** Codec for a primary's successful response. `decode` returns undefined for other responses. */
type ResponseCodec<T> = {
  encode(value: T): Uint8Array
  decode(bytes: Uint8Array): Result<T, never> | undefined
}

function responseCodec<T>(field: Field<T>): ResponseCodec<T> {
  return {
    encode: (value) => packr.pack(['ok', field.pack(value)]),
    decode(bytes) {
      const [outcome, parts] = unpackPair(bytes)
      return outcome === 'ok' ? ok(field.unpack(parts)) : undefined
    },
  }
}

const noFields = record<object>({})
const reason = record<{ reason: string }>({ reason: word(0, REASON_UNITS_MAX) })

const REFUSALS: { readonly [K in MapRefusal['kind']]: Field<object> } = {
  conflict: record<Omit<Conflict, 'kind'>>({ key, current: maybe(version, undefined) }),
  'no-space': noFields,
  unavailable: reason,
  'outcome-unknown': reason,
  'not-primary': noFields,
  'taking-over': noFields,
  forgotten: record<Omit<Forgotten, 'kind'>>({ committed: version }),
}

/**
 * Reports whether the key hashes to the given partition. Nodes that disagree on a key's partition
 * must not write to each other.
 */
function matchesPartition({ partition, space, partitionKey }: Target): boolean {
  return partition === partitionOf(space, partitionKey, consistencyOf(partition))
}

function withValidation<T>(field: Field<T>, isValid: (value: T) => boolean): Field<T> {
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

/** Returns the write if it is valid, and throws otherwise. */
function validateWrite(write: WriteCall): WriteCall {
  const isValid =
    isSpaceName(write.space) && matchesPartition(write) && writeViolation(write) === undefined
  if (!isValid) throw new MalformedError('the map write request is invalid or too large')
  return write
}

/** Unpacks a msgpack list of a tag and its fields. Returns an empty list for any other value. */
function unpackPair(bytes: Uint8Array): readonly unknown[] {
  return asPair(packr.unpack(bytes))
}

function asPair(packed: unknown): readonly unknown[] {
  return Array.isArray(packed) && packed.length === 2 ? packed : []
}

function isCallKind(kind: unknown): kind is ListKind {
  return typeof kind === 'string' && Object.hasOwn(CALLS, kind)
}

function isRefusalKind(kind: unknown): kind is MapRefusal['kind'] {
  return typeof kind === 'string' && Object.hasOwn(REFUSALS, kind)
}
