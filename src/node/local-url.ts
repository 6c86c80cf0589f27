import { isWildcard } from './access/guard.ts'

/**
 * Where programs on this machine reach the node that listens on `host` and is known as `url`. Its
 * names may lead to a proxy, or to another node behind a load balancer.
 */
export function localUrl(host: string, url: string): string {
  const local = new URL(url)
  if (isWildcard(host)) local.hostname = '127.0.0.1'
  return local.origin
}
