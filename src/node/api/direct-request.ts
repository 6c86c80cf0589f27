import type { IncomingMessage } from 'node:http'
import { hostname } from 'node:os'
import { isLoopback } from '../../base/loopback.ts'
import { isForwarded } from '../access/authenticator.ts'

/**
 * Reports whether the client addressed this node directly, rather than through a proxy or a name
 * that may resolve to several nodes. `address` is the node's `host:port` within the cluster.
 */
export function isDirect({ headers, socket }: IncomingMessage, address: string): boolean {
  const requested = URL.parse(`${'encrypted' in socket ? 'https' : 'http'}://${headers.host}`)
  if (requested === null || isForwarded(headers)) return false
  const defaultPort = requested.protocol === 'https:' ? 443 : 80
  const port = requested.port || defaultPort
  if (Number(port) !== socket.localPort) return false
  const ownHosts = [address.replace(/:\d+$/, ''), hostname(), socket.localAddress ?? '']
  return (
    isLoopback(requested.hostname) ||
    ownHosts.map(normalizeHost).includes(normalizeHost(requested.hostname))
  )
}

function normalizeHost(host: string): string {
  return host.toLowerCase().replace(/^\[|\]$|^::ffff:/g, '')
}
