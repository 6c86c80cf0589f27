import type { Exchange } from '../../slice/index.ts'
import type { RequestPath } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import type { CacheImport } from '../proxy/cache-import.ts'
import { parseAnnouncedSums } from '../write/deploy/announced-sums.ts'
import { parseHistoryHeaders } from '../write/deploy/history-headers.ts'
import { clientActor } from '../write/entry-points.ts'
import { bodyOf } from './body.http.ts'

/**
 * Header that marks an upload as a copy of an upstream file. Its value is the upstream repository's
 * URL, or is empty.
 */
const ORIGIN_HEADER = 'aether-origin'

export function isCacheImport({ request }: Exchange): boolean {
  return request.headers[ORIGIN_HEADER] !== undefined
}

/**
 * Handles `PUT /repository/<name>/<path>` with an `Aether-Origin` header, which only administrators
 * may send. Sends the response, or returns an error for the caller to send.
 */
export async function importCopy(
  cacheImport: CacheImport,
  exchange: Exchange,
  { repository, path, isDirectory }: RequestPath,
): Promise<Refusal | undefined> {
  const { request, response, principal } = exchange
  if (!principal.may('administer')) return forbidden()
  if (isDirectory || path === '') return refusal('invalid', 'This is a directory.')
  const sums = parseAnnouncedSums(request.headers)
  if (!sums.ok) return sums.error
  const history = parseHistoryHeaders(request.headers, principal)
  if (!history.ok) return history.error
  const url = String(request.headers[ORIGIN_HEADER])
  const origin = url === '' ? {} : { url }
  const actor = clientActor('copy', principal, exchange.clientAddress)
  const file = { actor, repository, path, sums: sums.value, origin, history: history.value }
  const imported = await cacheImport.take(file, () => {
    exchange.acceptBody()
    return bodyOf(request)
  })
  if (!imported.ok) return imported.error
  const status = imported.value.outcome === 'created' ? 201 : 200
  response.writeHead(status, { 'Content-Length': 0 }).end()
  return undefined
}
