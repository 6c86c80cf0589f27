import type { IncomingMessage } from 'node:http'
import { CALL_BYTES_MAX } from './failure.ts'

/**
 * The body of a call or of its answer. Undefined when it is larger than those may be; the rest is
 * read too, since the other side may read nothing before it has sent all. Rejects when the
 * connection is lost.
 */
export async function callBody(message: IncomingMessage): Promise<Buffer | undefined> {
  const pieces: Buffer[] = []
  let bytes = 0
  for await (const piece of message) {
    bytes += piece.length
    if (bytes > CALL_BYTES_MAX) pieces.length = 0
    else pieces.push(piece)
  }
  return bytes > CALL_BYTES_MAX ? undefined : Buffer.concat(pieces, bytes)
}
