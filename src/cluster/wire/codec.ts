import { Packr } from 'msgpackr'
import { isDigest, NAME_UNITS_MAX } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  type Ballot,
  type Batch,
  type BatchId,
  CHUNK_BYTES_MAX,
  decodeBatch,
  encodeBatch,
  type Message,
} from '../rabia/index.ts'
import {
  blob,
  choice,
  type Field,
  flag,
  list,
  MalformedError,
  maybe,
  plain,
  record,
  whole,
  word,
} from './field.ts'
import { PAYLOAD_BYTES_MAX } from './frame.ts'

/** The error for a payload that is not a valid message of this protocol. */
export type Malformed = { readonly kind: 'malformed'; readonly reason: string }

/** Encodes a message as a msgpack list of its kind and its fields. The caller owns the bytes. */
export function encodeMessage(message: Message): Uint8Array {
  const field = FIELDS[message.kind] as Field<Message>
  return packr.pack([message.kind, field.pack(message)])
}

/** Decodes a message. Checks every type, range and length, so the result is safe for the core. */
export function decodeMessage(bytes: Uint8Array): Result<Message, Malformed> {
  try {
    const packed: unknown = packr.unpack(bytes)
    const isPair = Array.isArray(packed) && packed.length === 2
    const [kind, body] = isPair ? packed : []
    if (!isKind(kind)) return err({ kind: 'malformed', reason: 'unknown message type' })
    return ok({ kind, ...FIELDS[kind].unpack(body) } as Message)
  } catch (error) {
    const reason = error instanceof MalformedError ? error.message : 'invalid msgpack'
    return err({ kind: 'malformed', reason })
  }
}

/**
 * Messages use only msgpack lists, numbers, strings, booleans, null and bytes. Bytes are copied,
 * because a replica that is fetching a snapshot would otherwise keep whole frames in memory.
 */
const packr = new Packr({ useRecords: false, copyBuffers: true })

const slot = whole(0)
/** A slot that can have ballots. Slot 0 is the genesis state, which has none. */
const votedSlot = whole(1)
const epoch = whole(0)
const name = word<string>(1, NAME_UNITS_MAX)

const digest = plain<string>('digest', (packed) => typeof packed === 'string' && isDigest(packed))
const batchId = word<BatchId>(1, NAME_UNITS_MAX)

/** A batch travels as the bytes that its origin encoded, which every log also stores. */
const batch: Field<Batch> = {
  pack: encodeBatch,
  unpack(packed) {
    const batch = decodeBatch(blob(PAYLOAD_BYTES_MAX).unpack(packed))
    if (batch === undefined) throw new MalformedError('invalid batch')
    return batch
  },
}

const ballot = record<Ballot>(
  {
    stage: choice(['proposal', 'state', 'vote']),
    phase: whole(0),
    value: choice([0, 1, '?']),
    batch: maybe(batchId, undefined),
  },
  ({ stage, phase, value, batch }) => {
    const isPhaseValid = stage === 'proposal' ? phase === 0 : phase !== 0
    const isValueValid = stage === 'vote' || value !== '?'
    const isBatchValid = value === 0 ? batch === undefined : batch !== undefined
    return isPhaseValid && isValueValid && isBatchValid
  },
)

type Body<K extends Message['kind']> = Omit<Extract<Message, { kind: K }>, 'kind'>

/** The codec for each message kind. The type makes a missing kind or field a compile error. */
const FIELDS: { readonly [K in Message['kind']]: Field<Body<K>> } = {
  ballots: record<Body<'ballots'>>(
    {
      epoch,
      slot: votedSlot,
      ballots: list(ballot),
      batch: maybe(batch, undefined),
      repeats: flag,
    },
    // A batch may only accompany the ballot that proposes it.
    ({ ballots, batch }) =>
      batch === undefined ||
      ballots.some(({ stage, batch: id }) => stage === 'proposal' && id === batch.id),
  ),
  decided: record<Body<'decided'>>(
    { first: slot, decisions: list(maybe(batch, null)), end: slot },
    ({ first, decisions, end }) => first + decisions.length <= end,
  ),
  forward: record<Body<'forward'>>({ batch }),
  fetch: record<Body<'fetch'>>({ slot }),
  offer: record<Body<'offer'>>({ slot, sizeBytes: whole(0), sha256: digest }),
  'snapshot-fetch': record<Body<'snapshot-fetch'>>({ slot, sha256: digest, offset: whole(0) }),
  'snapshot-chunk': record<Body<'snapshot-chunk'>>({
    slot,
    sha256: digest,
    offset: whole(0),
    bytes: blob(CHUNK_BYTES_MAX),
  }),
  'mark-query': record<Body<'mark-query'>>({ round: name }),
  mark: record<Body<'mark'>>({ round: name, slot }),
  recall: record<Body<'recall'>>({ boot: name }),
  witness: record<Body<'witness'>>(
    { boot: name, slot, ballot: maybe(ballot, undefined) },
    // Slot 0 means that the sender has received no ballot.
    ({ slot, ballot }) => (ballot === undefined ? slot === 0 : slot > 0),
  ),
}

function isKind(kind: unknown): kind is Message['kind'] {
  return typeof kind === 'string' && Object.hasOwn(FIELDS, kind)
}
