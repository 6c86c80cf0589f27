import { text, utf8 } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type { StateMachine } from './machine.ts'
import type { SessionTable } from './session.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * The state after all slots up to `slot`, encoded as bytes that are identical on all nodes. Slot 0
 * is the genesis state, before any slot. `digest` covers the applied log prefix.
 */
export type Snapshot = {
  readonly slot: SlotNumber
  readonly digest: string
  readonly bytes: Uint8Array
}

/** The decoded content of a snapshot. `machine` is the result of `StateMachine.snapshot`. */
export type SnapshotContent = {
  readonly slot: SlotNumber
  readonly digest: string
  readonly sessions: SessionTable
  readonly machine: string
}

/**
 * The default snapshot format. Any change to the encoding, even the state machine's, needs a new
 * format number.
 */
const FORMAT = 1

/** The format for a machine with `needsNewerReader`. Its layout is the same as `FORMAT`. */
const NEWER_FORMAT = 2

const FORMATS = [FORMAT, NEWER_FORMAT]

/** Returns the snapshot of a new cluster's state before slot 1. */
export function genesis(machine: StateMachine): Snapshot {
  const sessions = { floor: 0, sessions: [] }
  const content = { slot: 0, digest: '', sessions, machine: machine.snapshot() }
  return encodeSnapshot(content, machine.needsNewerReader)
}

/** Encodes a snapshot in UTF-8, as one line of JSON followed by the state machine's text. */
export function encodeSnapshot(content: SnapshotContent, needsNewerReader = false): Snapshot {
  const { slot, digest, sessions, machine } = content
  const format = needsNewerReader ? NEWER_FORMAT : FORMAT
  const head = JSON.stringify({ format, slot, digest, ...sessions })
  return { slot, digest, bytes: utf8(`${head}\n${machine}`) }
}

/** Reports whether this version supports the snapshot's format. */
export function isReadable(bytes: Uint8Array): boolean {
  return READABLE_PREFIXES.some((prefix) => prefix.every((byte, i) => bytes[i] === byte))
}

/** Decodes a snapshot. Throws a `data-format-newer` AetherError if a newer version created it. */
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

/** Wraps encoded snapshot bytes, and reads the slot and digest from them. */
export function parseSnapshot(bytes: Uint8Array): Snapshot {
  const { slot, digest } = decodeSnapshot(bytes)
  return { slot, digest, bytes }
}

type Head = SessionTable & {
  readonly format: number
  readonly slot: SlotNumber
  readonly digest: string
}

const READABLE_PREFIXES = FORMATS.map((format) => utf8(`{"format":${format},`))

/** The byte that ends the JSON header. `JSON.stringify` escapes all newlines in the header. */
const NEWLINE = 0x0a
