import { createHash } from 'node:crypto'
import { open } from 'node:fs/promises'

/** Read size. Hashing this much blocks the thread for less than a millisecond. */
const PIECE_BYTES = 256 * 1_024

/** Returns the SHA-256 of a file, in hex. Rejects with the system's error. */
export async function hashFile(path: string): Promise<string> {
  await using file = await open(path)
  const hash = createHash('sha256')
  const piece = Buffer.allocUnsafe(PIECE_BYTES)
  for (;;) {
    const { bytesRead } = await file.read(piece)
    if (bytesRead === 0) return hash.digest('hex')
    hash.update(piece.subarray(0, bytesRead))
  }
}
