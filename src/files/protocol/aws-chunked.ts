/**
 * The body encoding `aws-chunked`, with or without signatures and a trailer:
 *
 *     <size in hex>[;chunk-signature=<hex>] CRLF <data> CRLF     for each chunk
 *     0[;chunk-signature=<hex>] CRLF
 *     <name>:<value> CRLF                                        for each header of the trailer
 *     [x-amz-trailer-signature:<hex> CRLF]
 *     CRLF
 */
import { createHash } from 'node:crypto'
import { ok } from '../../base/result.ts'
import { refuse, type S3Result } from '../refusal.ts'
import { splitOnce } from './request.ts'
import { type SignatureChain, WRONG_SIGNATURE } from './signature.ts'

/** Line length limit. The longest valid line, a SHA-512 in the trailer, has 110 characters. */
const LINE_LENGTH_MAX = 256

/** Trailer line limit: enough for a checksum, a signature, and the empty lines that clients add. */
const TRAILER_LINES_MAX = 8

const LINE_FEED = 0x0a

const MALFORMED = refuse('IncompleteBody', 'The aws-chunked body is malformed or truncated.')

/**
 * Streaming decoder for `aws-chunked`. It returns data before the signature has been verified, so
 * callers must not trust the data until `end` succeeds.
 */
export class AwsChunkedDecoder {
  readonly #chain: SignatureChain | undefined
  #state: 'size' | 'data' | 'data-end' | 'trailer' = 'size'
  #line = ''
  #remainingBytes = 0
  #signature = ''
  #hash = createHash('sha256')
  readonly #trailer: string[] = []

  /** Pass undefined as `chain` if the chunks are unsigned. */
  constructor(chain: SignatureChain | undefined) {
    this.#chain = chain
  }

  /**
   * Decodes `bytes`, and returns the payload data as views of it. Must not be called after an
   * error.
   */
  push(bytes: Uint8Array): S3Result<Uint8Array[]> {
    const data: Uint8Array[] = []
    for (let at = 0; at < bytes.length;) {
      if (this.#state === 'data') {
        const piece = bytes.subarray(at, at + this.#remainingBytes)
        data.push(piece)
        if (this.#chain !== undefined) this.#hash.update(piece)
        at += piece.length
        this.#remainingBytes -= piece.length
        if (this.#remainingBytes === 0) this.#state = 'data-end'
        continue
      }
      const lineEnd = bytes.indexOf(LINE_FEED, at)
      const end = lineEnd < 0 ? bytes.length : lineEnd
      if (this.#line.length + end - at > LINE_LENGTH_MAX) return MALFORMED
      this.#line += String.fromCharCode(...bytes.subarray(at, end))
      at = end + 1
      if (lineEnd < 0) break
      const parsed = this.#parseLine(this.#line.replace(/\r$/, ''))
      if (!parsed.ok) return parsed
      this.#line = ''
    }
    return ok(data)
  }

  /**
   * Checks that the final chunk has arrived and that a signed trailer matches its signature.
   * Returns the trailer headers.
   */
  end(): S3Result<ReadonlyMap<string, string>> {
    if (this.#state !== 'trailer' || this.#line !== '') return MALFORMED
    const fields = this.#trailer.filter((line) => line !== '').map((line) => splitOnce(line, ':'))
    const trailer = new Map(fields.map(([name, value]) => [name.toLowerCase(), value.trim()]))
    const signature = trailer.get('x-amz-trailer-signature') ?? ''
    trailer.delete('x-amz-trailer-signature')
    if (this.#chain === undefined || trailer.size === 0) return ok(trailer)
    const signed = [...trailer].map(([name, value]) => `${name}:${value}\n`).join('')
    return this.#chain.acceptsTrailer(signed, signature) ? ok(trailer) : WRONG_SIGNATURE
  }

  #parseLine(line: string): S3Result {
    if (this.#state === 'trailer') {
      this.#trailer.push(line)
      return this.#trailer.length > TRAILER_LINES_MAX ? MALFORMED : ok(undefined)
    }
    if (this.#state === 'data-end') {
      this.#state = 'size'
      return line === '' ? this.#checkChunk() : MALFORMED
    }
    const [, size, signature = ''] =
      /^([\da-f]{1,12})(?:;chunk-signature=(\w+))?$/i.exec(line) ?? []
    if (size === undefined) return MALFORMED
    this.#signature = signature
    this.#remainingBytes = Number.parseInt(size, 16)
    if (this.#remainingBytes > 0) {
      this.#state = 'data'
      return ok(undefined)
    }
    // The empty chunk ends the data, and has a signature too.
    this.#state = 'trailer'
    return this.#checkChunk()
  }

  #checkChunk(): S3Result {
    if (this.#chain === undefined) return ok(undefined)
    const sha256 = this.#hash.digest('hex')
    this.#hash = createHash('sha256')
    return this.#chain.acceptsChunk(sha256, this.#signature) ? ok(undefined) : WRONG_SIGNATURE
  }
}
