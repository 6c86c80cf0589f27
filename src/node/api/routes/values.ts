import type { PathParams } from '../../../api-types/endpoint.ts'
import type { ValueEndpoints } from '../../../api-types/values.ts'
import type { RequestId } from '../../../base/ids.ts'
import type { Unavailable } from '../../../base/port.ts'
import type { Result } from '../../../base/result.ts'
import type { Exchange, Principal } from '../../../slice/index.ts'
import { type ApiRefusal, badRequest, type HandlerResult, notFound } from '../api-refusal.ts'
import {
  clientRequestId,
  idempotencyKeyOf,
  parsePrecondition,
  preconditionFailed,
  unavailable,
  type WriteFailure,
  writeRefusal,
} from '../client-write.ts'
import { readBytes } from '../request.ts'
import { type Route, rawRoute } from '../route.ts'

/**
 * Returns the GET, PUT and DELETE routes for a versioned key-value store. Each request is one store
 * operation. GET is linearizable: after a 404 the key has no acknowledged value on any node. A
 * write that is retried with the same `Idempotency-Key` has no effect and gets the original
 * response, as long as the store retains that key.
 */
export function valueRoutes<Path extends string, Key, V>(
  endpoints: ValueEndpoints<Path>,
  store: ValueStore<PathParams<Path>, Key, V>,
  newRequestId: () => RequestId,
): Route[] {
  type Request = { params: PathParams<Path>; exchange: Exchange }
  const withKey = (serve: (exchange: Exchange, key: Key) => HandlerResult) => {
    return ({ params, exchange }: Request) => {
      if (exchange.request.url?.includes('?')) return HAS_QUERY
      const key = store.keyOf(params, exchange.principal)
      return key.ok ? serve(exchange, key.value) : key.error
    }
  }
  const { mediaType } = endpoints.get.response
  const get = withKey((exchange, key) => read(exchange, store, key, mediaType))
  const put = withKey(async (exchange, key) => {
    const body = await readBytes(exchange, store.valueBytesMax, tooLarge)
    if (!body.ok) return body.error
    const { value } = body
    const refusal = store.refusalOf?.(value)
    if (refusal !== undefined) return refusal
    return await write(exchange, store, { key, value, newRequestId })
  })
  const remove = withKey((exchange, key) => write(exchange, store, { key, newRequestId }))
  return [
    rawRoute(endpoints.get, get),
    rawRoute(endpoints.put, put),
    rawRoute(endpoints.delete, remove),
  ]
}

/** Error for a query string. If it were ignored, a write to `a?b` would change the key `a`. */
const HAS_QUERY = badRequest('Query strings are not supported. Encode a ? in a key as %3F.')

async function read<Key, V>(
  { request, response }: Exchange,
  store: ValueStore<never, Key, V>,
  key: Key,
  mediaType: string,
): Promise<ApiRefusal | undefined> {
  const found = await store.read(key)
  if (!found.ok) return unavailable(found.error)
  if (found.value === undefined) return notFound('The key has no value.')
  const { value, version } = found.value
  const etag = `"${store.formatVersion(version)}"`
  if (request.headers['if-none-match'] === etag) {
    response.writeHead(304, { ETag: etag }).end()
    return undefined
  }
  const length = Buffer.byteLength(value)
  response.writeHead(200, { 'Content-Type': mediaType, 'Content-Length': length, ETag: etag })
  response.end(value)
  return undefined
}

/** Writes the value, or deletes the key if there is no value. */
async function write<Key, V>(
  { request, response }: Exchange,
  store: ValueStore<never, Key, V>,
  { key, value, newRequestId }: { key: Key; value?: Buffer; newRequestId: () => RequestId },
): Promise<ApiRefusal | undefined> {
  const condition = parsePrecondition(request.headers, store.parseVersion)
  if (!condition.ok) return condition.error
  const idempotencyKey = idempotencyKeyOf(request.headers, newRequestId)
  if (!idempotencyKey.ok) return idempotencyKey.error
  const written = await store.write(key, value, {
    condition: condition.value,
    requestId: clientRequestId(idempotencyKey.value),
  })
  const etagOf = (version: V) => `"${store.formatVersion(version)}"`
  if (written.ok) {
    response.writeHead(204, value === undefined ? {} : { ETag: etagOf(written.value) }).end()
    return undefined
  }
  const { error } = written
  if (error.kind !== 'conflict') return writeRefusal(error, idempotencyKey.value)
  return preconditionFailed(error.current === undefined ? undefined : etagOf(error.current))
}

/** Adapter for the store behind the routes: its operations, and its key and ETag formats. */
export type ValueStore<Params, Key, V> = {
  readonly valueBytesMax: number
  /** Returns the key for the path parameters, or an error if clients cannot use that key. */
  readonly keyOf: (params: Params, principal: Principal) => Result<Key, ApiRefusal>
  /** Returns an error if the store does not accept the value. */
  readonly refusalOf?: (value: Buffer) => ApiRefusal | undefined
  /** Formats a version as digits and dots, for an ETag. */
  readonly formatVersion: (version: V) => string
  /** Parses a version. Returns undefined if the text is not a valid version for this store. */
  readonly parseVersion: (text: string) => V | undefined
  readonly read: (key: Key) => Promise<Result<VersionedValue<V> | undefined, Unavailable>>
  /**
   * Writes the value, or deletes the key if `value` is undefined. `condition` is the version that
   * the key must have, if any.
   */
  readonly write: (
    key: Key,
    value: Buffer | undefined,
    options: { readonly condition: V | 'absent' | undefined; readonly requestId: RequestId },
  ) => Promise<Result<V, WriteConflict<V> | WriteFailure>>
}

type VersionedValue<V> = { readonly value: string | Uint8Array; readonly version: V }

type WriteConflict<V> = { readonly kind: 'conflict'; readonly current: V | undefined }

function tooLarge(valueBytesMax: number): ApiRefusal {
  const detail = `A value can be at most ${valueBytesMax} bytes; store larger data in a repository.`
  return { problem: { status: 413, title: 'Too large', detail } }
}
