import { mapValue } from '../../../api-types/values.ts'
import type { RequestId } from '../../../base/ids.ts'
import {
  type DistributedMap,
  type MapOperation,
  type MapSpace,
  VALUE_BYTES_MAX,
  type Version,
} from '../../../base/port.ts'
import { ok } from '../../../base/result.ts'
import { type Route, rawRoute } from '../route.ts'
import { type ValueStore, valueRoutes } from './values.ts'

/**
 * Exposes the replicated map over HTTP. Each partition keeps the idempotency keys of its last 128
 * writes.
 */
export function mapRoutes(map: DistributedMap, newRequestId: () => RequestId): Route[] {
  const otherSpaces = Object.values(mapValue).map((endpoint) =>
    rawRoute({ ...endpoint, path: '/map/{entry*}', isInternal: true }, () => RESERVED_SPACE),
  )
  return [
    ...valueRoutes(mapValue, valueStoreOf(map.space(USER_SPACE)), newRequestId),
    ...otherSpaces,
  ]
}

const RESERVED_SPACE = {
  problem: {
    status: 403,
    title: 'Reserved entry',
    detail: 'Clients can use /api/v1/map/user/<partition key>/<sort key>.',
  },
}

type EntryKey = { readonly partitionKey: string; readonly sortKey: string }

/** The only map space that clients can access. All other spaces are reserved for services. */
const USER_SPACE = 'user'

/**
 * Adapts a map space to `ValueStore`. A key is a partition key and a sort key; values are bytes.
 */
function valueStoreOf(space: MapSpace): ValueStore<EntryKey, EntryKey, Version> {
  return {
    valueBytesMax: VALUE_BYTES_MAX,
    keyOf: ok,
    formatVersion,
    parseVersion,
    read: ({ partitionKey, sortKey }) => space.get(partitionKey, sortKey),
    async write({ partitionKey, sortKey }, value, { condition, requestId }) {
      const expected = condition === undefined ? {} : { condition }
      const operation: MapOperation =
        value === undefined
          ? { kind: 'delete', sortKey, ...expected }
          : { kind: 'put', sortKey, value, ...expected }
      const written = await space.write(partitionKey, [operation], { requestId })
      return written.ok ? ok(written.value.version) : written
    },
  }
}

export function formatVersion({ epoch, seq }: Version): string {
  return `${epoch}.${seq}`
}

export function parseVersion(text: string): Version | undefined {
  const [, epoch, seq] = /^(\d{1,10})\.(\d{1,15})$/.exec(text) ?? []
  return epoch === undefined ? undefined : { epoch: Number(epoch), seq: Number(seq) }
}
