import { isUtf8 } from 'node:buffer'
import { controlValue } from '../../../api-types/values.ts'
import type { RequestId } from '../../../base/ids.ts'
import type { ControlStore, Revision } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type ApiRefusal, badRequest } from '../api-refusal.ts'
import type { Route } from '../route.ts'
import { type ValueStore, valueRoutes } from './values.ts'

/** Exposes the control store over HTTP. An idempotency key is kept for up to 1,024 writes. */
export function controlRoutes(control: ControlStore, newRequestId: () => RequestId): Route[] {
  return valueRoutes(controlValue, valueStoreOf(control), newRequestId)
}

/** Prefix of the keys that clients can access. All other keys are reserved for the platform. */
const USER_KEY_PREFIX = 'user/'

/**
 * Value size limit of a `ControlStore`. It is small because every node holds all values in memory.
 */
const VALUE_BYTES_MAX = 64 * 1_024

const NOT_TEXT = badRequest(
  'A value must be UTF-8 text: encode binary data, for example as Base64.',
)

/**
 * Adapts the control store to `ValueStore`. Its values are text, and its versions are revisions.
 */
function valueStoreOf(control: ControlStore): ValueStore<{ key: string }, string, Revision> {
  return {
    valueBytesMax: VALUE_BYTES_MAX,
    keyOf,
    refusalOf: (value) => (isUtf8(value) ? undefined : NOT_TEXT),
    formatVersion: String,
    parseVersion: (text) => (/^[1-9]\d{0,14}$/.test(text) ? Number(text) : undefined),
    async read(key) {
      const found = await control.get(key)
      if (!found.ok) return found
      const entry = found.value
      return ok(entry && { value: entry.value, version: entry.revision })
    },
    write(key, value, { condition, requestId }) {
      const operation =
        value === undefined
          ? { kind: 'delete' as const, key }
          : { kind: 'put' as const, key, value: value.toString() }
      const preconditions = condition === undefined ? [] : [{ key, revision: condition }]
      return control.write([operation], { preconditions, requestId })
    },
  }
}

function keyOf({ key }: { key: string }): Result<string, ApiRefusal> {
  if (key.startsWith(USER_KEY_PREFIX) && key.length > USER_KEY_PREFIX.length) return ok(key)
  const detail = 'The key must start with user/, as in /api/v1/control/user/name.'
  return err({ problem: { status: 403, title: 'Reserved key', detail } })
}
