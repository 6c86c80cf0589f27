import type { Reply } from '../peers.http.ts'
import type { ApiRefusal, ApiResult } from './operation.ts'

/** Status for a request that had no effect and can be retried. */
export const TRY_AGAIN = 503

const STATUS: Readonly<Record<ApiRefusal['kind'], number>> = {
  invalid: 400,
  'invalid-name': 400,
  'invalid-partitions': 400,
  'invalid-config': 400,
  unauthorized: 401,
  forbidden: 403,
  'unknown-topic': 404,
  'unknown-operation': 404,
  'topic-exists': 409,
  'out-of-order-sequence': 409,
  'stale-producer-epoch': 409,
  'too-large': 413,
  'offset-out-of-range': 416,
  corrupt: 500,
  failed: 502,
  unavailable: TRY_AGAIN,
  overloaded: TRY_AGAIN,
  'outcome-unknown': 504,
  timeout: 504,
  'quota-exceeded': 507,
}

export function replyOf(result: ApiResult): Reply {
  if (result.ok) return { status: 200, body: JSON.stringify(result.value) }
  return { status: STATUS[result.error.kind], body: JSON.stringify(result.error) }
}

export function parseReply<T>({ status, body }: Reply): ApiResult<T> {
  const json = JSON.parse(typeof body === 'string' ? body : new TextDecoder().decode(body))
  return status === 200 ? { ok: true, value: json } : { ok: false, error: json }
}
