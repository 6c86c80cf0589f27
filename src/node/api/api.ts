import type { HttpHandler } from '../../slice/index.ts'
import type { ApiParts } from './route-table.ts'

/** Where `apiHandler` is mounted. */
export const API_MOUNT = '/api/'

/** The management API. It is loaded with its first request: a node that only serves builds has none. */
export function apiHandler(parts: ApiParts): HttpHandler {
  let api: HttpHandler | undefined
  const load: HttpHandler = async (exchange) => {
    const { createApi } = await import('./app.ts')
    api ??= createApi(parts)
    await api(exchange)
  }
  return (exchange) => (api ?? load)(exchange)
}
