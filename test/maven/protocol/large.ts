import { createHash } from 'node:crypto'
import { request } from 'node:http'
import { noise } from './client.ts'

export const MiB = 1_024 * 1_024

/** A piece of noise: a gigabyte of it costs the sender nothing. */
export const PIECE = noise(MiB, 'piece')

/** The piece that begins at this place of a large artifact: no two are equal, or a store would keep one for all. */
function pieceAt(offsetBytes: number): Buffer {
  const piece = Buffer.from(PIECE)
  piece.writeUInt32BE(offsetBytes / MiB)
  return piece
}

/**
 * Sends an artifact of `sizeBytes`, whole pieces, and gives the status; rejects when the connection breaks. `onSent` hears how
 * much has left so far.
 */
export function uploadLarge(
  port: number,
  path: string,
  sizeBytes: number,
  onSent: (sentBytes: number) => void = () => {},
): Promise<number> {
  return new Promise((resolve, reject) => {
    const headers = { 'Content-Length': sizeBytes }
    const put = request({ port, method: 'PUT', path, headers }, (response) => {
      response.resume()
      response.on('end', () => resolve(response.statusCode ?? 0))
    })
    put.on('error', reject)
    let sent = 0
    const send = () => {
      while (sent < sizeBytes) {
        const isTaken = put.write(pieceAt(sent))
        sent += MiB
        onSent(sent)
        if (!isTaken) {
          put.once('drain', send)
          return
        }
      }
      put.end()
    }
    send()
  })
}

/** What `downloadLarge` gives for an artifact that `uploadLarge` has sent. */
export function largeOf(sizeBytes: number): Received {
  const sha256 = createHash('sha256')
  for (let sent = 0; sent < sizeBytes; sent += MiB) sha256.update(pieceAt(sent))
  return { status: 200, sizeBytes, sha256: sha256.digest('hex') }
}

type Received = { readonly status: number; readonly sizeBytes: number; readonly sha256: string }

/** Reads an answer of any size without keeping it. */
export function downloadLarge(port: number, path: string): Promise<Received> {
  return new Promise((resolve, reject) => {
    const get = request({ port, path }, (response) => {
      const sha256 = createHash('sha256')
      let sizeBytes = 0
      response.on('data', (piece: Buffer) => {
        sizeBytes += piece.length
        sha256.update(piece)
      })
      response.on('error', reject)
      response.on('end', () => {
        resolve({ status: response.statusCode ?? 0, sizeBytes, sha256: sha256.digest('hex') })
      })
    })
    get.on('error', reject)
    get.end()
  })
}
