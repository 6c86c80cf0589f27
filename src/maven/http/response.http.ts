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
import { NOT_A_FAILURE } from './problem.http.ts'

/** Answers with bytes in memory; honours conditions and ranges. */
export function sendBytes(exchange: Exchange, head: Head, bytes: Uint8Array): void {
  const { request, response } = exchange
  const decision = decideOn(request, head)
  if (answerWithoutBody(exchange, head, decision)) return
  if (decision.kind === 'part') {
    writePartHead(response, head, decision.range)
    endInBatch(response, bytes.subarray(decision.range.start, decision.range.end))
    return
  }
  response.writeHead(200, head.fields)
  endInBatch(response, bytes)
}

const NO_BODY = new Uint8Array()

/** The responses that are ready in this turn of the event loop; at most one per connection. */
const batch: { readonly response: ServerResponse; readonly body: Uint8Array }[] = []

/**
 * Sends the response after all requests that have already arrived are handled. Under load that
 * takes a quarter less CPU time than alternating between handling and writing.
 */
function endInBatch(response: ServerResponse, body: Uint8Array): void {
  if (batch.length === 0) setImmediate(sendBatch)
  batch.push({ response, body })
}

function sendBatch(): void {
  for (const { response, body } of batch.splice(0)) endWith(response, body)
}

/**
 * Up to this size a body is sent as text: Node then writes head and body as one piece, without more
 * memory.
 */
const SENT_AS_TEXT_BYTES_MAX = 12 * 1_024

/**
 * From 350 to 520 KiB the size makes no difference. Smaller pieces cost the server more, larger
 * ones the client.
 */
const PIECE_BYTES = 384 * 1_024

/**
 * With TLS each connection keeps a copy of its piece until it is closed. This size costs 5 % more
 * processor time than the one above.
 */
const ENCRYPTED_PIECE_BYTES = 128 * 1_024

/**
 * Ends the response with `bytes`. Other connections are served between the pieces of a large body,
 * so that everything in flight still fits into the processor's cache.
 */
function endWith(response: ServerResponse, bytes: Uint8Array): void {
  if (bytes.length <= SENT_AS_TEXT_BYTES_MAX) {
    // In Latin-1 each character is a byte.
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
 * Answers with a blob if the memory cache has it. It is pinned until the client has it or is gone;
 * otherwise slow clients would hold more and more memory that the cache no longer counts.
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
  // A client that is gone already causes no further event.
  if (!response.destroyed) response.once('close', blobs.pin(digest))
  sendBytes(exchange, head, cached)
  return true
}

/**
 * Answers with a blob: in one piece from the memory cache, or streamed from the disk in bounded
 * memory.
 */
export async function sendFile(
  exchange: Exchange,
  head: Head,
  blobs: BlobStore,
  digest: Digest,
): Promise<Refusal | undefined> {
  if (sendCached(exchange, head, blobs, digest)) return undefined
  const { request, response } = exchange
  const decision = decideOn(request, head)
  if (answerWithoutBody(exchange, head, decision)) return undefined
  const range = decision.kind === 'part' ? decision.range : undefined
  const opened = await blobs.get(digest, range)
  if (!opened.ok) return readRefusal(opened.error)
  try {
    return await stream(opened.value, response, () => {
      if (range === undefined) response.writeHead(200, head.fields)
      else writePartHead(response, head, range)
    })
  } finally {
    opened.value.close()
  }
}

/**
 * Answers with a file that is still being fetched. Its client notices that a body which fails is
 * incomplete.
 */
export async function sendArriving(
  exchange: Exchange,
  head: Head,
  body: SharedBody,
): Promise<void> {
  if (body.bytes !== undefined) return sendBytes(exchange, head, body.bytes)
  const { request, response } = exchange
  const decision = decideOn(request, head)
  if (answerWithoutBody(exchange, head, decision)) return
  const range = decision.kind === 'part' ? decision.range : { start: 0, end: body.sizeBytes }
  if (decision.kind === 'part') writePartHead(response, head, range)
  else response.writeHead(200, head.fields)
  try {
    for await (const piece of body.read(range)) {
      if (!(await writtenWhole(response, piece))) return
    }
    response.end()
  } catch {
    response.destroy()
  }
}

/** Whether the answer depends on the whole file, as for a client that has a copy. */
export function isConditional({ headers }: IncomingMessage): boolean {
  return CONDITIONS.some((name) => name !== 'range' && headers[name] !== undefined)
}

/**
 * The head is sent with the first intact piece, so that damage at the beginning can still be
 * answered with a refusal.
 */
async function stream(
  reader: BlobReader,
  response: ServerResponse,
  writeHead: () => void,
): Promise<Refusal | undefined> {
  for (;;) {
    const piece = await reader.next()
    if (!piece.ok) {
      if (!response.headersSent) return readRefusal(piece.error)
      // Too late for a status: the client must notice that the body is incomplete.
      response.destroy()
      return undefined
    }
    if (!response.headersSent) writeHead()
    if (piece.value === undefined) {
      response.end()
      return undefined
    }
    if (!(await writtenWhole(response, piece.value))) return undefined
  }
}

async function writtenWhole(response: ServerResponse, piece: Uint8Array): Promise<boolean> {
  const partBytes = isEncrypted(response) ? ENCRYPTED_PIECE_BYTES : piece.length
  for (let at = 0; at < piece.length; at += partBytes) {
    if (!(await written(response, piece.subarray(at, at + partBytes)))) return false
  }
  return true
}

function isEncrypted({ socket }: ServerResponse): boolean {
  return socket instanceof TLSSocket
}

/**
 * Resolves when the system has taken the piece and its memory can be reused; false when the client
 * is gone. A response that waits behind another one on its connection gets no error for a failed
 * write, only `close`.
 */
function written(response: ServerResponse, piece: Uint8Array): Promise<boolean> {
  return new Promise((resolve) => {
    const gone = () => resolve(false)
    response.once('close', gone)
    response.write(piece, (error) => {
      response.off('close', gone)
      resolve(error === undefined || error === null)
    })
  })
}

/** True when the decision, or a HEAD request, needs no body and has been answered. */
function answerWithoutBody(exchange: Exchange, head: Head, decision: Decision): boolean {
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
        NOT_A_FAILURE,
      )
      return true
    case 'unsatisfiable':
      exchange.refuse(
        {
          status: 416,
          title: 'Range not satisfiable',
          detail: `The file has ${head.validators.sizeBytes} bytes.`,
        },
        { ...NOT_A_FAILURE, 'Content-Range': `bytes */${head.validators.sizeBytes}` },
      )
      return true
    case 'part':
    case 'full':
      if (request.method !== 'HEAD') return false
      endInBatch(response.writeHead(200, head.fields), NO_BODY)
      return true
  }
}

/** The hot path: most requests carry no condition at all. */
const FULL: Decision = { kind: 'full' }

const CONDITIONS = [
  'if-match',
  'if-none-match',
  'if-modified-since',
  'if-unmodified-since',
  'range',
] as const

function decideOn({ headers, method }: IncomingMessage, head: Head): Decision {
  if (!CONDITIONS.some((name) => headers[name] !== undefined)) return FULL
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
  return fields.filter((_, at) => {
    const name = at % 2 === 0 ? fields[at] : fields[at - 1]
    return name !== 'Content-Length'
  })
}
