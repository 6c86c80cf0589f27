/** A dead letter is the original message plus a header that records why delivery failed. */
import { decodeJson, encodeJson } from '../../base/json.ts'
import type { StoredRecord } from '../records/index.ts'

const FAILURE_HEADER = 'aether-failure'

export type Failure = { readonly error: string; readonly attempts: number }

export function withFailure(record: StoredRecord, failure: Failure): StoredRecord {
  const { headers } = withoutFailure(record)
  return { ...record, headers: [...headers, { key: FAILURE_HEADER, value: encodeJson(failure) }] }
}

export function withoutFailure(record: StoredRecord): StoredRecord {
  if (record.headers.every(({ key }) => key !== FAILURE_HEADER)) return record
  return { ...record, headers: record.headers.filter(({ key }) => key !== FAILURE_HEADER) }
}

export function decodeFailure({ headers }: StoredRecord): Failure | undefined {
  const value = headers.find(({ key }) => key === FAILURE_HEADER)?.value
  return value ? decodeJson<Failure>(value) : undefined
}
