import { INFRA_REPOSITORY } from '../../base/names.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import { visibleRepositories } from '../policy/access/readable.ts'
import { type ComponentItemParts, handleItem } from './component-item.http.ts'
import { listAsNexus } from './component-list.http.ts'
import { type NexusSearchParts, searchAsNexus } from './component-search.http.ts'
import { sendJson } from './nexus-items.http.ts'

export type NexusReadParts = NexusSearchParts & ComponentItemParts

const TARGET = /^(?:https?:\/\/[^/]*)?\/service\/rest\/v1\/([\w./-]+)(?:\?(.*))?$/i

const ITEM = /^(components|assets)\/([\w-]+)\/?$/

const REPOSITORY = /^repositories\/([\w.-]+)\/?$/

/**
 * Handles the read and delete endpoints of Nexus's REST API. Returns undefined for any other
 * request.
 */
export function handleNexusRead(
  parts: NexusReadParts,
  exchange: Exchange,
): Promise<Refusal | undefined> | undefined {
  const { method, url = '' } = exchange.request
  const [, path = '', query] = TARGET.exec(url) ?? []
  const isReading = method === 'GET' || method === 'HEAD'
  const [, kind, id] = ITEM.exec(path) ?? []
  if (id !== undefined && (isReading || method === 'DELETE')) {
    return handleItem(parts, exchange, kind === 'assets' ? 'assets' : 'components', id)
  }
  if (!isReading) return undefined
  const [, name] = REPOSITORY.exec(path) ?? []
  if (name !== undefined) return Promise.resolve(sendRepositories(parts, exchange, name))
  switch (path.toLowerCase().replace(/\/$/, '')) {
    case 'status':
    case 'status/writable':
      exchange.response.writeHead(200, { 'Content-Length': 0 }).end()
      return Promise.resolve(undefined)
    case 'repositories':
      return Promise.resolve(sendRepositories(parts, exchange))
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

/** Sends the repositories that the principal can see, or only the repository called `name`. */
function sendRepositories(
  { repositories, rootUrlOf }: NexusReadParts,
  exchange: Exchange,
  name?: string,
): Refusal | undefined {
  const { principal, request } = exchange
  if (!maySomewhere(principal, 'read')) return forbidden()
  // Tools would take a shortened URL for the real one.
  const proxyAttributes = (url: string) =>
    showUpstreamUrl(url, principal) === url ? { remoteUrl: url } : {}
  const listed = visibleRepositories(repositories, principal)
    // Hide the internal repository that holds the node's own services.
    .filter((repository) => repository.name !== INFRA_REPOSITORY)
    .map((repository) => ({
      name: repository.name,
      format: 'maven2',
      type: repository.type,
      url: `${rootUrlOf(request)}/repository/${repository.name}`,
      attributes: repository.type === 'proxy' ? { proxy: proxyAttributes(repository.url) } : {},
    }))
  if (name === undefined) return sendJson(exchange, listed)
  const found = listed.find((each) => each.name === repositoryNameFor(name))
  if (found !== undefined) return sendJson(exchange, found)
  // Challenge anonymous clients, which send their credentials only after a 401.
  return principal.isAnonymous && !principal.may('read')
    ? forbidden()
    : refusal('not-found', `There is no repository '${name}'.`)
}
