import { assert } from '../../base/assert.ts'
import { utf8 } from '../../base/bytes.ts'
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
 * A command of the replicated control state, as the log orders it.
 *
 * - `write`: of the key-value store.
 * - `add`, `promote`, `remove`, `bind`, `move`: a change of the members, in effect from the next
 *   slot on.
 * - `announce`: the program on `node` knows all commands up to format `knows`.
 * - `enable`: from here on commands up to format `upTo` take effect, if all voters have announced
 *   that they know them.
 * - `encrypt`: new values are encrypted with `keyId` from here on, and `values` replace the stored
 *   ones of the same key and revision.
 */
export type OrderedCommand =
  | ({ readonly kind: 'write' } & ControlCommand)
  | MembershipChange
  | { readonly kind: 'announce'; readonly node: NodeId; readonly knows: number }
  | { readonly kind: 'enable'; readonly upTo: number }
  | { readonly kind: 'encrypt'; readonly keyId: string; readonly values: readonly StoredValue[] }

/**
 * The format is the level of the programs that know the command (`FEATURES`), and the first one
 * unless it says so. A change of what a command does is a new format.
 */
export type ProposedCommand = OrderedCommand & { readonly format?: number }

export type FormattedCommand = OrderedCommand & { readonly format: number }

/**
 * The result of a command. Part of the digest of a slot, so its words are the same in all versions.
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

/** The text for `apply`. A command that is too large for the log is a bug of the caller. */
export function encodeOrdered(command: ProposedCommand): string {
  const said = command.kind === 'write' ? listOf(command) : { format: FIRST_LEVEL, ...command }
  const text = JSON.stringify(said)
  assert(fitsIntoRecord(text), 'the write is too large for one log record')
  return text
}

/**
 * The inverse, for commands of any format. Only the format may be read of those that this program
 * does not know.
 */
export function decodeOrdered(text: string): FormattedCommand {
  const said = JSON.parse(text) as WriteList | FormattedCommand
  return 'kind' in said ? said : writeOf(said)
}

/** The same text as from `JSON.stringify`. */
export function encodeResult(result: OrderedResult): string {
  if (result.kind !== 'written') return JSON.stringify(result)
  return `{"kind":"written","revision":${result.revision}}`
}

export function decodeResult(text: string): OrderedResult {
  return JSON.parse(text) as OrderedResult
}

/**
 * A write as a list, since every node parses it: that takes a third of the time of nested objects,
 * which earlier versions wrote. The changes are each a key and its new value, or null when it is
 * deleted.
 */
type WriteList = readonly [
  format: number,
  requestId: RequestId,
  preconditions: readonly ControlPrecondition[],
  ...changes: (string | null)[],
]

function listOf({ operations, preconditions, requestId }: ControlCommand): WriteList {
  const changes: (string | null)[] = []
  for (const operation of operations) {
    changes.push(operation.key, operation.kind === 'put' ? operation.value : null)
  }
  return [FIRST_LEVEL, requestId, preconditions, ...changes]
}

function writeOf([format, requestId, preconditions, ...changes]: WriteList): FormattedCommand {
  const operations: ControlOperation[] = []
  for (let at = 0; at < changes.length; at += 2) {
    const key = changes[at] as string
    const value = changes[at + 1] as string | null
    operations.push(value === null ? { kind: 'delete', key } : { kind: 'put', key, value })
  }
  return { format, kind: 'write', operations, preconditions, requestId }
}

/** Leaves room for the rest of a record: a few names, each shorter than a key. */
const COMMAND_BYTES_MAX = FRAME_PAYLOAD_BYTES_MAX - 64 * 1_024

/** A UTF-16 unit takes at most so many bytes in UTF-8. */
const UTF8_BYTES_MAX = 3

function fitsIntoRecord(text: string): boolean {
  if (text.length * UTF8_BYTES_MAX <= COMMAND_BYTES_MAX) return true
  return utf8(text).length <= COMMAND_BYTES_MAX
}
