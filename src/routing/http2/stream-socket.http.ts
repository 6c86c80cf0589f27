import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import { Duplex } from 'node:stream'
import { ChunkedBody } from '../upstream/chunked-body.ts'
import { parseResponseHead } from '../upstream/response-head.ts'
import { http1RequestHead, http2ResponseFields } from './translation.ts'

export type Http2Request = {
  readonly stream: ServerHttp2Stream
  readonly headers: IncomingHttpHeaders
  /** The same headers, as alternating names and values. */
  readonly fields: readonly string[]
}

/** What the router needs to know of the TLS connection that carries a stream. */
export type Peer = {
  readonly remoteAddress: string | undefined
  /** The host that the handshake has named. */
  readonly servername: string | undefined
}

type Done = (error?: Error | null) => void

/** Buffer in each direction. Node's default is too large for a connection's thousand streams. */
const BUFFER_BYTES = 16 * 1_024

const BLANK_LINE = Buffer.from('\r\n\r\n')

/**
 * Presents an HTTP/2 stream to Node's HTTP server as a TLS connection with one HTTP/1.1 request.
 * Reading gives the request, and what is written is the response.
 */
export class StreamSocket extends Duplex {
  readonly encrypted = true
  readonly remoteAddress: string | undefined
  readonly servername: string | undefined
  bytesRead = 0
  readonly #stream: ServerHttp2Stream
  readonly #method: string
  #flushedBytes = 0
  /** The response's decoder, or its remaining bytes. Undefined until its final head. */
  #body: ChunkedBody | number | undefined

  constructor({ stream, headers, fields }: Http2Request, peer: Peer) {
    super({ highWaterMark: BUFFER_BYTES })
    this.remoteAddress = peer.remoteAddress
    this.servername = peer.servername
    this.#stream = stream
    this.#method = headers[':method'] ?? ''
    stream.on('aborted', () => this.destroy())
    stream.on('close', () => this.destroy())
    const isChunked = !stream.endAfterHeaders && headers['content-length'] === undefined
    this.#receive(http1RequestHead(fields, isChunked))
    if (!stream.endAfterHeaders) this.#receiveBody(isChunked)
  }

  /** Includes buffered bytes, as for a socket. */
  get bytesWritten(): number {
    return this.#flushedBytes + this.writableLength
  }

  override _read(): void {
    this.#stream.resume()
  }

  override _writev(writes: { chunk: Buffer }[], done: Done): void {
    const stream = this.#stream
    const onFlushed = () => {
      for (const { chunk } of writes) this.#flushedBytes += chunk.length
      done()
    }
    let pieces: Buffer[]
    try {
      pieces = writes.flatMap(({ chunk }) => this.#takeResponse(chunk))
    } catch (cause) {
      // The client has reset the stream, or Node rejects the head.
      done(cause as Error)
      return
    }
    // Node itself ends a response that must have no body.
    const last = stream.writableEnded ? undefined : pieces.pop()
    if (last !== undefined) {
      stream.cork()
      for (const piece of pieces) stream.write(piece)
      stream.write(last, onFlushed)
      stream.uncork()
    }
    if (this.#isResponseComplete && !stream.writableEnded) stream.end()
    if (last === undefined) onFlushed()
  }

  override _destroy(error: Error | null, done: Done): void {
    const stream = this.#stream
    if (stream.closed) stream.destroy()
    else if (this.#isResponseComplete && stream.writableLength === 0) stream.resume().close()
    // `close` would first end the body, which could then pass for a whole one.
    else stream.destroy(new Error('the response is incomplete'))
    done(error)
  }

  get #isResponseComplete(): boolean {
    return typeof this.#body === 'object' ? this.#body.isDone : this.#body === 0
  }

  #receiveBody(isChunked: boolean): void {
    const stream = this.#stream
    stream.on('data', (bytes: Buffer) => {
      if (this.destroyed) return
      if (isChunked) this.#receive(`${bytes.length.toString(16)}\r\n`)
      const hasRoom = this.#receive(bytes)
      if (isChunked) this.#receive('\r\n')
      if (!hasRoom) stream.pause()
    })
    stream.on('end', () => {
      // Node also ends the body of a stream that was reset.
      if (isChunked && !stream.closed) this.#receive('0\r\n\r\n')
    })
  }

  #receive(piece: Buffer | string): boolean {
    this.bytesRead += piece.length
    return this.push(piece, 'latin1')
  }

  /** Sends the head that `bytes` may begin with, and returns their part of the body. */
  #takeResponse(bytes: Buffer): readonly Buffer[] {
    if (bytes.length === 0 || this.#isResponseComplete) return []
    if (this.#body === undefined) return this.#takeResponse(this.#sendHead(bytes))
    if (typeof this.#body === 'object') return this.#body.take(bytes)?.data ?? []
    this.#body -= bytes.length
    return [bytes]
  }

  /** Returns the bytes after the head. Node's server writes each head in one piece. */
  #sendHead(bytes: Buffer): Buffer {
    const end = bytes.indexOf(BLANK_LINE)
    const head = parseResponseHead(bytes.toString('latin1', 0, end), this.#method)
    if (head === undefined || head.body === 'until-close') {
      throw new Error('the router has written a response without framing')
    }
    const fields = http2ResponseFields(head)
    if (head.status < 200) this.#stream.additionalHeaders(fields)
    else {
      this.#stream.respond(fields, { endStream: head.body === 0 })
      this.#body = head.body === 'chunked' ? new ChunkedBody() : head.body
    }
    return bytes.subarray(end + BLANK_LINE.length)
  }
}
