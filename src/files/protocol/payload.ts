import { decodeHex } from '../../base/bytes.ts'
import { ok } from '../../base/result.ts'
import { notImplemented, refuse, type S3Result } from '../refusal.ts'
import { AwsChunkedDecoder } from './aws-chunked.ts'
import { ALGORITHMS, type Algorithm, checksumHeader, Digester, type Digests } from './checksum.ts'
import type { Headers } from './request.ts'
import { type Signed, UNSIGNED_PAYLOAD } from './signature.ts'

/**
 * Values of `x-amz-content-sha256` that select `aws-chunked`, each mapped to whether the chunks are
 * signed.
 */
const STREAMING: ReadonlyMap<string, boolean> = new Map([
  ['STREAMING-AWS4-HMAC-SHA256-PAYLOAD', true],
  ['STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER', true],
  ['STREAMING-UNSIGNED-PAYLOAD-TRAILER', false],
])

export type PayloadOptions = {
  readonly bytesMax: number
  /** Whether the size must be declared. If not, the body may use HTTP chunked encoding. */
  readonly needsSize: boolean
  /** Checksum to compute even if the client sends none. */
  readonly algorithm?: Algorithm | undefined
  /** Set if the `x-amz-checksum-…` headers describe something other than this body. */
  readonly ignoresChecksum?: boolean
}

type Expected = {
  readonly sizeBytes: number | undefined
  readonly bytesMax: number
  readonly sha256: string | undefined
  readonly md5: string | undefined
  readonly algorithm: Algorithm | undefined
  /** Checksum from a request header. Undefined if it is in the trailer, or if none was sent. */
  readonly checksum: string | undefined
  readonly hasTrailer: boolean
}

const WRONG_SIZE = refuse(
  'IncompleteBody',
  'The body size does not match the size declared in the headers.',
)

/** A request body, decoded and verified against the size and digests in the request headers. */
export class Payload {
  readonly #raw: AsyncIterable<Uint8Array>
  readonly #decoder: AwsChunkedDecoder | undefined
  readonly #expected: Expected
  /**
   * Result of `verify`. It is `WRONG_SIZE` until the body has been read, and stays so if the body
   * is shorter or longer than declared.
   */
  #verdict: S3Result<Digests> = WRONG_SIZE

  /** Validates the headers, without reading the body. `raw` may end early, but must not throw. */
  static open(
    headers: Headers,
    { payloadHash, chain }: Pick<Signed, 'payloadHash' | 'chain'>,
    raw: AsyncIterable<Uint8Array>,
    options: PayloadOptions,
  ): S3Result<Payload> {
    const expected = parseExpected(headers, payloadHash, options)
    if (!expected.ok) return expected
    if (!STREAMING.has(payloadHash)) return ok(new Payload(raw, undefined, expected.value))
    const isSigned = STREAMING.get(payloadHash)
    const decoder = new AwsChunkedDecoder(isSigned ? chain : undefined)
    return ok(new Payload(raw, decoder, expected.value))
  }

  private constructor(
    raw: AsyncIterable<Uint8Array>,
    decoder: AwsChunkedDecoder | undefined,
    expected: Expected,
  ) {
    this.#raw = raw
    this.#decoder = decoder
    this.#expected = expected
  }

  /** Declared body size. Meaningful only if the payload was opened with `needsSize`. */
  get sizeBytes(): number {
    return this.#expected.sizeBytes ?? 0
  }

  /** Declared body size, or the size limit if none was declared. */
  get bytesMax(): number {
    return this.#expected.sizeBytes ?? this.#expected.bytesMax
  }

  /**
   * Streams the decoded body. On a failure the stream ends early, and `verify` returns the error.
   */
  async *pieces(): AsyncGenerator<Uint8Array> {
    const { sizeBytes, bytesMax, algorithm } = this.#expected
    const digester = new Digester(algorithm)
    let receivedBytes = 0
    for await (const bytes of this.#raw) {
      const decoded = this.#decoder?.push(bytes) ?? ok([bytes])
      if (!decoded.ok) {
        this.#verdict = decoded
        return
      }
      for (const piece of decoded.value) {
        receivedBytes += piece.length
        if (receivedBytes > this.bytesMax) {
          if (sizeBytes === undefined) this.#verdict = tooLarge(bytesMax)
          return
        }
        yield digester.update(piece)
      }
    }
    const isComplete = sizeBytes === undefined || receivedBytes === sizeBytes
    if (isComplete) this.#verdict = this.#check(digester.finish())
  }

  verify(): S3Result<Digests> {
    return this.#verdict
  }

