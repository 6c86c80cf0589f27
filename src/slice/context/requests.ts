/** Schemas of the messages from a service to its node. The client imports only their types. */
import * as z from 'zod/mini'
import type { BlobReference, Digest, RequestId } from '../../base/ids.ts'
import { PARTIAL_BYTES_MAX, TOKEN_LENGTH_MAX } from './protocol.ts'

/** Limit of load figures per report. Prometheus keeps each series for months. */
const FIGURES_MAX = 1_000

const Count = z.int().check(z.nonnegative())

function branded<T extends string>(pattern: RegExp, name: string) {
  const matches = (value: unknown) => typeof value === 'string' && pattern.test(value)
  return z.custom<T>(matches, `is not a valid ${name}`)
}

const list = <T extends z.ZodMiniType>(item: T) => z.readonly(z.array(item))

const requestId = branded<RequestId>(/./s, 'request id')
const digest = branded<Digest>(/^[0-9a-f]{64}$/, 'SHA-256 in hex')
/** The service's part of a new reference. A retry sends the same nonce, so it adds no reference. */
const nonce = branded<string>(/^[0-9a-f]{20}$/, 'nonce')

const partitionFields = { space: z.string(), isEventual: z.boolean(), partitionKey: z.string() }
const Condition = z.union([z.literal('absent'), z.object({ epoch: Count, seq: Count })])
const entryFields = { sortKey: z.string(), condition: z.exactOptional(Condition) }

/** A map operation. The values of puts follow as the message's raw bytes. */
const MapOperation = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('put'), ...entryFields, sizeBytes: Count }),
  z.object({ kind: z.literal('delete'), ...entryFields }),
  z.object({ kind: z.literal('check'), sortKey: z.string(), condition: Condition }),
])

const ControlOperation = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('put'), key: z.string(), value: z.string() }),
  z.object({ kind: z.literal('delete'), key: z.string() }),
])

const readerFields = { reader: Count, digest, start: Count, end: z.optional(Count) }

/** Audit text. The limit leaves room for several names of maximum length. */
const AuditText = z.string().check(z.maxLength(2_000))

export const REQUESTS = {
  'map.get': z.object({ ...partitionFields, sortKey: z.string() }),
  'map.scan': z.object({
    ...partitionFields,
    prefix: z.string(),
    options: z.object({ after: z.exactOptional(z.string()), limit: z.exactOptional(z.number()) }),
  }),
  'map.version': z.object(partitionFields),
  'map.write': z.object({ ...partitionFields, operations: list(MapOperation), requestId }),

  'blob.put': z.object({
    upload: Count,
    nonce,
    expected: z.object({
      digest: z.exactOptional(digest),
      sizeBytes: z.exactOptional(Count),
      maxBytes: z.exactOptional(Count),
    }),
    isLast: z.boolean(),
  }),
  'blob.partial': z.object({
    upload: Count,
    position: Count,
    sizeBytes: Count.check(z.maximum(PARTIAL_BYTES_MAX)),
  }),
  'blob.retain': z.object({ digest, nonce }),
  'blob.release': z.object({
    digest,
    reference: branded<BlobReference>(/^[0-9a-f]{32}$/, 'reference'),
  }),
  'blob.stat': z.object({ digest }),
  'blob.open': z.object(readerFields),
  'blob.read': z.object(readerFields),
  'blob.close': z.object({ reader: Count }),

  'control.get': z.object({ key: z.string() }),
  'control.list': z.object({ prefix: z.string() }),
  'control.write': z.object({
    operations: list(ControlOperation),
    preconditions: list(
      z.object({ key: z.string(), revision: z.union([z.literal('absent'), Count]) }),
    ),
    requestId,
  }),
  'control.revision': z.object({}),
  'control.changes': z.object({ prefix: z.string(), after: Count }),

  'feed.subscribe': z.object({}),
  'feed.report': z.looseObject({}),
  'token.verify': z.object({ token: z.string().check(z.maxLength(TOKEN_LENGTH_MAX)) }),
  'load.report': z.object({
    figures: z.readonly(
      z
        .array(
          z.object({
            blueprint: z.string().check(z.maxLength(200)),
            name: z.string().check(z.regex(/^[a-z][a-z0-9_]{0,99}(:[ -~]{1,500})?$/)),
            value: z.number(),
          }),
        )
        .check(z.maxLength(FIGURES_MAX)),
    ),
  }),

  'audit.purge': z.object({ subject: AuditText, detail: AuditText }),

  'methods.ready': z.object({ idempotent: z.array(z.string()) }),

  'admin.ready': z.object({}),
  'admin.progress': z.object({
    call: Count,
    event: z.object({
      message: z.string(),
      done: z.optional(z.number()),
      total: z.optional(z.number()),
    }),
  }),
  'admin.audit': z.object({ call: Count, subject: z.string(), action: z.optional(z.string()) }),
}

export type RequestName = keyof typeof REQUESTS
export type Request<Name extends RequestName> = z.output<(typeof REQUESTS)[Name]>
