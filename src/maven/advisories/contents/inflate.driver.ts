import { pipeline } from 'node:stream'
import { createInflateRaw } from 'node:zlib'
import { copies } from '../../proxy/decompress.driver.ts'
import { DAMAGED, type Pieces, Unreadable } from './archive.ts'

/** Each piece is a round trip to the thread pool. */
const PIECE_BYTES = 128 * 1_024

/** Inflates an entry of a zip file, off the main thread. A failure of `deflated` is passed on. */
export async function* inflate(deflated: Pieces): Pieces {
  try {
    yield* pipeline(copies(deflated), createInflateRaw({ chunkSize: PIECE_BYTES }), () => {})
  } catch (cause) {
    const isOfZlib = (cause as NodeJS.ErrnoException).code?.startsWith('Z_') === true
    throw isOfZlib ? new Unreadable(DAMAGED) : cause
  }
}
