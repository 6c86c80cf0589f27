/** The node's own handlers. Each is loaded with its first request, which builds never send. */
import type { HttpHandler } from '../../slice/index.ts'
import type { PageParts } from './page.ts'
import type { ApiParts } from './route-table.ts'

/** Where `apiHandler` is mounted. */
export const API_MOUNT = '/api/'

/** The management API. */
export function apiHandler(parts: ApiParts): HttpHandler {
  return lazily(async () => (await import('./app.ts')).createApi(parts))
}

/** The start page and the search for browsers. */
export function pageHandler(parts: PageParts): HttpHandler {
  return lazily(async () => (await import('./page.ts')).createPage(parts))
}

function lazily(load: () => Promise<HttpHandler>): HttpHandler {
  let handler: HttpHandler | undefined
  const first: HttpHandler = async (exchange) => {
    const loaded = await load()
    handler ??= loaded
    await handler(exchange)
  }
  return (exchange) => (handler ?? first)(exchange)
}
