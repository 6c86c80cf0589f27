import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { forbidden, type Refusal } from '../model/refusal.ts'
import { visibleRepositories } from '../policy/access/readable.ts'
import { answerItem, type ComponentItemParts } from './component-item.http.ts'
import { listAsNexus } from './component-list.http.ts'
import { type NexusSearchParts, searchAsNexus } from './component-search.http.ts'
import { sendJson } from './nexus-items.http.ts'

export type ReadParts = NexusSearchParts & ComponentItemParts

const TARGET = /^(?:https?:\/\/[^/]*)?\/service\/rest\/v1\/([\w/-]+)(?:\?(.*))?$/i

const ITEM = /^(components|assets)\/([\w-]+)\/?$/

/** What scripts read and delete through the interface of Nexus; undefined for everything else. */
export function readOfNexus(
  parts: ReadParts,
  exchange: Exchange,
): Promise<Refusal | undefined> | undefined {
  const { method, url = '' } = exchange.request
  const [, path = '', query] = TARGET.exec(url) ?? []
  const isReading = method === 'GET' || method === 'HEAD'
  const [, kind, id] = ITEM.exec(path) ?? []
  if (id !== undefined && (isReading || method === 'DELETE')) {
    return answerItem(parts, exchange, kind === 'assets' ? 'assets' : 'components', id)
  }
  if (!isReading) return undefined
  switch (path.toLowerCase().replace(/\/$/, '')) {
    case 'status':
    case 'status/writable':
      exchange.response.writeHead(200, { 'Content-Length': 0 }).end()
      return Promise.resolve(undefined)
    case 'repositories':
      return Promise.resolve(listRepositories(parts, exchange))
    case 'components':
      return listAsNexus(parts, exchange, 'components', new URLSearchParams(query))
    case 'assets':
      return listAsNexus(parts, exchange, 'assets', new URLSearchParams(query))
    case 'search':
      return searchAsNexus(parts, exchange, 'components', new URLSearchParams(query))
    case 'search/assets':
      return searchAsNexus(parts, exchange, 'assets', new URLSearchParams(query))
    case 'search/assets/download':
      return searchAsNexus(parts, exchange, 'download', new URLSearchParams(query))
    default:
      return undefined
  }
}

function listRepositories({ repositories }: ReadParts, exchange: Exchange): Refusal | undefined {
  if (!maySomewhere(exchange.principal, 'read')) return forbidden()
  // The node's own services are nobody else's.
  const known = visibleRepositories(repositories, exchange.principal).filter(
    (each) => each.type !== 'hosted' || !each.adminOnly,
  )
  const listed = known.map((repository) => ({
    name: repository.name,
    format: 'maven2',
    type: repository.type,
    attributes: repository.type === 'proxy' ? { proxy: { remoteUrl: repository.url } } : {},
  }))
  return sendJson(exchange, listed)
}
