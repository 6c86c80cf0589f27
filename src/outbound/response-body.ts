import type { IncomingMessage } from 'node:http'
import { streamOf } from '../base/bytes.ts'

/**
 * A slower body would never finish. The time is long because virus scanners send single bytes while
 * they check a file.
 */
const PROGRESS_MIN = { bytes: 64 * 1_024, withinMs: 10 * 60_000 }

/** Error pages are shorter, and opening a new connection takes longer than reading this much. */
const DISCARDED_BYTES_MAX = 64 * 1_024
const DISCARD_MS_MAX = 5_000

/** Returns the body. If it arrived together with the headers, the connection is released now. */
export function bodyOf(response: IncomingMessage): AsyncIterable<Uint8Array> {
  if (!response.complete || response.destroyed) return whileAdvancing(response)
  const pieces: Uint8Array[] = []
  for (let piece = response.read(); piece !== null; piece = response.read()) pieces.push(piece)
  return streamOf(pieces)
}

/** Drains a short body so that the connection can be reused, and closes it for a long body. */
export function discardBody(response: IncomingMessage): void {
  let discardedBytes = 0
  response.on('data', (piece: Uint8Array) => {
    discardedBytes += piece.length
    if (discardedBytes > DISCARDED_BYTES_MAX) response.destroy()
  })
  if (response.complete || response.destroyed) return
  const deadline = setTimeout(() => response.destroy(), DISCARD_MS_MAX).unref()
  response.once('close', () => clearTimeout(deadline))
}

/** Throws when `body` falls below `PROGRESS_MIN`. The time that its reader takes does not count. */
async function* whileAdvancing(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let receivedBytes = 0
  let waitedMs = 0
  let askedMs = performance.now()
  for await (const piece of body) {
    receivedBytes += piece.length
    waitedMs += performance.now() - askedMs
    if (receivedBytes >= PROGRESS_MIN.bytes) {
      receivedBytes = 0
      waitedMs = 0
    } else if (waitedMs > PROGRESS_MIN.withinMs) {
      const seconds = PROGRESS_MIN.withinMs / 1_000
      throw new Error(`only ${receivedBytes} bytes arrived within the timeout of ${seconds} s`)
    }
    yield piece
    askedMs = performance.now()
  }
}
