import { assert } from '../../base/assert.ts'
import { utf8 } from '../../base/bytes.ts'
import {
  KEY_BYTES_MAX,
  type MapOperation,
  OPERATIONS_MAX,
  VALUE_BYTES_MAX,
  WRITE_BYTES_MAX,
} from '../../base/port.ts'
import type { MapWrite } from './replica/index.ts'

/** Request ids are kept with every retained record; a UUID with some room. */
export const REQUEST_ID_BYTES_MAX = 128

/** Exceeding the limits of a key is a bug of the caller. */
export function assertKey(key: string): void {
  const fault = keyFault(key)
  assert(fault === undefined, fault ?? '')
}

/** The same of `MapSpace.write`. */
export function assertWrite(write: MapWrite): void {
  const fault = writeFault(write)
  assert(fault === undefined, fault ?? '')
}

/** A key that the store can hold. */
export function isKey(key: string): boolean {
  return keyFault(key) === undefined
}

/** Whether a space may have this name. */
export function isSpaceName(name: string): boolean {
  return /^[a-z0-9-]{1,64}$/.test(name)
}

/** The limit of `MapSpace.write` that the write exceeds, if any. */
export function writeFault(write: Omit<MapWrite, 'space'>): string | undefined {
  const { partitionKey, operations, requestId } = write
  if (!requestId.isWellFormed() || requestId === '') return 'the write has no valid request id'
  if (!isWithin(requestId, REQUEST_ID_BYTES_MAX))
    return `the request id exceeds ${REQUEST_ID_BYTES_MAX} bytes`
  if (operations.length === 0) return 'the write has no operations'
  if (operations.length > OPERATIONS_MAX)
    return `the write has more than ${OPERATIONS_MAX} operations`
  const changed = operations.filter(({ kind }) => kind !== 'check').map(({ sortKey }) => sortKey)
  if (new Set(changed).size < changed.length) return 'the write changes the same entry twice'
  return keyFault(partitionKey) ?? operationFault(operations)
}

function operationFault(operations: readonly MapOperation[]): string | undefined {
  let valueBytes = 0
  for (const operation of operations) {
    const fault = keyFault(operation.sortKey)
    if (fault !== undefined) return fault
    const size = operation.kind === 'put' ? operation.value.length : 0
    if (size > VALUE_BYTES_MAX) return `the value exceeds ${VALUE_BYTES_MAX} bytes`
    valueBytes += size
  }
  const keys = operations.map(({ sortKey }) => sortKey).join('')
  if (isWithin(keys, WRITE_BYTES_MAX - valueBytes)) return undefined
  return `the write exceeds ${WRITE_BYTES_MAX} bytes`
}

/**
 * Text that is not well-formed UTF-16 has no bytes of its own in UTF-8, so that two such keys could
 * become one.
 */
function keyFault(key: string): string | undefined {
  if (!key.isWellFormed()) return 'the key contains an unpaired surrogate'
  return isWithin(key, KEY_BYTES_MAX) ? undefined : `the key exceeds ${KEY_BYTES_MAX} bytes`
}

function isWithin(text: string, bytesMax: number): boolean {
  return text.length * 3 <= bytesMax || utf8(text).length <= bytesMax
}
