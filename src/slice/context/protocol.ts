/**
 * Constants and limits of the protocol between a service process and its node. The messages are in
 * `requests.ts` and `replies.ts`. See docs/reference/details/slice-protocol.md.
 */
import { assert } from '../../base/assert.ts'
import { SCAN_BYTES_MAX, VALUE_BYTES_MAX } from '../../base/port.ts'

/** The protocol name in the `Upgrade` header. */
export const CONTEXT_PROTOCOL = 'aether-context/1'
export const CONTEXT_MOUNT = '/context/'

/**
 * Message size limit. The largest scan page fits, even if JSON escapes every character of its keys.
 */
export const MESSAGE_BYTES_MAX = 32 * 1_024 ** 2

/** Flow-control window: the total cost of the calls in flight on one connection. See `costOf`. */
export const WINDOW_BYTES = 64 * 1_024 ** 2

/** Largest piece of a blob in one message. Each piece takes a round trip, and one is prefetched. */
export const PIECE_BYTES = 1_024 ** 2

/** Size limit of one read from an upload in progress, which equals the chunk size. */
export const PARTIAL_BYTES_MAX = 4 * 1_024 ** 2

/**
 * Limit of the total size of a service's entries in the control state, which every node holds in
 * memory.
 */
export const CONTROL_BYTES_MAX = 1_024 ** 2

/** Heartbeat interval. The node sends a view at least this often, even if nothing changed. */
export const HEARTBEAT_MS = 5_000

/** Token length limit. A longer token would not fit in an HTTP request head. */
export const TOKEN_LENGTH_MAX = 16 * 1_024

/** Minimum cost of a call, which limits the window to 1,024 calls. */
const CALL_BYTES_MIN = 64 * 1_024

/** Smallest fraction of a buffer that a value must fill to be returned as a view, not as a copy. */
const VIEW_FRACTION_MIN = 0.75

export type MethodTraits = {
  /** The method changes data, so its outcome is unknown if the reply is lost. */
  readonly isWrite?: true
  /**
   * The request is not retried if the reply is lost, because it could take effect twice. Even a
   * request id does not prevent that: the cluster remembers it only for a limited number of later
   * writes, which other nodes may have made in the meantime.
   */
  readonly isSentOnce?: true
  /**
   * The request may wait for a long time, possibly on other calls. The node limits such requests by
   * count instead of by the window.
   */
  readonly isLongLived?: true
  /** Maximum reply size. Absent if the reply is small, or the request is long-lived. */
  readonly replyBytes?: number
}

/** The node's methods that send a reply. */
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

/**
 * Returns a call's share of the window: an estimate of the node's memory that it occupies until its
 * reply is sent. Long-lived calls cost nothing, because they are limited by count.
 */
export function costOf({ isLongLived, replyBytes = 0 }: MethodTraits, sizeBytes: number): number {
  return isLongLived ? 0 : Math.max(CALL_BYTES_MIN, sizeBytes + replyBytes)
}

/** Returns a function that reads consecutive values from the bytes of a message. */
export function valueReader(bytes: Uint8Array): (sizeBytes: number) => Uint8Array {
  let offset = 0
  return (sizeBytes) => {
    assert(offset + sizeBytes <= bytes.length, 'the message is truncated')
    const value = new Uint8Array(bytes.buffer, bytes.byteOffset + offset, sizeBytes)
    offset += sizeBytes
    // Copy a value unless it fills most of its buffer. Values are cached, and a view would keep the
    // whole buffer in memory.
    const fillsBuffer = sizeBytes >= VIEW_FRACTION_MIN * bytes.buffer.byteLength
    return fillsBuffer ? value : value.slice()
  }
}
