import type { RequestId } from '../../base/ids.ts'
import { VALUE_BYTES_MAX, type Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { SliceMaps } from '../../platform/calls/slice-maps.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { type Answered, type ApiRefusal, badRequest, methodNotAllowed } from './api-refusal.ts'
import { decodedKey, unavailable } from './client-write.ts'
import { formatVersion, parseVersion } from './map-api.ts'
import { ValueApi } from './value-api.ts'

/**
 * The durable maps of slices: `/api/v1/maps/<map>/<key>` is a value, and `/api/v1/maps/<map>` lists them. Each instance reaches the maps
 * of its own blueprint.
 */
export class SliceMapApi {
  readonly #maps: SliceMaps
  readonly #values: ValueApi<EntryKey, Version>

  constructor(maps: SliceMaps, newRequestId: () => RequestId) {
    this.#maps = maps
    this.#values = new ValueApi(
      {
        contentType: 'application/json',
        valueBytesMax: VALUE_BYTES_MAX,
        isFor: ({ instanceOf }) => instanceOf !== undefined,
        keyOf: placeOf,
        refusalOf: (value) => (isJson(value) ? undefined : badRequest('A value is JSON.')),
        formatVersion,
        parseVersion,
        read: ({ owner, sortKey }) => maps.get(owner, sortKey),
        write: ({ owner, sortKey }, value, { condition, requestId }) =>
          maps.write(owner, sortKey, { value, condition, requestId }),
      },
      newRequestId,
    )
  }

  serve(exchange: Exchange, target: string): Answered {
    const { instanceOf } = exchange.principal
    if (instanceOf === undefined) return challengeOf(exchange.principal)
    const [path = '', query] = target.split('?')
    const isList = /^[^/]+\/?$/.test(path)
    if (isList) return this.#list(exchange, instanceOf, path.replace('/', ''), query)
    return this.#values.serve(exchange, `${instanceOf}/${target}`)
  }

  async #list(
    { request, response }: Exchange,
    owner: string,
    map: string,
    query = '',
  ): Promise<ApiRefusal | undefined> {
    if (!MAP.test(map)) return badRequest(NAME_RULE)
    if (request.method !== 'GET') return methodNotAllowed('GET')
    const search = new URLSearchParams(query)
    const after = search.get('after')
    const limit = search.get('limit')
    const page = await this.#maps.list(owner, `${map}/${search.get('prefix') ?? ''}`, {
      ...(after !== null && { after: `${map}/${after}` }),
      ...(limit !== null && { limit: Math.max(1, Number(limit) || 1) }),
    })
    if (!page.ok) return unavailable(page.error)
    const keyOf = (sortKey: string) => JSON.stringify(sortKey.slice(map.length + 1))
    const { entries, next } = page.value
    // The values are JSON already.
    const texts = entries.map(
      ({ sortKey, value, version }) =>
        `{"key":${keyOf(sortKey)},"version":"${formatVersion(version)}","value":${Buffer.from(value)}}`,
    )
    const rest = next === undefined ? '' : `,"next":${keyOf(next)}`
    const body = Buffer.from(`{"entries":[${texts.join()}]${rest}}`)
    response.writeHead(200, { 'Content-Type': 'application/json', 'Content-Length': body.length })
    response.end(body)
    return undefined
  }
}

type EntryKey = { readonly owner: string; readonly sortKey: string }

const MAP = /^[a-z0-9][a-z0-9-]{0,62}$/
const NAME_RULE = 'The name of a map has lowercase letters, digits and dashes, 63 at most.'

/** `<owner>/<map>/<key>`, where the key may have slashes. */
function placeOf(target: string): Result<EntryKey, ApiRefusal> {
  const [, owner = '', map = '', encoded = ''] = /^([^/]*)\/([^/]*)\/(.+)$/s.exec(target) ?? []
  if (!MAP.test(map)) return err(badRequest(NAME_RULE))
  const key = decodedKey(encoded)
  return key.ok ? ok({ owner, sortKey: `${map}/${key.value}` }) : key
}

function isJson(value: Buffer): boolean {
  try {
    JSON.parse(value.toString())
    return true
  } catch {
    return false
  }
}