  #check(digests: Digests): S3Result<Digests> {
    const { sha256, md5, algorithm, hasTrailer } = this.#expected
    const trailer = this.#decoder?.end()
    if (trailer?.ok === false) return trailer
    if (sha256 !== undefined && sha256 !== digests.sha256) {
      return refuse('XAmzContentSHA256Mismatch', 'The body does not match x-amz-content-sha256.')
    }
    if (md5 !== undefined && md5 !== decodeHex(digests.md5).toBase64()) {
      return refuse('BadDigest', 'The body does not match Content-MD5.')
    }
    if (algorithm === undefined) return ok(digests)
    const name = checksumHeader(algorithm)
    // A checksum that was announced for the trailer but not sent counts as a mismatch.
    const checksum = hasTrailer ? (trailer?.value.get(name) ?? '') : this.#expected.checksum
    if (checksum === undefined || checksum === digests.checksum?.value) return ok(digests)
    return refuse('BadDigest', `The body does not match ${name}.`)
  }
}

/**
 * Reads the expected size and digests from the headers. The body encoding is determined by
 * `x-amz-content-sha256`, not by `Content-Encoding`.
 */
function parseExpected(
  headers: Headers,
  payloadHash: string,
  options: PayloadOptions,
): S3Result<Expected> {
  const { bytesMax, needsSize } = options
  const isStreaming = STREAMING.has(payloadHash)
  const sha256 = /^[0-9a-f]{64}$/i.test(payloadHash) ? payloadHash.toLowerCase() : undefined
  if (!isStreaming && sha256 === undefined && payloadHash !== UNSIGNED_PAYLOAD) {
    const values = ['a SHA-256', UNSIGNED_PAYLOAD, ...STREAMING.keys()].join(', ')
    return refuse('InvalidArgument', `x-amz-content-sha256 must be one of: ${values}.`)
  }
  if (!isStreaming && headers.has('x-amz-decoded-content-length')) {
    return refuse('InvalidRequest', 'aws-chunked needs STREAMING-… in x-amz-content-sha256.')
  }
  const sizeHeader = isStreaming ? 'x-amz-decoded-content-length' : 'content-length'
  const size = headers.get(sizeHeader)
  const isMissing = size === undefined && needsSize
  const isMalformed = size !== undefined && !/^\d+$/.test(size)
  if (isMissing || isMalformed) {
    return refuse(
      'MissingContentLength',
      `The request needs a valid ${sizeHeader} header with the size of the body.`,
    )
  }
  const sizeBytes = size === undefined ? undefined : Number(size)
  if (sizeBytes !== undefined && sizeBytes > bytesMax) {
    return refuse('EntityTooLarge', `The body has ${size} bytes; the limit is ${bytesMax}.`)
  }
  const md5 = headers.get('content-md5')
  if (md5 !== undefined && !/^[A-Za-z0-9+/]{22}==$/.test(md5)) {
    return refuse('InvalidDigest', 'Content-MD5 must be 16 bytes, base64-encoded.')
  }
  const checksumHeaders: Headers = options.ignoresChecksum ? new Map() : headers
  const checksum = parseChecksumHeaders(checksumHeaders, options.algorithm)
  return checksum.ok ? ok({ sizeBytes, bytesMax, sha256, md5, ...checksum.value }) : checksum
}

function parseChecksumHeaders(
  headers: Headers,
  required: Algorithm | undefined,
): S3Result<Pick<Expected, 'algorithm' | 'checksum' | 'hasTrailer'>> {
  const trailer = headers.get('x-amz-trailer')?.toLowerCase()
  const inTrailer = ALGORITHMS.find((each) => checksumHeader(each) === trailer)
  if (trailer !== undefined && inTrailer === undefined)
    return notImplemented(`the trailer ${trailer}`)
  const inHeaders = ALGORITHMS.filter((each) => headers.has(checksumHeader(each)))
  const algorithms = [required, inTrailer, ...inHeaders].filter((each) => each !== undefined)
  const [algorithm, other] = new Set(algorithms)
  if (other !== undefined) {
    return refuse(
      'InvalidRequest',
      `Send only one checksum. The request has both ${algorithm} and ${other}.`,
    )
  }
  const checksum = algorithm && headers.get(checksumHeader(algorithm))
  return ok({ algorithm, checksum, hasTrailer: inTrailer !== undefined })
}

function tooLarge(bytesMax: number): S3Result<never> {
  return refuse('EntityTooLarge', `The body exceeds the limit of ${bytesMax} bytes.`)
}
