/**
 * The connection between a service's process and its node: what both ends agree on, apart from the
 * messages in `requests.ts` and `replies.ts`. docs/extend/slice-protocol.md describes it.
 */
import { assert } from '../../base/assert.ts'
import { SCAN_BYTES_MAX, VALUE_BYTES_MAX } from '../../base/port.ts'

/** The value of `Upgrade`. */
export const CONTEXT_PROTOCOL = 'aether-context/1'
export const CONTEXT_MOUNT = '/context/'

/** The largest page of a scan fits, even if JSON escapes every character of its keys. */
export const MESSAGE_BYTES_MAX = 32 * 1_024 ** 2

/** What the calls in flight on one connection may cost together; see `costOf`. */
export const WINDOW_BYTES = 64 * 1_024 ** 2

/** Blobs travel in pieces of up to this size. Each takes a round trip, and one is sent ahead. */
export const PIECE_BYTES = 1_024 ** 2

/** One read of an upload in progress: a chunk. */
export const PARTIAL_BYTES_MAX = 4 * 1_024 ** 2

/** A service's keys and values in the control state, which every node holds in memory. */
export const CONTROL_BYTES_MAX = 1_024 ** 2

/** The node sends a view, perhaps without changes, at least this often. */
export const HEARTBEAT_MS = 5_000

/** No longer token fits into the head of an HTTP request. */
export const TOKEN_LENGTH_MAX = 16 * 1_024

/** The least cost of a call, which limits a window to 1,024 of them. */
const CALL_BYTES_MIN = 64 * 1_024

export type MethodTraits = {
  /** After its reply was lost, the outcome is unknown. */
  readonly isWrite?: true
  /**
   * The request is not sent again after its reply was lost: the cluster remembers a request id only
   * for a limited number of later writes, which other nodes may have made meanwhile.
   */
  readonly isSentOnce?: true
  /**
   * The request waits for something else, perhaps for other calls. The node limits these by number.
   */
  readonly isLongLived?: true
  /** The most that its reply carries, if that is more than a few numbers. */
  readonly replyBytes?: number
}

/** The methods of the node that have a reply. */
export const METHODS = {
  'map.get': { replyBytes: VALUE_BYTES_MAX },
  'map.scan': { replyBytes: SCAN_BYTES_MAX },
  'map.version': {},
  'map.write': { isWrite: true, isSentOnce: true },
  'blob.put': { isWrite: true, isLongLived: true },
  'blob.partial': { replyBytes: PARTIAL_BYTES_MAX },
  'blob.retain': { isWrite: true },
  'blob.release': { isWrite: true },
  'blob.stat': {},
  'blob.open': {},
  'blob.read': { replyBytes: PIECE_BYTES },
  'control.get': {},
  'control.list': { replyBytes: CONTROL_BYTES_MAX },
  'control.write': { isWrite: true, isSentOnce: true },
  'control.revision': {},
  'control.changes': { isLongLived: true },
  'token.verify': {},
  'audit.purge': { isSentOnce: true },
  'admin.audit': { isWrite: true, isSentOnce: true },
} as const satisfies Record<string, MethodTraits>

export type Method = keyof typeof METHODS

/** The memory of the node that a call can take until its reply is sent. */
export function costOf({ isLongLived, replyBytes = 0 }: MethodTraits, sizeBytes: number): number {
  return isLongLived ? 0 : Math.max(CALL_BYTES_MIN, sizeBytes + replyBytes)
}

/** Returns a function that gives the next value from the bytes of a message. */
export function valueReader(bytes: Uint8Array): (sizeBytes: number) => Uint8Array {
  let offset = 0
  return (sizeBytes) => {
    assert(offset + sizeBytes <= bytes.length, 'the message is truncated')
    const value = new Uint8Array(bytes.buffer, bytes.byteOffset + offset, sizeBytes)
    offset += sizeBytes
    // Values are cached, and a view would keep the whole message alive.
    return sizeBytes < 0.75 * bytes.buffer.byteLength ? value.slice() : value
  }
}
