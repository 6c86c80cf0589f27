/** A dead letter is its message with one more header, which says why it has failed. */
import { decodeJson, encodeJson } from '../../base/json.ts'
import type { StoredRecord } from '../records/index.ts'

const FAILURE = 'aether-failure'

export type Failure = { readonly error: string; readonly attempts: number }

export function withFailure(record: StoredRecord, failure: Failure): StoredRecord {
  const { headers } = withoutFailure(record)
  return { ...record, headers: [...headers, { key: FAILURE, value: encodeJson(failure) }] }
}

export function withoutFailure(record: StoredRecord): StoredRecord {
  if (record.headers.every(({ key }) => key !== FAILURE)) return record
  return { ...record, headers: record.headers.filter(({ key }) => key !== FAILURE) }
}

export function failureOf({ headers }: StoredRecord): Failure | undefined {
  const value = headers.find(({ key }) => key === FAILURE)?.value
  return value ? decodeJson<Failure>(value) : undefined
}
