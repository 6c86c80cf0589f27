/** Conversion between log records and the JSON messages of the HTTP API. */
import * as z from 'zod/mini'
import type { StoredMessage } from '../../api-types/messaging.ts'
import { text, utf8 } from '../../base/bytes.ts'
import type { NewRecord, StoredRecord } from '../records/index.ts'

/** Header prefix that is reserved for the service. */
const RESERVED_PREFIX = 'aether-'

const HeaderName = z
  .string()
  .check(
    z.refine((name) => !name.startsWith(RESERVED_PREFIX), `must not begin with ${RESERVED_PREFIX}`),
  )

export const SentMessage = z
  .strictObject({
    value: z.nullable(z.string({ error: 'must be text; serialize JSON to a string first' })),
    key: z.nullish(z.string()),
    headers: z.optional(z.record(HeaderName, z.string())),
    encoding: z.optional(z.literal('base64')),
    partition: z.optional(z.int().check(z.gte(0))),
  })
  .check(
    z.refine(({ encoding, value, key, headers = {} }) => {
      return encoding === undefined || [value, key, ...Object.values(headers)].every(isBase64)
    }, 'the message value, the key and all header values must be base64'),
  )

export type SentMessage = z.output<typeof SentMessage>

export function recordOf(message: SentMessage, timestampMs: number): NewRecord {
  const { key = null, value, headers = {}, encoding } = message
  const toBytes = (field: string | null) => {
    if (field === null) return null
    return encoding === undefined ? utf8(field) : Uint8Array.fromBase64(field)
  }
  return {
    timestampMs,
    key: toBytes(key),
    value: toBytes(value),
    headers: Object.entries(headers).map(([key, value]) => ({ key, value: toBytes(value) })),
  }
}

export function messageOf(record: StoredRecord, partition: number): z.output<typeof StoredMessage> {
  return { partition, offset: record.offset, timestampMs: record.timestampMs, ...contentOf(record) }
}

/**
 * Returns a record's key, value and headers as text if all are UTF-8, and otherwise as base64. If
 * header names repeat, the last header wins.
 */
export function contentOf(record: NewRecord) {
  try {
    return formatContent(record, text)
  } catch {
    return { ...formatContent(record, (bytes) => bytes.toBase64()), encoding: 'base64' as const }
  }
}

function formatContent({ key, value, headers }: NewRecord, format: (bytes: Uint8Array) => string) {
  return {
    key: key === null ? undefined : format(key),
    value: value && format(value),
    headers: Object.fromEntries(
      headers.map((header) => [header.key, header.value ? format(header.value) : '']),
    ),
  }
}

function isBase64(field: string | null | undefined): boolean {
  try {
    Uint8Array.fromBase64(field ?? '')
    return true
  } catch {
    return false
  }
}
