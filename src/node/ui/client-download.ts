import { open } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { CLIENT_PATH } from '../../base/client-package.ts'
import type { HttpHandler, Problem } from '../../slice/index.ts'
import { splitTarget } from '../http/request-head.ts'

/** Serves the client's npm package from `file`. It contains no data, so it needs no token. */
export function createClientDownload(file: URL): HttpHandler {
  return async (exchange) => {
    const { request, response } = exchange
    const [path] = splitTarget(request.url ?? '').path.split('?')
    if (path !== CLIENT_PATH) return exchange.refuse(NO_SUCH_FILE)
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      return exchange.refuse(READ_ONLY, { Allow: 'GET, HEAD' })
    }
    await using handle = await open(file).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== 'ENOENT') throw cause
      return undefined
    })
    if (handle === undefined) return exchange.refuse(NOT_BUILT)
    response.writeHead(200, {
      'Content-Type': 'application/gzip',
      'Content-Length': (await handle.stat()).size,
      // The same URL has another version after an upgrade.
      'Cache-Control': 'no-cache',
    })
    if (request.method === 'HEAD') return void response.end()
    await pipeline(handle.createReadStream({ autoClose: false }), response).catch((cause) => {
      if (cause.code !== 'ERR_STREAM_PREMATURE_CLOSE') throw cause
    })
  }
}

const NO_SUCH_FILE: Problem = {
  status: 404,
  title: 'Not found',
  detail: `The client is at ${CLIENT_PATH}.`,
}

const READ_ONLY: Problem = {
  status: 405,
  title: 'Method not allowed',
  detail: 'The client can only be downloaded.',
}

const NOT_BUILT: Problem = {
  status: 404,
  title: 'Not found',
  detail: 'The client is not built. Build it with npm run compile.',
}
