import { ok } from '../../base/result.ts'
import type { Checksum } from '../protocol/checksum.ts'
import type { Payload, PayloadOptions } from '../protocol/payload.ts'
import type { Request } from '../protocol/request.ts'
import { formatXml, parseXml, type XmlElement, type XmlFields } from '../protocol/xml.ts'
import type { S3Result } from '../refusal.ts'
import type { BlueprintStore } from '../store/blueprint-store.ts'
import { readWhole } from '../store/source.ts'

/** An authenticated request, with the store of the blueprint that signed it. */
export type Call = {
  readonly request: Request
  readonly store: BlueprintStore
  /** Opens the request body. A client that expects `100 Continue` gets it on the first read. */
  payload(options: PayloadOptions): S3Result<Payload>
}

export type ReplyHeaders = Readonly<Record<string, string>>

/** Destination of a download. Both methods resolve with false if the client has disconnected. */
export type Receiver = {
  /** Waits until the responses to earlier requests on the same connection have been sent. */
  ready(): Promise<boolean>
  send(piece: Uint8Array): Promise<boolean>
}

export type Download = (receiver: Receiver) => Promise<S3Result>

export type Reply = {
  readonly kind: 'ok' | 'created' | 'no-content' | 'partial' | 'see-other' | 'not-modified'
  readonly headers?: ReplyHeaders
  readonly body?: Uint8Array | Download
}

export type Operation = (call: Call) => Promise<S3Result<Reply>>

/**
 * Maximum XML body size: enough for 10,000 parts with checksums, or 1,000 keys of maximum length.
 */
const XML_BYTES_MAX = 4 * 1_024 ** 2

/**
 * Largest XML body that is read immediately. Bodies of a larger or undeclared size may have to
 * wait, because only a few of them are read concurrently.
 */
const SMALL_XML_BYTES_MAX = 16 * 1_024

export const NO_CONTENT: S3Result<Reply> = ok({ kind: 'no-content' })

export function xmlReply(
  root: string,
  content: XmlFields | string,
  extraHeaders: ReplyHeaders = {},
): S3Result<Reply> {
  const headers = { ...extraHeaders, 'content-type': 'application/xml' }
  return ok({ kind: 'ok', headers, body: formatXml(root, content) })
}

/** Reads and parses an XML request body. Returns undefined if the body is empty. */
export async function readXml(
  call: Call,
  root: string,
  { ignoresChecksum = false } = {},
): Promise<S3Result<XmlElement | undefined>> {
  const payload = call.payload({ bytesMax: XML_BYTES_MAX, needsSize: false, ignoresChecksum })
  if (!payload.ok) return payload
  const read = () => readWhole(payload.value)
  const isSmall = payload.value.bytesMax <= SMALL_XML_BYTES_MAX
  const bytes = await (isSmall ? read() : call.store.transfers.document(read))
  if (!bytes.ok) return bytes
  return bytes.value.length === 0 ? ok(undefined) : parseXml(bytes.value, root)
}

export function ownerOf({ store }: Call): XmlFields {
  return { ID: store.partition.blueprint, DisplayName: store.partition.blueprint }
}

export function checksumField(checksum: Checksum | undefined): XmlFields {
  return checksum === undefined ? {} : { [`Checksum${checksum.algorithm}`]: checksum.value }
}

export function isoTime(ms: number): string {
  return new Date(ms).toISOString()
}
