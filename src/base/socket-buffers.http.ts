import type { ClientRequest } from 'node:http'
import { freeBuffer } from './transient.ts'

/**
 * Frees each buffer of a request's socket once the HTTP parser has copied it. Left to the garbage
 * collector, the buffers of large downloads take up to 90 MB.
 */
export function freeSocketBuffers(request: ClientRequest): void {
  request.once('socket', (socket) => {
    socket.on('data', freeBuffer)
    request.once('close', () => socket.off('data', freeBuffer))
  })
}
