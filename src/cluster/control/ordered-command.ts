import { assert } from '../../base/assert.ts'
import { UTF8_BYTES_PER_UNIT, utf8 } from '../../base/bytes.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import type {
  ControlConflict,
  ControlOperation,
  ControlPrecondition,
  Revision,
} from '../../base/port.ts'
import { FRAME_PAYLOAD_BYTES_MAX } from '../../storage/index.ts'
import { FIRST_LEVEL } from '../feature.ts'
import type { ControlCommand } from './command.ts'
import type { MembershipChange, MembershipRefusal } from './members.ts'
import type { StoredValue } from './state.ts'

/**
 * A command in the consensus log.
 *
 * - `write`: a write to the key-value store.
 * - `add`, `promote`, `remove`, `bind`, `move`: a membership change, effective from the next slot.
 * - `announce`: the Aether version on `node` supports all commands up to the format `knows`.
 * - `enable`: enables commands up to the format `upTo`, if all voters have announced support for
 *   it.
 * - `encrypt`: makes `keyId` the encryption key for new values. `values` replace the stored values
 *   with the same key and revision.
 */
export type OrderedCommand =
  | ({ readonly kind: 'write' } & ControlCommand)
  | MembershipChange
  | { readonly kind: 'announce'; readonly node: NodeId; readonly knows: number }
  | { readonly kind: 'enable'; readonly upTo: number }
  | { readonly kind: 'encrypt'; readonly keyId: string; readonly values: readonly StoredValue[] }

/**
 * A command to propose. `format` is the level in `FEATURES` that is needed to apply it, and
 * defaults to `FIRST_LEVEL`. Changing what a command does requires a new format.
 */
export type ProposedCommand = OrderedCommand & { readonly format?: number }

export type FormattedCommand = OrderedCommand & { readonly format: number }

/**
 * The result of a command. It is part of a slot's digest, so its text must be the same in all
 * versions.
 */
export type OrderedResult =
  | { readonly kind: 'written'; readonly revision: Revision }
  | { readonly kind: 'done' }
  | ControlConflict
  | {
      readonly kind: 'refused'
      readonly why:
        | 'format-not-enabled'
        | 'format-not-known-by-all'
        | 'state-full'
        | MembershipRefusal
    }

/**
 * Encodes a command for `ControlMachine.apply`. A command that is too large for the log is a bug in
 * the caller.
 */
export function encodeOrdered(command: ProposedCommand): string {
  const payload =
    command.kind === 'write' ? toWriteList(command) : { format: FIRST_LEVEL, ...command }
  const text = JSON.stringify(payload)
  assert(fitsIntoRecord(text), 'the write is too large for one log record')
  return text
}

/**
 * Decodes a command of any format. If this version does not support the format, only the `format`
 * field may be read.
 */
export function decodeOrdered(text: string): FormattedCommand {
  const payload = JSON.parse(text) as WriteList | FormattedCommand
  return 'kind' in payload ? payload : fromWriteList(payload)
}

/** Encodes a result exactly as `JSON.stringify` would, with a fast path for `written`. */
export function encodeResult(result: OrderedResult): string {
  if (result.kind !== 'written') return JSON.stringify(result)
  return `{"kind":"written","revision":${result.revision}}`
}

export function decodeResult(text: string): OrderedResult {
  return JSON.parse(text) as OrderedResult
}

/**
 * A write encoded as an array. Every node parses each write, and an array parses in a third of the
 * time of the nested objects that earlier versions wrote. `changes` alternates between a key and
 * its new value, which is null for a delete.
 */
type WriteList = readonly [
  format: number,
  requestId: RequestId,
  preconditions: readonly ControlPrecondition[],
  ...changes: (string | null)[],
]

function toWriteList({ operations, preconditions, requestId }: ControlCommand): WriteList {
  const changes: (string | null)[] = []
  for (const operation of operations) {
    changes.push(operation.key, operation.kind === 'put' ? operation.value : null)
  }
  return [FIRST_LEVEL, requestId, preconditions, ...changes]
}

function fromWriteList([
  format,
  requestId,
  preconditions,
  ...changes
]: WriteList): FormattedCommand {
  const operations: ControlOperation[] = []
  for (let index = 0; index < changes.length; index += 2) {
    const key = changes[index] as string
    const value = changes[index + 1] as string | null
    operations.push(value === null ? { kind: 'delete', key } : { kind: 'put', key, value })
  }
  return { format, kind: 'write', operations, preconditions, requestId }
}

/**
 * Maximum command size. It leaves room for the rest of a log record: a few names, each shorter than
 * a key.
 */
const COMMAND_BYTES_MAX = FRAME_PAYLOAD_BYTES_MAX - 64 * 1_024

function fitsIntoRecord(text: string): boolean {
  if (text.length * UTF8_BYTES_PER_UNIT <= COMMAND_BYTES_MAX) return true
  return utf8(text).length <= COMMAND_BYTES_MAX
}
