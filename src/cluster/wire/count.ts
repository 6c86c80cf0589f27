/** Number of frames and payloads dropped since startup, by reason. */
export type FrameCounts = Record<DropReason, number>

/**
 * The reason why a frame or payload was dropped.
 *
 * - `malformed`: it is not a valid frame or message of this protocol.
 * - `oversized`: its length prefix exceeds the maximum frame size.
 * - `foreign`: its MAC is wrong, so it was altered or belongs to another connection.
 * - `replayed`: it belongs to this connection, but is out of sequence.
 * - `unauthenticated`: a handshake did not prove the secret, or timed out.
 * - `refused`: a handshake came from a node that is not admitted.
 * - `unsent`: `send` rejected the payload.
 */
export type DropReason = (typeof DROP_REASONS)[number]

export const DROP_REASONS = [
  'malformed',
  'oversized',
  'foreign',
  'replayed',
  'unauthenticated',
  'refused',
  'unsent',
] as const

/** Creates counters that are all zero. Each transport has its own counters. */
export function frameCounts(): FrameCounts {
  return {
    malformed: 0,
    oversized: 0,
    foreign: 0,
    replayed: 0,
    unauthenticated: 0,
    refused: 0,
    unsent: 0,
  }
}
