/** The Node servers on which `HttpServer` receives requests. */
import { once } from 'node:events'
import { createServer as createPlainServer, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Logger } from 'pino'
import type { Certificates } from './certificates.ts'
import { isFrameUpgrade } from './request-class.ts'

/** Timeout for receiving the request headers. Only a deliberately slow client takes longer. */
const HEADERS_TIMEOUT_MS = 60_000
/**
 * Size limit for the request line and headers, including credentials. A repository path takes at
 * most 1,024 bytes before it is percent-encoded.
 */
const HEADER_BYTES_MAX = 16 * 1_024

export const LISTENER_OPTIONS = {
  noDelay: true,
  // Node would set and clear this timeout for each request. `Connections` does the same more
  // cheaply.
  keepAliveTimeout: 0,
  headersTimeout: HEADERS_TIMEOUT_MS,
  requestTimeout: 0,
  maxHeaderSize: HEADER_BYTES_MAX,
  shouldUpgradeCallback: isFrameUpgrade,
}

/** Creates the listener of the node's own port. */
export function createListener(certificates: Certificates | undefined): Server {
  if (certificates === undefined) return createPlainServer(LISTENER_OPTIONS)
  const pair = () => ({ cert: certificates.current[0]?.chain, key: certificates.current[0]?.key })
  const server = createTlsServer({ ...LISTENER_OPTIONS, ...pair() })
  certificates.onRenewed(() => server.setSecureContext(pair()))
  return server
}

/** Starts listening, and resolves with the bound port. Rejects with a system error. */
export async function bind(
  server: Server,
  { host, port }: { readonly host: string | undefined; readonly port: number },
  logger: Logger,
): Promise<number> {
  await once(server.listen(port, host), 'listening')
  // A failed accept loses only that connection, so just log it.
  server.on('error', (cause) => logger.warn({ err: cause }, 'a connection could not be accepted'))
  return (server.address() as AddressInfo).port
}

/** Counts the connections of `server` against the limit of `other` too. */
export function countAgainst(server: Server, other: Server): void {
  server.on('connection', (socket) => {
    other.maxConnections--
    socket.once('close', () => other.maxConnections++)
  })
}
