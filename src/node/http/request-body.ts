import type { IncomingMessage } from 'node:http'
import { err, ok, type Result } from '../../base/result.ts'

/** The body was too large for memory, or was cut off, in which case nobody waits for an answer. */
export type BodyRefusal = { readonly kind: 'too-large' } | { readonly kind: 'cut' }

/**
 * Reads a small body as a whole. Uses the raw events, which cost a third of an iterator. Refuses as
 * soon as more than `sizeBytesMax` is announced or arrives; `refuse` discards the rest.
 */
export function readBody(
  request: IncomingMessage,
  sizeBytesMax: number,
): Promise<Result<Buffer, BodyRefusal>> {
  return new Promise((resolve) => {
    if (request.destroyed) resolve(err({ kind: 'cut' }))
    const pieces: Buffer[] = []
    let sizeBytes = 0
    const take = (piece: Buffer) => {
      sizeBytes += piece.length
      pieces.push(piece)
      if (sizeBytes <= sizeBytesMax) return
      request.off('data', take)
      resolve(err({ kind: 'too-large' }))
    }
    request.on('data', take)
    request.on('end', () => {
      const [first] = pieces
      resolve(ok(first?.length === sizeBytes ? first : Buffer.concat(pieces, sizeBytes)))
    })
    request.on('close', () => resolve(err({ kind: 'cut' })))
  })
}

/** Whether the headers announce a larger body, which is refused before it is sent. */
export function announcesMore({ headers }: IncomingMessage, sizeBytesMax: number): boolean {
  return Number(headers['content-length'] ?? 0) > sizeBytesMax
}
