/** HTTP headers that are stored with an object and returned when it is downloaded. */
import { ok } from '../../base/result.ts'
import { refuse, type S3Result } from '../refusal.ts'
import { type Headers, headerValueOf, type Request } from './request.ts'

const STANDARD_HEADERS = [
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'content-type',
  'expires',
]

/** Query parameters with which a download overrides the stored standard headers. */
export const OVERRIDES = STANDARD_HEADERS.map((name) => `response-${name}`)

export const USER_METADATA_PREFIX = 'x-amz-meta-'

/** Metadata size limit. S3 allows 8 KB for all upload headers, and 2 KB for user metadata. */
const METADATA_BYTES_MAX = 8 * 1_024

export function isMetadata(name: string): boolean {
  return STANDARD_HEADERS.includes(name) || name.startsWith(USER_METADATA_PREFIX)
}

export function parseMetadata(headers: Headers): S3Result<Record<string, string>> {
  const metadata: Record<string, string> = { 'content-type': 'binary/octet-stream' }
  let sizeBytes = 0
  for (const [name, rawValue] of headers) {
    if (!isMetadata(name)) continue
    const value = name === 'content-encoding' ? withoutAwsChunked(rawValue) : rawValue
    if (value !== '' || name.startsWith(USER_METADATA_PREFIX)) metadata[name] = value
    sizeBytes += name.length + value.length
  }
  if (sizeBytes <= METADATA_BYTES_MAX) return ok(metadata)
  const detail = `The metadata has ${sizeBytes} bytes; the limit is ${METADATA_BYTES_MAX}.`
  return refuse('MetadataTooLarge', detail)
}

export function parseOverrides({ query }: Request): S3Result<Record<string, string>> {
  const overrides: Record<string, string> = {}
  for (const name of STANDARD_HEADERS) {
    const rawValue = query.get(`response-${name}`)
    if (rawValue === undefined) continue
    const value = headerValueOf(rawValue)
    if (value === undefined) {
      return refuse('InvalidArgument', `response-${name} has a control character.`)
    }
    overrides[name] = value
  }
  return ok(overrides)
}

function withoutAwsChunked(encodings: string): string {
  const others = encodings.split(',').filter((each) => each.trim().toLowerCase() !== 'aws-chunked')
  return others.join(',').trim()
}
