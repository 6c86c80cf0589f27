import { isWildcard } from './access/guard.ts'

/**
 * Returns the URL at which local programs reach a node that listens on `host` and is known as
 * `url`. Loopback replaces the host name for a wildcard listener, because the name may lead to a
 * proxy, or to another node behind a load balancer.
 */
export function localUrl(host: string, url: string): string {
  const local = new URL(url)
  if (isWildcard(host)) local.hostname = '127.0.0.1'
  return local.origin
}
