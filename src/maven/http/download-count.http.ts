import { UNCOUNTED_HEADER } from '../../api-types/import.ts'
import type { Exchange } from '../../slice/index.ts'
import type { Purpose } from '../policy/download-policy.ts'
import { isConditional } from './response.http.ts'

/** Describes a file request for the download statistics. */
export function useOf(exchange: Exchange): Purpose {
  const { request, principal } = exchange
  if (request.headers[UNCOUNTED_HEADER] !== undefined && principal.may('administer')) {
    return 'uncounted'
  }
  // Anonymous users can be told apart only by their address.
  const user = principal.isAnonymous ? anonymousName(exchange) : principal.name
  const isGet = request.method === 'GET'
  const isDownload = isGet && !isConditional(request)
  return { principal, user, isDownload, isConditional: isGet && !isDownload }
}

/**
 * Anonymous user names, cached per connection so that each name is built only once. A name is
 * rebuilt if a proxy reuses the connection for another client.
 */
const anonymousNames = new WeakMap<object, { readonly address: string; readonly name: string }>()

function anonymousName(exchange: Exchange): string {
  const { socket } = exchange.request
  const address = exchange.clientAddress
  const cached = anonymousNames.get(socket)
  if (cached?.address === address) return cached.name
  const name = `anonymous (${address.replace(/^::ffff:/, '') || 'unknown address'})`
  anonymousNames.set(socket, { address, name })
  return name
}
