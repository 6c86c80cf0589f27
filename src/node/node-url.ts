import { hostname } from 'node:os'
import { isWildcard } from './access/guard.ts'
import type { Config } from './config/config.ts'
import { publicHostOf } from './config/public-url.ts'
import { localUrl } from './local-url.ts'

/**
 * Returns this node's own URL. A wildcard `host` is replaced with a name, because users copy the
 * URL to other machines.
 */
export function urlOf(config: Config, port: number, machine = hostname()): string {
  const scheme = config.tlsCertificate === undefined ? 'http' : 'https'
  const ownName = config.hosts.find((name) => name !== publicHostOf(config))
  const name = isWildcard(config.host) ? (ownName ?? reachableName(config, machine)) : config.host
  const host = name.includes(':') ? `[${name}]` : name
  return `${scheme}://${host}:${port}`
}

/** Returns the URLs with which commands on this machine address the node. */
export function ownUrlsOf(config: Config, port: number): string[] {
  const url = urlOf(config, port)
  return [url, localUrl(config.host, url)]
}

/** Matches a container id prefix, which Docker and Podman use as the host name. */
export const CONTAINER_ID = /^[0-9a-f]{12}$/

/**
 * Returns the host name to show to users. Only other containers can resolve a container id, whereas
 * users reach a published port on loopback.
 */
function reachableName({ cluster }: Config, machine: string): string {
  return cluster === undefined && CONTAINER_ID.test(machine) ? '127.0.0.1' : machine.toLowerCase()
}

/**
 * Returns the URL to show to users. Without `public_url`, it uses the node's own port, since a
 * proxy's port is unknown.
 */
export function publicUrlOf({ publicUrl, hosts: [name], pathPrefix }: Config, url: string): string {
  if (publicUrl !== undefined) return publicUrl
  const parsed = new URL(url)
  if (name !== undefined) parsed.hostname = name
  return parsed.origin + pathPrefix
}
