import { createHash } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'

/** Hashed in one turn of the event loop, which a node shares with its requests. */
const STEP_BYTES = 512 * 1_024

/** The digest of megabytes, without holding up the event loop. */
export async function stepwiseHash(
  algorithm: 'sha256' | 'md5',
  bytes: Uint8Array,
): Promise<Buffer> {
  const hash = createHash(algorithm)
  for (let at = 0; at < bytes.length; at += STEP_BYTES) {
    if (at > 0) await nextTurn()
    hash.update(bytes.subarray(at, at + STEP_BYTES))
  }
  return hash.digest()
}
