import { listSliceMap, sliceMapValue } from '../../../api-types/values.ts'
import type { RequestId } from '../../../base/ids.ts'
import { parseJson } from '../../../base/json.ts'
import { VALUE_BYTES_MAX, type Version } from '../../../base/port.ts'
import { err, ok } from '../../../base/result.ts'
import type { SliceMaps } from '../../../platform/calls/slice-maps.driver.ts'
import { sendJsonText } from '../../http/json.ts'
import { badRequest } from '../api-refusal.ts'
import { unavailable } from '../client-write.ts'
import { type Route, rawRoute } from '../route.ts'
import { formatVersion, parseVersion } from './map.ts'
import { type ValueStore, valueRoutes } from './values.ts'

const MAP_NAME = /^[a-z0-9][a-z0-9-]{0,62}$/
const INVALID_MAP_NAME = badRequest(
  'A map name must have at most 63 lowercase letters, digits and dashes.',
)

/** Returns the routes for durable maps. An instance can access only its own blueprint's maps. */
export function sliceMapRoutes(maps: SliceMaps, newRequestId: () => RequestId): Route[] {
  const list = rawRoute(listSliceMap, async ({ params: { map }, query, principal, exchange }) => {
    if (!MAP_NAME.test(map)) return INVALID_MAP_NAME
    const { prefix = '', after, limit } = query
    const page = await maps.list(principal.instanceOf ?? '', `${map}/${prefix}`, {
      ...(after !== undefined && { after: `${map}/${after}` }),
      ...(limit !== undefined && { limit: Math.max(1, Number(limit) || 1) }),
    })
    if (!page.ok) return unavailable(page.error)
    const mapPrefix = `${map}/`
    const keyJson = (sortKey: string) => JSON.stringify(sortKey.slice(mapPrefix.length))
    const { entries, next } = page.value
    // Build the response by concatenation, since the stored values are already JSON.
    const texts = entries.map(
      ({ sortKey, value, version }) =>
        `{"key":${keyJson(sortKey)},"version":"${formatVersion(version)}","value":${Buffer.from(value)}}`,
    )
    const nextField = next === undefined ? '' : `,"next":${keyJson(next)}`
    sendJsonText(exchange.response, 200, `{"entries":[${texts.join()}]${nextField}}`)
    return undefined
  })
  return [list, ...valueRoutes(sliceMapValue, valueStoreOf(maps), newRequestId)]
}

type EntryKey = { readonly owner: string; readonly sortKey: string }

function valueStoreOf(
  maps: SliceMaps,
): ValueStore<{ map: string; key: string }, EntryKey, Version> {
  return {
    valueBytesMax: VALUE_BYTES_MAX,
    keyOf: ({ map, key }, { instanceOf: owner = '' }) =>
      MAP_NAME.test(map) ? ok({ owner, sortKey: `${map}/${key}` }) : err(INVALID_MAP_NAME),
    refusalOf: (value) =>
      parseJson(value.toString()) === undefined ? badRequest('A value must be JSON.') : undefined,
    formatVersion,
    parseVersion,
    read: ({ owner, sortKey }) => maps.get(owner, sortKey),
    write: ({ owner, sortKey }, value, { condition, requestId }) =>
      maps.write(owner, sortKey, { value, condition, requestId }),
  }
}
