import { text, utf8 } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type { StateMachine } from './machine.ts'
import type { SessionTable } from './session.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * The state after all slots up to `slot`, as bytes that are the same on all nodes. `slot` is the
 * last applied one; 0 is the genesis, before any slot. `digest` is that of the applied prefix.
 */
export type Snapshot = {
  readonly slot: SlotNumber
  readonly digest: string
  readonly bytes: Uint8Array
}

/** The decoded bytes of a snapshot. `machine` is the text of `StateMachine.snapshot`. */
export type SnapshotContent = {
  readonly slot: SlotNumber
  readonly digest: string
  readonly sessions: SessionTable
  readonly machine: string
}

/** Any change of the bytes, including the text of the state machine, is a new format. */
const FORMAT = 1

/** The same layout, for a machine with `needsNewerReader`. */
const NEWER_FORMAT = 2

const FORMATS = [FORMAT, NEWER_FORMAT]

/** The state before slot 1 of a cluster whose machine is `machine`. */
export function genesis(machine: StateMachine): Snapshot {
  const sessions = { floor: 0, sessions: [] }
  const content = { slot: 0, digest: '', sessions, machine: machine.snapshot() }
  return encodeSnapshot(content, machine.needsNewerReader)
}

/** A line of JSON, then the text of the state machine, in UTF-8. */
export function encodeSnapshot(content: SnapshotContent, needsNewerReader = false): Snapshot {
  const { slot, digest, sessions, machine } = content
  const format = needsNewerReader ? NEWER_FORMAT : FORMAT
  const head = JSON.stringify({ format, slot, digest, ...sessions })
  return { slot, digest, bytes: utf8(`${head}\n${machine}`) }
}

/** Whether it has a format that this program reads. */
export function isReadable(bytes: Uint8Array): boolean {
  return PREFIXES.some((prefix) => prefix.every((byte, i) => bytes[i] === byte))
}

/** The inverse. Throws an AetherError `data-format-newer` when a newer program made it. */
export function decodeSnapshot(bytes: Uint8Array): SnapshotContent {
  const end = bytes.indexOf(NEWLINE)
  const head = JSON.parse(text(bytes.subarray(0, end))) as Head
  if (!FORMATS.includes(head.format)) {
    throw new AetherError(
      'data-format-newer',
      `a snapshot has format ${head.format}, but this version supports only formats up to ${NEWER_FORMAT}`,
      'start the node with the version of Aether that wrote its data',
    )
  }
  const { slot, digest, floor, sessions } = head
  return { slot, digest, sessions: { floor, sessions }, machine: text(bytes.subarray(end + 1)) }
}

/** The snapshot that these bytes are. */
export function snapshotOf(bytes: Uint8Array): Snapshot {
  const { slot, digest } = decodeSnapshot(bytes)
  return { slot, digest, bytes }
}

type Head = SessionTable & {
  readonly format: number
  readonly slot: SlotNumber
  readonly digest: string
}

const PREFIXES = FORMATS.map((format) => utf8(`{"format":${format},`))

/** JSON has none outside of its own white space. */
const NEWLINE = 0x0a
