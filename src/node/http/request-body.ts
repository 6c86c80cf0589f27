import type { IncomingMessage } from 'node:http'
import { err, ok, type Result } from '../../base/result.ts'

/**
 * A failed body read: the body exceeds the limit, or the client disconnected (`cut`) and needs no
 * response.
 */
export type BodyRefusal = { readonly kind: 'too-large' } | { readonly kind: 'cut' }

/**
 * Reads a small body into memory. Uses stream events, which cost a third as much as an async
 * iterator. Fails as soon as more than `sizeBytesMax` has arrived, and `refuse` then discards the
 * rest.
 */
export function readBody(
  request: IncomingMessage,
  sizeBytesMax: number,
): Promise<Result<Buffer, BodyRefusal>> {
  return new Promise((resolve) => {
    if (request.destroyed) resolve(err({ kind: 'cut' }))
    const chunks: Buffer[] = []
    let sizeBytes = 0
    const onData = (chunk: Buffer) => {
      sizeBytes += chunk.length
      chunks.push(chunk)
      if (sizeBytes <= sizeBytesMax) return
      request.off('data', onData)
      resolve(err({ kind: 'too-large' }))
    }
    request.on('data', onData)
    request.on('end', () => {
      const [first] = chunks
      // Avoid a copy if the body arrived in one chunk.
      const body = first?.length === sizeBytes ? first : Buffer.concat(chunks, sizeBytes)
      resolve(ok(body))
    })
    request.on('close', () => resolve(err({ kind: 'cut' })))
  })
}

/**
 * Reports whether `Content-Length` exceeds the limit, so that the body can be rejected before it is
 * sent.
 */
export function contentLengthExceeds({ headers }: IncomingMessage, sizeBytesMax: number): boolean {
  return Number(headers['content-length'] ?? 0) > sizeBytesMax
}
