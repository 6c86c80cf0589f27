import { assert } from '../../base/assert.ts'
import { UTF8_BYTES_PER_UNIT, utf8 } from '../../base/bytes.ts'
import {
  KEY_BYTES_MAX,
  type MapOperation,
  OPERATIONS_MAX,
  VALUE_BYTES_MAX,
  WRITE_BYTES_MAX,
} from '../../base/port.ts'
import type { MapWrite } from './replica/index.ts'

/** Size limit of a request id, which is stored in every retained record. Fits a prefixed UUID. */
export const REQUEST_ID_BYTES_MAX = 128

/** Throws if the key is invalid or too long, which is a bug in the caller. */
export function assertKey(key: string): void {
  const violation = keyViolation(key)
  assert(violation === undefined, violation ?? '')
}

/** Throws if the write violates the limits of `MapSpace.write`, which is a bug in the caller. */
export function assertWrite(write: MapWrite): void {
  const violation = writeViolation(write)
  assert(violation === undefined, violation ?? '')
}

/** Reports whether the map can store this key. */
export function isKey(key: string): boolean {
  return keyViolation(key) === undefined
}

/** Reports whether `name` is a valid space name. */
export function isSpaceName(name: string): boolean {
  return /^[a-z0-9-]{1,64}$/.test(name)
}

/** Returns a description of the `MapSpace.write` limit that the write violates, if any. */
export function writeViolation(write: Omit<MapWrite, 'space'>): string | undefined {
  const { partitionKey, operations, requestId } = write
  if (!requestId.isWellFormed() || requestId === '') return 'the write has no valid request id'
  if (!fitsInBytes(requestId, REQUEST_ID_BYTES_MAX))
    return `the request id exceeds ${REQUEST_ID_BYTES_MAX} bytes`
  if (operations.length === 0) return 'the write has no operations'
  if (operations.length > OPERATIONS_MAX)
    return `the write has more than ${OPERATIONS_MAX} operations`
  const changedKeys = operations
    .filter(({ kind }) => kind !== 'check')
    .map(({ sortKey }) => sortKey)
  if (new Set(changedKeys).size < changedKeys.length)
    return 'the write changes the same entry twice'
  return keyViolation(partitionKey) ?? operationViolation(operations)
}

function operationViolation(operations: readonly MapOperation[]): string | undefined {
  let valueBytes = 0
  for (const operation of operations) {
    const violation = keyViolation(operation.sortKey)
    if (violation !== undefined) return violation
    const size = operation.kind === 'put' ? operation.value.length : 0
    if (size > VALUE_BYTES_MAX) return `the value exceeds ${VALUE_BYTES_MAX} bytes`
    valueBytes += size
  }
  const keys = operations.map(({ sortKey }) => sortKey).join('')
  if (fitsInBytes(keys, WRITE_BYTES_MAX - valueBytes)) return undefined
  return `the write exceeds ${WRITE_BYTES_MAX} bytes`
}

/**
 * Returns the reason why the key is invalid, if any. Unpaired surrogates are rejected because they
 * have no UTF-8 encoding, so two different keys could collide.
 */
function keyViolation(key: string): string | undefined {
  if (!key.isWellFormed()) return 'the key contains an unpaired surrogate'
  return fitsInBytes(key, KEY_BYTES_MAX) ? undefined : `the key exceeds ${KEY_BYTES_MAX} bytes`
}

/** Reports whether the text fits in `bytesMax` as UTF-8. Short texts need not be encoded. */
function fitsInBytes(text: string, bytesMax: number): boolean {
  return text.length * UTF8_BYTES_PER_UNIT <= bytesMax || utf8(text).length <= bytesMax
}
