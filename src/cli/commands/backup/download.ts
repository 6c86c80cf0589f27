import type { IncomingMessage } from 'node:http'
import { ok, type Result } from '../../../base/result.ts'
import { freeSocketBuffers } from '../../../base/socket-buffers.http.ts'
import { freeBuffer } from '../../../base/transient.ts'
import type { Failure } from '../../../client/failure.ts'
import type { Server } from '../../../client/server.ts'

/** Idle timeout, the same as in the general API client. */
const IDLE_TIMEOUT_MS = 120_000

/** Size limit for a response body, larger than any page or chunk. */
const BODY_BYTES_MAX = 16 * 1_024 * 1_024

/**
 * Downloads a response body, reusing the buffer `into` if it has the right size. Returns undefined
 * for a 404.
 *
 * A backup makes thousands of these requests, so the first attempt bypasses the general API client,
 * whose buffering costs more CPU time than the hashing. If that attempt fails, the general client
 * retries and explains the failure.
 */
export async function download(
  server: Server,
  url: string,
  into?: Uint8Array,
): Promise<Result<Uint8Array | undefined, Failure>> {
  const body = await getDirectly(server, url, into)
  return body === undefined ? server.read(url) : ok(body)
}

function getDirectly(
  { transport, headers }: Server,
  url: string,
  into: Uint8Array | undefined,
): Promise<Uint8Array | undefined> {
  const { promise, resolve } = Promise.withResolvers<Uint8Array | undefined>()
  const receive = (response: IncomingMessage) => {
    const sizeBytes = Number(response.headers['content-length'])
    // A missing Content-Length is NaN, which also fails this check.
    const hasAcceptableSize = sizeBytes <= BODY_BYTES_MAX
    if (response.statusCode !== 200 || !hasAcceptableSize) {
      request.destroy()
      return resolve(undefined)
    }
    const body = into?.length === sizeBytes ? into : new Uint8Array(sizeBytes)
    let receivedBytes = 0
    response.on('data', (chunk: Uint8Array) => {
      body.set(chunk, receivedBytes)
      receivedBytes += chunk.length
      freeBuffer(chunk)
    })
    response.on('close', () =>
      resolve(response.complete && receivedBytes === sizeBytes ? body : undefined),
    )
  }
  const request = transport
    .request(url, { headers, timeout: IDLE_TIMEOUT_MS })
    .on('response', receive)
  freeSocketBuffers(request)
  request.on('timeout', () => request.destroy())
  request.on('error', () => resolve(undefined))
  request.end()
  return promise
}
