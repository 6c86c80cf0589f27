import { createHash } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'

/** Bytes hashed per turn of the event loop, which also serves the node's requests. */
const STEP_BYTES = 512 * 1_024

/** Hashes a large buffer in steps, without blocking the event loop. */
export async function stepwiseHash(
  algorithm: 'sha256' | 'md5',
  bytes: Uint8Array,
): Promise<Buffer> {
  const hash = createHash(algorithm)
  for (let offset = 0; offset < bytes.length; offset += STEP_BYTES) {
    if (offset > 0) await nextTurn()
    hash.update(bytes.subarray(offset, offset + STEP_BYTES))
  }
  return hash.digest()
}
