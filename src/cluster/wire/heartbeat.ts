import { Packr } from 'msgpackr'
import type { NodeId } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { PARTITION_SET_LENGTH, type Progress } from '../partition/index.ts'
import type { Malformed } from './codec.ts'
import { flag, list, MalformedError, node, record, whole, word } from './field.ts'
import { type Vitals, vitals } from './vitals.ts'

/** The message that a node sends to all others several times a second. */
export type Heartbeat = {
  /**
   * Members from which the sender has recently received messages. Empty while the sender has
   * withdrawn because its disk is stalled.
   */
  readonly hears: readonly NodeId[]
  /**
   * Members that the sender has seen neither down nor leaving for a while. May include the sender.
   */
  readonly steady: readonly NodeId[]
  /** Whether the sender is about to stop, and should not lead any partition. */
  readonly isLeaving: boolean
  readonly progress: Progress
  /** The sender's vitals. Undefined until it has measured them, or if they cannot be decoded. */
  readonly vitals: Vitals | undefined
}

/** Encodes a heartbeat as a msgpack list. The caller owns the bytes. */
export function encodeHeartbeat(heartbeat: Heartbeat): Uint8Array {
  return packr.pack(fields.pack(heartbeat))
}

/** Decodes a heartbeat, and checks every type and length. */
export function decodeHeartbeat(bytes: Uint8Array): Result<Heartbeat, Malformed> {
  try {
    return ok(fields.unpack(packr.unpack(bytes)))
  } catch (error) {
    const reason = error instanceof MalformedError ? error.message : 'invalid msgpack'
    return err({ kind: 'malformed', reason })
  }
}

const packr = new Packr({ useRecords: false })

const progress = record<Progress>({
  tableVersion: whole(0),
  behind: word(0, PARTITION_SET_LENGTH),
})

const fields = record<Heartbeat>({
  hears: list(node),
  steady: list(node),
  isLeaving: flag,
  progress,
  vitals,
})
