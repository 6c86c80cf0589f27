import * as z from 'zod/mini'
import { type Endpoint, isPayload, type Schema } from '../../api-types/endpoint.ts'
import { KEY_BYTES_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { describeLimit, type Exchange } from '../../slice/index.ts'
import { contentLengthExceeds, readBody } from '../http/request-body.ts'
import { type ApiRefusal, badRequest, invalidRequest } from './api-refusal.ts'

/**
 * Default body size limit. It equals the value limit of the control state, where most bodies go.
 */
const BODY_BYTES_MAX = 64 * 1_024

/**
 * Returns the raw request path. Dot segments are not resolved, since keys may contain them. For a
 * target in absolute form (RFC 9112 §3.2.2) it strips the authority, which `Guard` has checked.
 */
export function pathOf({ request: { url = '' } }: Exchange): string {
  const target = url.startsWith('/') ? url : url.replace(/^https?:\/\/[^/]*/i, '')
  const queryAt = target.indexOf('?')
  return queryAt === -1 ? target : target.slice(0, queryAt)
}

export function queryOf({ request: { url = '' } }: Exchange): URLSearchParams {
  const queryAt = url.indexOf('?')
  return new URLSearchParams(queryAt === -1 ? '' : url.slice(queryAt))
}

/**
 * Validates the encoding and length of path parameters. Hono leaves invalid percent escapes
 * undecoded, so two different paths could otherwise refer to the same key.
 */
export function checkParams(
  path: string,
  params: Readonly<Record<string, string>>,
): ApiRefusal | undefined {
  try {
    if (path.includes('%')) decodeURIComponent(path)
  } catch {
    return badRequest('The key is not percent-encoded UTF-8.')
  }
  const fits = Object.values(params).every((value) => Buffer.byteLength(value) <= KEY_BYTES_MAX)
  return fits ? undefined : badRequest(`A key can be at most ${KEY_BYTES_MAX} bytes in UTF-8.`)
}

export function parseQuery(exchange: Exchange, endpoint: Endpoint): Result<unknown, ApiRefusal> {
  const { query } = endpoint
  if (query === undefined || isPayload(query)) return ok(undefined)
  return validate(query, Object.fromEntries(queryOf(exchange)), endpoint)
}

export async function parseBody(
  exchange: Exchange,
  endpoint: Endpoint,
  schema: Schema,
): Promise<Result<unknown, ApiRefusal>> {
  const json = await readJson(exchange, endpoint)
  return json.ok ? validate(schema, json.value, endpoint) : json
}

/** Reads the body as JSON. Returns undefined for an empty body. */
export async function readJson(
  exchange: Exchange,
  { bodyBytesMax = BODY_BYTES_MAX, usage }: Endpoint,
): Promise<Result<unknown, ApiRefusal>> {
  const bytes = await readBytes(exchange, bodyBytesMax)
  if (!bytes.ok) return bytes
  try {
    return ok(bytes.value.length === 0 ? undefined : JSON.parse(bytes.value.toString()))
  } catch {
    return err(badRequest(usage ?? 'The body is not JSON.'))
  }
}

/**
 * Reads the whole body. An oversized `Content-Length` is rejected before `100 Continue` is sent.
 */
export async function readBytes(
  exchange: Exchange,
  bytesMax: number,
  tooLarge: (bytesMax: number) => ApiRefusal = bodyTooLarge,
): Promise<Result<Buffer, ApiRefusal>> {
  if (contentLengthExceeds(exchange.request, bytesMax)) return err(tooLarge(bytesMax))
  exchange.acceptBody()
  const body = await readBody(exchange.request, bytesMax)
  if (body.ok) return body
  return err(body.error.kind === 'cut' ? BODY_TRUNCATED : tooLarge(bytesMax))
}

/**
 * Sends `100 Continue` if needed, and returns the body stream. If the reader stops early, the
 * connection stays open for an error response.
 */
export function acceptStream(exchange: Exchange): AsyncIterable<Uint8Array> {
  exchange.acceptBody()
  return exchange.request.iterator({ destroyOnReturn: false })
}

/** Error for a truncated body. It is never delivered, because the client has disconnected. */
const BODY_TRUNCATED = badRequest('The request body was truncated.')

function bodyTooLarge(bytesMax: number): ApiRefusal {
  return badRequest(`The request body can be at most ${bytesMax / 1_024} KiB.`)
}

function validate(
  schema: Schema,
  value: unknown,
  { usage }: Endpoint,
): Result<unknown, ApiRefusal> {
  const parsed = z.safeParse(schema, value, { error: describeLimit })
  return parsed.success ? ok(parsed.data) : err(invalidRequest(parsed.error, usage))
}
