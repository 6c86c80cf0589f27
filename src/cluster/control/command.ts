import { assert } from '../../base/assert.ts'
import { UTF8_BYTES_PER_UNIT, utf8 } from '../../base/bytes.ts'
import { CONTROL_VALUE_BYTES_MAX } from '../../base/cluster-limits.ts'
import type { RequestId } from '../../base/ids.ts'
import {
  type ControlOperation,
  type ControlPrecondition,
  KEY_BYTES_MAX,
  OPERATIONS_MAX,
} from '../../base/port.ts'

/** One write to the control state, as the consensus log orders it. */
export type ControlCommand = {
  readonly operations: readonly ControlOperation[]
  readonly preconditions: readonly ControlPrecondition[]
  readonly requestId: RequestId
}

/** Asserts the limits of `ControlStore.write`. Exceeding them is a bug in the caller. */
export function assertCommand({ operations, preconditions, requestId }: ControlCommand): void {
  assertText(requestId, KEY_BYTES_MAX, 'request id')
  assert(requestId.length > 0, 'the write has no request id')
  assert(
    operations.length <= OPERATIONS_MAX,
    `the write has more than ${OPERATIONS_MAX} operations`,
  )
  assert(
    preconditions.length <= OPERATIONS_MAX,
    `the write has more than ${OPERATIONS_MAX} preconditions`,
  )
  for (const operation of operations) {
    assertText(operation.key, KEY_BYTES_MAX, 'key')
    if (operation.kind === 'put') assertText(operation.value, CONTROL_VALUE_BYTES_MAX, 'value')
  }
  for (const { key } of preconditions) assertText(key, KEY_BYTES_MAX, 'key')
  if (operations.length < 2) return
  const keys = new Set(operations.map(({ key }) => key))
  assert(keys.size === operations.length, 'the write changes the same key twice')
}

function assertText(text: string, bytesMax: number, label: string): void {
  assert(text.isWellFormed(), `the ${label} is not valid Unicode (unpaired surrogate)`)
  const fitsWithoutEncoding = text.length * UTF8_BYTES_PER_UNIT <= bytesMax
  assert(
    fitsWithoutEncoding || (text.length <= bytesMax && utf8(text).length <= bytesMax),
    `the ${label} exceeds ${bytesMax} bytes`,
  )
}
