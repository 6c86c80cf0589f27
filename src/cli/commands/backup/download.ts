import type { IncomingMessage } from 'node:http'
import { ok, type Result } from '../../../base/result.ts'
import { giveBack } from '../../../base/transient.ts'
import type { Failure } from '../../../client/failure.ts'
import type { Server } from '../../../client/server.ts'

/** The time-out for a byte is that of the general client. */
const IDLE_MS = 120_000

/** Larger than any page or chunk. */
const BODY_BYTES_MAX = 16 * 1_024 * 1_024

/**
 * The body of a GET, in `into` if that is given and fits; undefined for 404. A backup makes
 * thousands of these, so the first attempt bypasses the general client, whose buffers cost more
 * processor time than the hashing. If it fails, that client retries and explains the failure.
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
    if (response.statusCode !== 200 || !(sizeBytes <= BODY_BYTES_MAX)) {
      request.destroy()
      return resolve(undefined)
    }
    const body = into?.length === sizeBytes ? into : new Uint8Array(sizeBytes)
    let filled = 0
    response.on('data', (piece: Uint8Array) => {
      body.set(piece, filled)
      filled += piece.length
      giveBack(piece)
    })
    response.on('close', () =>
      resolve(response.complete && filled === sizeBytes ? body : undefined),
    )
  }
  const request = transport.request(url, { headers, timeout: IDLE_MS }).on('response', receive)
  // The parser has copied what it needs by then. Left to the collector, these reads take 90 MB.
  request.on('socket', (socket) => {
    socket.on('data', giveBack)
    request.on('close', () => socket.off('data', giveBack))
  })
  request.on('timeout', () => request.destroy())
  request.on('error', () => resolve(undefined))
  request.end()
  return promise
}
