import type { IncomingMessage } from 'node:http'
import { CALL_BYTES_MAX } from './failure.ts'

/**
 * Reads the body of a call or its response. Resolves with undefined if it exceeds `CALL_BYTES_MAX`.
 * An oversized body is still drained, because the sender may not read until it has sent everything.
 * Rejects if the connection is lost.
 */
export async function readCallBody(message: IncomingMessage): Promise<Buffer | undefined> {
  const pieces: Buffer[] = []
  let bytes = 0
  for await (const piece of message) {
    bytes += piece.length
    if (bytes > CALL_BYTES_MAX) pieces.length = 0
    else pieces.push(piece)
  }
  return bytes > CALL_BYTES_MAX ? undefined : Buffer.concat(pieces, bytes)
}
