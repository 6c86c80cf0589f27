/** The listener of `auto_https`, on which the node serves `public_url` and `hosts`. */
import type { Logger } from 'pino'
import { AetherError } from '../base/fault.ts'
import { errorMessage } from '../base/text.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { Guard } from './access/guard.ts'
import { HOSTS } from './acme/records.ts'
import { createTlsServer } from './acme/tls-server.ts'
import { aliasesOf, HTTP_PORT, type HttpsAddress } from './config/automatic-https.ts'
import type { Config } from './config/config.ts'
import { createRedirectServer } from './http/https-redirect.ts'
import { bind, LISTENER_OPTIONS } from './http/listener.ts'
import type { HttpServer } from './http/server.ts'
import { findRouterPort } from './services/port-conflict.ts'

type ListenerOptions = {
  readonly address: HttpsAddress
  readonly config: Config
  /** This node's copy of the control state, which needs no quorum. */
  readonly applied: Cluster['control']['applied']
  /** Called when a client asks for a host that has no valid certificate. */
  readonly onMissing: (host: string) => void
  readonly logger: Logger
}

/** Opens the listener, whose handshakes fail until there is a certificate. */
export async function openHttpsListener(http: HttpServer, options: ListenerOptions): Promise<void> {
  const { address, config, applied, onMissing, logger } = options
  const readRecord = (host: string) => applied.get(HOSTS + host)
  const server = createTlsServer(LISTENER_OPTIONS, {
    defaultHost: address.name,
    readRecord,
    onMissing,
  })
  // Anonymous clients need no rule of their own: with `public_url`, no connection counts as local.
  http.addListener(server, new Guard(address.host ?? '::', config.hosts))
  await bind(server, address, logger).catch((cause) => {
    throw listenError(cause)
  })
  const redirect = await openRedirect(options)
  server.once('close', () => redirect?.close().closeAllConnections())
}

/** Opens port 80, unless the router is to have it, or the node cannot get it. */
async function openRedirect({ address: { host }, config, logger }: ListenerOptions) {
  if (findRouterPort(config, host ?? '::', HTTP_PORT) !== undefined) return undefined
  const server = createRedirectServer(config.publicUrl ?? '', aliasesOf(config))
  try {
    await bind(server, { host, port: HTTP_PORT }, logger)
    return server
  } catch (cause) {
    logger.info({ reason: errorMessage(cause) }, 'port 80 does not redirect to HTTPS')
    return undefined
  }
}

/** Returns the error for a failure to listen on the port of `public_url`. */
export function listenError(cause: unknown): AetherError {
  const { code = '' } = cause as NodeJS.ErrnoException
  const message = `auto_https cannot listen on the port of public_url: ${errorMessage(cause)}`
  return new AetherError('listen-refused', message, ADVICE[code] ?? OTHER_ADDRESS, cause)
}

const OTHER_ADDRESS = 'Choose an address of this machine with the host setting.'

const ADVICE: Readonly<Record<string, string>> = {
  EADDRINUSE:
    'Stop the other program, or choose another port in public_url. The router keeps its ports until aether stop, and without https_port it takes the first free one from 8443.',
  EACCES:
    'Ports below 1024 need root or the capability CAP_NET_BIND_SERVICE, which the systemd unit grants.',
}
