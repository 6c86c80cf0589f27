import type { IncomingMessage, ServerResponse } from 'node:http'
import { TLSSocket } from 'node:tls'
import type { Digest } from '../../base/ids.ts'
import type { BlobReader, BlobStore, ByteRange } from '../../base/port.ts'
import type { Exchange } from '../../slice/index.ts'
import { type Decision, decide } from '../model/conditional-request.ts'
import type { Refusal } from '../model/refusal.ts'
import type { SharedBody } from '../proxy/index.ts'
import { readRefusal } from '../store/content.ts'
import type { Head } from './head.http.ts'
import { NON_FATAL_HEADERS } from './problem.http.ts'

/** Sends a body from memory, honouring conditional and range requests. */
export function sendBytes(exchange: Exchange, head: Head, bytes: Uint8Array): void {
  const { request, response } = exchange
  const decision = evaluateConditions(request, head)
  if (respondWithoutBody(exchange, head, decision)) return
  if (decision.kind === 'part') {
    writePartHead(response, head, decision.range)
    endInBatch(response, bytes.subarray(decision.range.start, decision.range.end))
    return
  }
  response.writeHead(200, head.fields)
  endInBatch(response, bytes)
}

const NO_BODY = new Uint8Array()

/** The responses that became ready in this turn of the event loop, at most one per connection. */
const batch: { readonly response: ServerResponse; readonly body: Uint8Array }[] = []

/**
 * Defers a response until all requests that have already arrived are handled. Under load, this uses
 * 25% less CPU time than alternating between handling and writing.
 */
function endInBatch(response: ServerResponse, body: Uint8Array): void {
  if (batch.length === 0) setImmediate(sendBatch)
  batch.push({ response, body })
}

function sendBatch(): void {
  for (const { response, body } of batch.splice(0)) endWith(response, body)
}

/**
 * Bodies up to this size are sent as a string. Node then writes headers and body together, without
 * an extra allocation.
 */
const SENT_AS_TEXT_BYTES_MAX = 12 * 1_024

/**
 * Write size for large bodies. Anything from 350 to 520 KiB performs the same. Smaller pieces cost
 * the server more CPU time, and larger pieces the client.
 */
const PIECE_BYTES = 384 * 1_024

/**
 * Write size with TLS, where each connection keeps a copy of its piece until it closes. Costs 5%
 * more CPU time than `PIECE_BYTES`.
 */
const ENCRYPTED_PIECE_BYTES = 128 * 1_024

/**
 * Ends the response with `bytes`. Yields to other connections between the pieces of a large body,
 * so that the data in flight fits into the CPU cache.
 */
function endWith(response: ServerResponse, bytes: Uint8Array): void {
  if (bytes.length <= SENT_AS_TEXT_BYTES_MAX) {
    // Latin-1 maps each byte to one character.
    response.end(Buffer.prototype.latin1Slice.call(bytes, 0, bytes.length), 'latin1')
    return
  }
  const pieceBytes = isEncrypted(response) ? ENCRYPTED_PIECE_BYTES : PIECE_BYTES
  if (bytes.length <= pieceBytes) {
    response.end(bytes)
    return
  }
  const rest = bytes.subarray(pieceBytes)
  response.write(bytes.subarray(0, pieceBytes), () => {
    setImmediate(() => {
      if (!response.destroyed) endWith(response, rest)
    })
  })
}

/**
 * Sends a blob if it is in the memory cache, and reports whether it did. The blob is pinned until
 * the response closes. Otherwise slow clients could hold unbounded memory that the cache does not
 * account for.
 */
export function sendCached(
  exchange: Exchange,
  head: Head,
  blobs: BlobStore,
  digest: Digest,
): boolean {
  const cached = blobs.cached(digest)
  if (cached === undefined) return false
  const { response } = exchange
  // A destroyed response emits no further `close` event, so it would never unpin the blob.
  if (!response.destroyed) response.once('close', blobs.pin(digest))
  sendBytes(exchange, head, cached)
  return true
}

/** Sends a blob from the memory cache, or streams it from disk in bounded memory. */
export async function sendFile(
  exchange: Exchange,
  head: Head,
  blobs: BlobStore,
  digest: Digest,
): Promise<Refusal | undefined> {
  if (sendCached(exchange, head, blobs, digest)) return undefined
  const { request, response } = exchange
  const decision = evaluateConditions(request, head)
  if (respondWithoutBody(exchange, head, decision)) return undefined
  const range = decision.kind === 'part' ? decision.range : undefined
  const opened = await blobs.get(digest, range)
  if (!opened.ok) return readRefusal(opened.error)
  try {
    return await streamBlob(opened.value, response, () => {
      if (range === undefined) response.writeHead(200, head.fields)
      else writePartHead(response, head, range)
    })
  } finally {
    opened.value.close()
  }
}

/**
 * Streams a file that is still being fetched. If the fetch fails, closes the connection so that the
 * client detects the incomplete body.
 */
