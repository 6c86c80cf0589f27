import { readLocalAccess } from '../base/local-access.disk.ts'
import { Transport, type TransportOptions } from '../outbound/transport.ts'

/**
 * Creates the transport for a command's requests to its server. If the user may administer the node
 * of the local systemd unit, requests for that node's URL go directly to its local address.
 */
export function serverTransport(pool: NonNullable<TransportOptions['pool']>): Transport {
  const access = readLocalAccess()
  const ownServer = access && { origin: new URL(access.url).origin, address: access.address }
  return new Transport('command-line', { pool, ownServer })
}
