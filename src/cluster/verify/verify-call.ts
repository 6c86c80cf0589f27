/** The calls on `VERIFY_CHANNEL`, encoded as JSON. A request is `[name, input]`. */
import { text, utf8 } from '../../base/bytes.ts'
import { type Digest, isDigest } from '../../base/ids.ts'
import { KEY_BYTES_MAX } from '../../base/port.ts'
import {
  choice,
  type Field,
  flag,
  list,
  plain,
  record,
  tryDecode,
  whole,
  word,
} from '../wire/index.ts'
import { type BlobHolder, CHECK_STATES, type NodeCheck, type RecordKey } from './verifier.ts'

type Findings = {
  readonly blobs: readonly Digest[]
  readonly records: readonly RecordKey[]
  readonly isComplete: boolean
}

export type HolderQuery = { readonly spaces: readonly string[]; readonly blobs: readonly Digest[] }

export type Holders = { readonly holders: readonly BlobHolder[]; readonly isComplete: boolean }

export type VerifyCalls = {
  /** Returns the node's latest check. If the input is true, starts a check first. */
  readonly check: { readonly input: boolean; readonly output: NodeCheck }
  /**
   * Returns the unreadable blobs in the partitions that the node leads, and the node's records
   * without a good copy. If the input is true, counts the chunk copies first.
   */
  readonly findings: { readonly input: boolean; readonly output: Findings }
  /** Returns the records that reference these blobs, in the partitions that the node leads. */
  readonly holders: { readonly input: HolderQuery; readonly output: Holders }
}

export type CallName = keyof VerifyCalls

export type Input<N extends CallName> = VerifyCalls[N]['input']
export type Output<N extends CallName> = VerifyCalls[N]['output']

/** Maximum length of a problem's description, in UTF-16 units. */
const PROBLEM_UNITS_MAX = 4_096

const count = whole(0)
const digest = plain<Digest>('digest', (packed) => typeof packed === 'string' && isDigest(packed))
const key = word(0, KEY_BYTES_MAX)
const RECORD_KEY_FIELDS = { space: key, partitionKey: key, sortKey: key }

const CALLS: {
  readonly [N in CallName]: { readonly input: Field<Input<N>>; readonly output: Field<Output<N>> }
} = {
  check: {
    input: flag,
    output: record<NodeCheck>({
      state: choice(CHECK_STATES),
      records: count,
      chunks: count,
      bytes: count,
      chunkBytes: count,
      repairedRecords: count,
      repairedChunks: count,
      damagedRecords: count,
      missingChunks: count,
      problems: list(word(0, PROBLEM_UNITS_MAX)),
    }),
  },
  findings: {
    input: flag,
    output: record<Findings>({
      blobs: list(digest),
      records: list(record<RecordKey>(RECORD_KEY_FIELDS)),
      isComplete: flag,
    }),
  },
  holders: {
    input: record<HolderQuery>({ spaces: list(key), blobs: list(digest) }),
    output: record<Holders>({
      holders: list(record<BlobHolder>({ ...RECORD_KEY_FIELDS, blob: digest })),
      isComplete: flag,
    }),
  },
}

export function encodeRequest<N extends CallName>(name: N, input: Input<N>): Uint8Array {
  return utf8(JSON.stringify([name, CALLS[name].input.pack(input)]))
}

/** Decodes a request, or returns undefined if it is malformed. */
export function decodeRequest(bytes: Uint8Array) {
  return tryDecode(() => {
    const [name, input] = JSON.parse(text(bytes)) as [CallName, unknown]
    return { name, input: CALLS[name].input.unpack(input) }
  })
}

export function encodeResponse<N extends CallName>(name: N, output: Output<N>): Uint8Array {
  return utf8(JSON.stringify(CALLS[name].output.pack(output)))
}

/** Decodes a response, or returns undefined if it is malformed. */
export function decodeResponse<N extends CallName>(
  name: N,
  bytes: Uint8Array,
): Output<N> | undefined {
  return tryDecode(() => CALLS[name].output.unpack(JSON.parse(text(bytes))))
}
