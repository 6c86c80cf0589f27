/** The plain listener beside that of `auto_https`. It serves nothing, and only names the URL. */
import { createServer, type Server } from 'node:http'
import { hostNameOf } from '../access/guard.ts'

/** A response ends its connection, so few are open. They use the node's file descriptors. */
const CONNECTIONS_MAX = 128
const TIMEOUT_MS = 10_000

/** Creates a server that redirects to `publicUrl`, or to the same port of one of its aliases. */
export function createRedirectServer(publicUrl: string, aliases: readonly string[]): Server {
  const timeouts = { requestTimeout: TIMEOUT_MS, connectionsCheckingInterval: TIMEOUT_MS }
  const server = createServer(timeouts, ({ method, url = '', headers }, response) => {
    const target = new URL(publicUrl)
    const host = hostNameOf(headers.host ?? '')
    if (aliases.includes(host)) target.hostname = host
    const location = url.startsWith('/') && url !== '/' ? target.origin + url : target.href
    response.shouldKeepAlive = false
    response.setHeader('Content-Type', 'text/plain; charset=utf-8')
    // A build that was redirected would go on sending its password without TLS.
    if ((method === 'GET' || method === 'HEAD') && headers.authorization === undefined) {
      response.writeHead(308, { Location: location })
    } else {
      // Maven prints only the status line.
      response.writeHead(403, `Use ${target.origin}`)
    }
    response.end(`This server needs HTTPS. Use ${target.href}\n`)
  })
  server.maxConnections = CONNECTIONS_MAX
  server.timeout = TIMEOUT_MS
  return server
}
