/**
 * Declares the endpoints of a key-value store. Each key is a resource whose ETag is the value's
 * version. PUT and DELETE accept `If-Match` and `If-None-Match: *` for compare-and-set, and an
 * `Idempotency-Key`.
 */
import * as z from 'zod/mini'
import { BYTES, endpoint, type Payload, type Right } from './endpoint.ts'

function valueEndpoints<const Path extends string>(
  path: Path,
  description: string,
  right: Right,
  value: Payload,
) {
  const otherStatuses = { 304: "The value's ETag matches If-None-Match" }
  const change = { path, right, audit: false } as const
  return {
    get: endpoint({
      method: 'GET',
      path,
      right,
      summary: `Read ${description}`,
      response: value,
      otherStatuses,
    }),
    put: endpoint({ ...change, method: 'PUT', summary: `Write ${description}`, body: value }),
    delete: endpoint({ ...change, method: 'DELETE', summary: `Delete ${description}` }),
  }
}

export type ValueEndpoints<Path extends string> = ReturnType<typeof valueEndpoints<Path>>

export const controlValue = valueEndpoints(
  '/control/{key*}',
  'a control state key under user/',
  'administer',
  { mediaType: 'text/plain; charset=utf-8' },
)

export const mapValue = valueEndpoints(
  '/map/user/{partitionKey}/{sortKey+}',
  'an entry in the key-value store of the cluster',
  'administer',
  BYTES,
)

export const sliceMapValue = valueEndpoints(
  '/maps/{map}/{key+}',
  "an entry in one of the application's durable maps",
  'instance',
  { mediaType: 'application/json' },
)

export const listSliceMap = endpoint({
  method: 'GET',
  path: '/maps/{map}',
  summary:
    "List the entries in a map, one page at a time. The map belongs to the calling instance's blueprint",
  right: 'instance',
  query: z.object({
    prefix: z.optional(z.string()),
    after: z.optional(z.string()),
    limit: z.optional(z.string()),
  }),
  response: z.object({
    entries: z.array(z.object({ key: z.string(), version: z.string(), value: z.unknown() })),
    /** The `after` parameter that fetches the next page. */
    next: z.optional(z.string()),
  }),
})
