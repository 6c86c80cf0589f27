/** The calls on `READ_LEASE_CHANNEL`, encoded as JSON. A request is `[name, input]`. */
import { text, utf8 } from '../../base/bytes.ts'
import type { NodeId, PartitionId } from '../../base/ids.ts'
import { type Field, list, node, record, tryDecode, whole, word } from '../wire/index.ts'

/** A position in a voter's list of withdrawals. The list starts again with each `boot`. */
export type Cursor = { readonly boot: string; readonly sequence: number }

/** What a node must catch up with before it may use a voter's grant. */
export type Grant = {
  readonly cursor: Cursor
  /** The partitions that had a withdrawal after the requested cursor. */
  readonly partitions: readonly PartitionId[]
  /** The last slot of the consensus log that the voter has applied. */
  readonly slot: number
}

/** A node that may still use a grant, and for how long. */
export type Holder = { readonly node: NodeId; readonly remainingMs: number }

export type Withdrawal = Pick<Grant, 'partitions' | 'slot'>

export type LeaseCalls = {
  readonly renew: { readonly input: Cursor; readonly output: Grant }
  /** Responds once the withdrawal is in effect on the node. */
  readonly withdraw: { readonly input: Withdrawal; readonly output: readonly Holder[] }
}

export type CallName = keyof LeaseCalls
export type Input<N extends CallName> = LeaseCalls[N]['input']
export type Output<N extends CallName> = LeaseCalls[N]['output']

type Request = { [N in CallName]: { readonly name: N; readonly input: Input<N> } }[CallName]

const cursor = record<Cursor>({ boot: word(0, 64), sequence: whole(0) })
const WITHDRAWAL_FIELDS = { partitions: list(whole(0) as Field<PartitionId>), slot: whole(0) }

const CALLS: {
  readonly [N in CallName]: { readonly input: Field<Input<N>>; readonly output: Field<Output<N>> }
} = {
  renew: { input: cursor, output: record<Grant>({ cursor, ...WITHDRAWAL_FIELDS }) },
  withdraw: {
    input: record<Withdrawal>(WITHDRAWAL_FIELDS),
    output: list(record<Holder>({ node, remainingMs: whole(0) })),
  },
}

export function encodeRequest<N extends CallName>(name: N, input: Input<N>): Uint8Array {
  return utf8(JSON.stringify([name, CALLS[name].input.pack(input)]))
}

/** Decodes a request, or returns undefined if it is malformed. */
export function decodeRequest(bytes: Uint8Array): Request | undefined {
  return tryDecode(() => {
    const [name, input] = JSON.parse(text(bytes)) as [CallName, unknown]
    return { name, input: CALLS[name].input.unpack(input) } as Request
  })
}

export function encodeResponse<N extends CallName>(name: N, output: Output<N>): Uint8Array {
  return utf8(JSON.stringify(CALLS[name].output.pack(output)))
}

/** Decodes a response, or returns undefined if it is malformed. */
export function decodeResponse<N extends CallName>(name: N, bytes: Uint8Array) {
  return tryDecode(() => CALLS[name].output.unpack(JSON.parse(text(bytes))))
}
