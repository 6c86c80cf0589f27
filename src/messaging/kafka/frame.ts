/** Kafka framing. A frame consists of a four-byte size, a header and a message. */
import { concat } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { MalformedError, WireReader, WireWriter } from '../records/index.ts'
import { decodeMessage, encodeMessage, type Layout, skipTaggedFields } from './codec.ts'
import { DEFINITIONS } from './definitions.ts'
import { ERROR } from './errors.ts'
import { type ApiName, apiNameOf, definitionOf, type Request, type Response } from './messages.ts'
import { describeUnsupported } from './unsupported.ts'

export const SIZE_BYTES = 4

export type RequestHeader = {
  readonly name: ApiName
  readonly version: number
  readonly correlationId: number
  readonly clientId: string
}

export type RequestFrame = {
  [Name in ApiName]: RequestHeader & { readonly name: Name; readonly body: Request<Name> }
}[ApiName]

/**
 * Splits a byte stream into frames. It allocates only for bytes received, not for announced sizes.
 */
export class FrameSplitter {
  readonly #frameBytesMax: number
  #chunks: Uint8Array[] = []
  #bufferedBytes = 0
  /** Size of the current frame, once its four-byte prefix has arrived. */
  #frameBytes: number | undefined

  constructor(frameBytesMax: number) {
    this.#frameBytesMax = frameBytesMax
  }

  /**
   * Returns the frames that `chunk` completes, without size prefixes. After an error, the rest of
   * the stream cannot be split.
   */
  push(chunk: Uint8Array): Result<Uint8Array[], string> {
    const frames: Uint8Array[] = []
    let rest = chunk
    while (true) {
      const missingBytes = (this.#frameBytes ?? SIZE_BYTES) - this.#bufferedBytes
      if (rest.length < missingBytes) {
        if (rest.length > 0) this.#chunks.push(rest)
        this.#bufferedBytes += rest.length
        return ok(frames)
      }
      const last = rest.subarray(0, missingBytes)
      const whole = this.#chunks.length === 0 ? last : concat([...this.#chunks, last])
      rest = rest.subarray(missingBytes)
      this.#chunks = []
      this.#bufferedBytes = 0
      if (this.#frameBytes === undefined) {
        const size = parseFrameSize(whole, this.#frameBytesMax)
        if (!size.ok) return size
        this.#frameBytes = size.value
      } else {
        frames.push(whole)
        this.#frameBytes = undefined
      }
    }
  }
}

/** Reads and validates a frame's four-byte size prefix. */
export function parseFrameSize(bytes: Uint8Array, bytesMax: number): Result<number, string> {
  const size = new WireReader(bytes).int32()
  if (size >= 0 && size <= bytesMax) return ok(size)
  return err(`the request has ${size} bytes, but the limit is ${bytesMax}`)
}

/**
 * Decodes a request frame. Errors cannot be sent to the client, as the response layout is unknown.
 */
export function decodeRequest(frame: Uint8Array): Result<RequestFrame, string> {
  try {
    const reader = new WireReader(frame)
    const key = reader.int16()
    const version = reader.int16()
    const correlationId = reader.int32()
    const name = apiNameOf(key)
    if (name === undefined) return err(describeUnsupported(key))
    const { min, max, request } = definitionOf(name)
    if (name === 'ApiVersions' && version > max) {
      const body = { clientSoftwareName: '', clientSoftwareVersion: '' }
      return ok({ name, version, correlationId, clientId: '', body })
    }
    if (version < min || version > max) {
      return err(`${name} supports versions ${min} to ${max}, not ${version}`)
    }
    // A null client id has the length -1.
    const clientId = reader.text(Math.max(0, reader.int16()))
    const layout = layoutOf(name, version)
    if (layout.isFlexible) skipTaggedFields(reader)
    const body = decodeMessage(reader, request, layout)
    return ok({ name, version, correlationId, clientId, body } as RequestFrame)
  } catch (error) {
    if (error instanceof MalformedError) return err(`a request is malformed: ${error.message}`)
    throw error
  }
}

/** Encodes the response frame for a request, in pieces. Large byte fields are not copied. */
export function encodeResponse<Name extends ApiName>(
  { name, version, correlationId }: RequestHeader & { readonly name: Name },
  response: Response<Name>,
): Uint8Array[] {
  const layout = layoutOf(name, version)
  // The frame size is 0 for now, and is filled in once it is known.
  const writer = new WireWriter().int32(0).int32(correlationId)
  // The ApiVersions response header is never flexible, since clients read it before they know which
  // versions the broker supports.
  if (layout.isFlexible && name !== 'ApiVersions') writer.unsignedVarint(0)
  encodeMessage(writer, definitionOf(name).response, response, layout)
  const pieces = writer.parts()
  const first = pieces[0] as Uint8Array
  new DataView(first.buffer, first.byteOffset).setInt32(0, writer.sizeBytes - SIZE_BYTES)
  return pieces
}

/** Encodes the ApiVersions response. A client that is too new gets it in version 0, and retries. */
export function encodeApiVersions(header: RequestHeader): Uint8Array[] {
  const isSupported = header.version <= DEFINITIONS.ApiVersions.max
  return encodeResponse(
    { ...header, name: 'ApiVersions', version: isSupported ? header.version : 0 },
    { errorCode: isSupported ? ERROR.none : ERROR.unsupportedVersion, apiKeys: API_KEYS },
  )
}

/**
 * The supported versions of each request. Produce is announced from version 0, because older
 * librdkafka releases disable compression otherwise (KAFKA-18659).
 */
const API_KEYS = Object.entries(DEFINITIONS).map(([name, { key, min, max }]) => ({
  apiKey: key,
  minVersion: name === 'Produce' ? 0 : min,
  maxVersion: max,
}))

export function layoutOf(name: ApiName, version: number): Layout {
  return { version, isFlexible: version >= (definitionOf(name).flexibleFrom ?? Infinity) }
}
