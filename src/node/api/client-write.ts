import type { IncomingHttpHeaders } from 'node:http'
import type { RequestId } from '../../base/ids.ts'
import type { NoSpace, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type ApiRefusal, badRequest, refusalOf } from './api-refusal.ts'
import { STATUS_BY_KIND } from './error-status.ts'

/** Preconditions, idempotency keys and error responses for client writes to the node's stores. */

/**
 * Parses the request's precondition (a subset of RFC 9110 §13.1). Returns the version from
 * `If-Match`, 'absent' for `If-None-Match: *`, or undefined for an unconditional write. `parse`
 * receives the entity tag without its quotes.
 */
export function parsePrecondition<V>(
  { 'if-match': match, 'if-none-match': noneMatch }: IncomingHttpHeaders,
  parse: (tag: string) => V | undefined,
): Result<V | 'absent' | undefined, ApiRefusal> {
  if (match === undefined && noneMatch === undefined) return ok(undefined)
  if (match === undefined && noneMatch === '*') return ok('absent')
  const tag = /^"([\d.]*)"$/.exec(match ?? '')?.[1]
  const version = tag === undefined ? undefined : parse(tag)
  if (noneMatch === undefined && version !== undefined) return ok(version)
  return err(
    badRequest(
      'Invalid precondition. Send either "If-None-Match: *" or an If-Match header with a single ETag of the key.',
    ),
  )
}

/** Returns the client's `Idempotency-Key`, or a new key. The key identifies retries of a write. */
export function idempotencyKeyOf(
  headers: IncomingHttpHeaders,
  newRequestId: () => RequestId,
): Result<string, ApiRefusal> {
  const key = headers['idempotency-key']
  if (key === undefined) return ok(newRequestId())
  if (typeof key === 'string' && IDEMPOTENCY_KEY.test(key)) return ok(key)
  return err(
    badRequest(
      'Idempotency-Key must be 1 to 120 visible ASCII characters, and unique for each write.',
    ),
  )
}

/**
 * Returns the request id for an idempotency key. The prefix keeps client ids apart from the
 * platform's ids, because a write that reuses an id has no effect.
 */
export function clientRequestId(idempotencyKey: string): RequestId {
  return `client/${idempotencyKey}` as RequestId
}

/** Returns a 412. `etag` is the key's current ETag, with quotes; undefined if it has no value. */
export function preconditionFailed(etag: string | undefined): ApiRefusal {
  const state = etag === undefined ? 'no value' : `the revision ${etag.slice(1, -1)}`
  const detail =
    `Nothing was written, because the precondition does not match. The key currently has ${state}. ` +
    'Read the key again before retrying.'
  const problem = { status: 412, title: 'Precondition failed', detail, kind: 'conflict' }
  return etag === undefined ? { problem } : { problem, headers: { ETag: etag } }
}

/** Error of a write that failed or whose outcome is unknown. */
export type WriteFailure =
  Unavailable | OutcomeUnknown | NoSpace | { readonly kind: 'full'; readonly detail: string }

export function writeRefusal(error: WriteFailure, idempotencyKey: string): ApiRefusal {
  switch (error.kind) {
    case 'unavailable':
      return unavailable(error)
    case 'no-space': {
      const detail = 'The disk is full. Nothing was written, and existing data is unaffected.'
      return { problem: { ...STATUS_BY_KIND[error.kind], detail, kind: error.kind } }
    }
    case 'full':
      return { problem: { status: 507, title: 'Full', detail: error.detail, kind: error.kind } }
    case 'outcome-unknown': {
      const detail =
        `The write may or may not have succeeded: ${error.reason}. ` +
        `Retry with Idempotency-Key: ${idempotencyKey} to apply it exactly once.`
      const problem = { ...STATUS_BY_KIND[error.kind], detail, kind: error.kind }
      return { problem, headers: { 'Idempotency-Key': idempotencyKey } }
    }
  }
}

export function unavailable({ kind, reason }: Unavailable): ApiRefusal {
  return refusalOf({ ...STATUS_BY_KIND[kind], detail: `${reason}. Try again.`, kind })
}

/**
 * Valid idempotency key. Every client can send visible ASCII in a header. The length fits any UUID
 * or digest, and stays within the map's limit for request ids.
 */
const IDEMPOTENCY_KEY = /^[\x21-\x7e]{1,120}$/