export async function sendArriving(
  exchange: Exchange,
  head: Head,
  body: SharedBody,
): Promise<void> {
  if (body.bytes !== undefined) return sendBytes(exchange, head, body.bytes)
  const { request, response } = exchange
  const decision = evaluateConditions(request, head)
  if (respondWithoutBody(exchange, head, decision)) return
  const range = decision.kind === 'part' ? decision.range : { start: 0, end: body.sizeBytes }
  if (decision.kind === 'part') writePartHead(response, head, range)
  else response.writeHead(200, head.fields)
  try {
    for await (const piece of body.read(range)) {
      if (!(await writeAll(response, piece))) return
    }
    response.end()
  } catch {
    response.destroy()
  }
}

/**
 * Reports whether the request has a condition, such as `If-None-Match`, that can only be evaluated
 * against the complete file. `Range` does not count.
 */
export function isConditional({ headers }: IncomingMessage): boolean {
  return CONDITION_AND_RANGE_HEADERS.some((name) => name !== 'range' && headers[name] !== undefined)
}

/**
 * Streams a blob. Delays the headers until the first piece is verified, so that damage at the start
 * can still produce an error response.
 */
async function streamBlob(
  reader: BlobReader,
  response: ServerResponse,
  writeHead: () => void,
): Promise<Refusal | undefined> {
  for (;;) {
    const piece = await reader.next()
    if (!piece.ok) {
      if (!response.headersSent) return readRefusal(piece.error)
      // The status is already sent, so close the connection to signal an incomplete body.
      response.destroy()
      return undefined
    }
    if (!response.headersSent) writeHead()
    if (piece.value === undefined) {
      response.end()
      return undefined
    }
    if (!(await writeAll(response, piece.value))) return undefined
  }
}

/** Writes a piece, in smaller parts with TLS. Resolves with false if the client disconnects. */
async function writeAll(response: ServerResponse, piece: Uint8Array): Promise<boolean> {
  const partBytes = isEncrypted(response) ? ENCRYPTED_PIECE_BYTES : piece.length
  for (let at = 0; at < piece.length; at += partBytes) {
    if (!(await writePiece(response, piece.subarray(at, at + partBytes)))) return false
  }
  return true
}

function isEncrypted({ socket }: ServerResponse): boolean {
  return socket instanceof TLSSocket
}

/**
 * Writes a piece, and resolves with true once the OS has accepted it and its memory can be reused,
 * or with false if the client has disconnected. Listens for `close`, because a response queued
 * behind another on its connection gets no write error.
 */
function writePiece(response: ServerResponse, piece: Uint8Array): Promise<boolean> {
  return new Promise((resolve) => {
    const onClose = () => resolve(false)
    response.once('close', onClose)
    response.write(piece, (error) => {
      response.off('close', onClose)
      resolve(error === undefined || error === null)
    })
  })
}

/**
 * Sends the response if it needs no file content (304, 412, 416 or HEAD), and reports whether it
 * did.
 */
function respondWithoutBody(exchange: Exchange, head: Head, decision: Decision): boolean {
  const { request, response } = exchange
  switch (decision.kind) {
    case 'not-modified':
      response.writeHead(304, withoutLength(head.fields)).end()
      return true
    case 'precondition-failed':
      exchange.refuse(
        {
          status: 412,
          title: 'Precondition failed',
          detail: 'The file does not match If-Match or If-Unmodified-Since.',
        },
        NON_FATAL_HEADERS,
      )
      return true
    case 'unsatisfiable':
      exchange.refuse(
        {
          status: 416,
          title: 'Range not satisfiable',
          detail: `The file has ${head.validators.sizeBytes} bytes.`,
        },
        { ...NON_FATAL_HEADERS, 'Content-Range': `bytes */${head.validators.sizeBytes}` },
      )
      return true
    case 'part':
    case 'full':
      if (request.method !== 'HEAD') return false
      endInBatch(response.writeHead(200, head.fields), NO_BODY)
      return true
  }
}

/** Shared result for the hot path: most requests have no conditional or range header. */
const FULL: Decision = { kind: 'full' }

const CONDITION_AND_RANGE_HEADERS = [
  'if-match',
  'if-none-match',
  'if-modified-since',
  'if-unmodified-since',
  'range',
] as const

function evaluateConditions({ headers, method }: IncomingMessage, head: Head): Decision {
  if (!CONDITION_AND_RANGE_HEADERS.some((name) => headers[name] !== undefined)) return FULL
  const ifRange = headers['if-range']
  return decide(
    {
      ifMatch: headers['if-match'],
      ifNoneMatch: headers['if-none-match'],
      ifModifiedSince: headers['if-modified-since'],
      ifUnmodifiedSince: headers['if-unmodified-since'],
      ifRange: typeof ifRange === 'string' ? ifRange : undefined,
      range: method === 'GET' ? headers.range : undefined,
    },
    head.validators,
  )
}

function writePartHead(response: ServerResponse, head: Head, range: ByteRange): void {
  const { start, end } = range
  const fields = withoutLength(head.fields)
  fields.push('Content-Length', String(end - start))
  fields.push('Content-Range', `bytes ${start}-${end - 1}/${head.validators.sizeBytes}`)
  response.writeHead(206, fields)
}

function withoutLength(fields: readonly string[]): string[] {
  return fields.filter((field, at) => {
    // Names and values alternate.
    const isName = at % 2 === 0
    const name = isName ? field : fields[at - 1]
    return name !== 'Content-Length'
  })
}
