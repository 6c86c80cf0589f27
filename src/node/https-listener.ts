/** The listener of `auto_https`, on which the node serves `public_url`. */
import type { Logger } from 'pino'
import { AetherError } from '../base/fault.ts'
import { errorMessage } from '../base/text.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { Guard } from './access/guard.ts'
import { HOSTS } from './acme/records.ts'
import { createTlsServer } from './acme/tls-server.ts'
import type { HttpsAddress } from './config/automatic-https.ts'
import { bind, LISTENER_OPTIONS } from './http/listener.ts'
import type { HttpServer } from './http/server.ts'

type ListenerOptions = {
  readonly address: HttpsAddress
  /** The setting `hosts`. */
  readonly hosts: readonly string[]
  /** This node's copy of the control state, which needs no quorum. */
  readonly applied: Cluster['control']['applied']
  readonly logger: Logger
}

/** Opens the listener, whose handshakes fail until there is a certificate. */
export async function openHttpsListener(
  http: HttpServer,
  { address, hosts, applied, logger }: ListenerOptions,
): Promise<void> {
  const server = createTlsServer(LISTENER_OPTIONS, () => applied.get(HOSTS + address.name))
  // Anonymous clients need no rule of their own: with `public_url`, no connection counts as local.
  http.addListener(server, new Guard(address.host ?? '::', hosts))
  await bind(server, address, logger).catch((cause) => {
    throw listenError(cause)
  })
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
