import { hostname } from 'node:os'
import { isWildcard } from './access/guard.ts'
import type { Config } from './config/config.ts'
import { publicHostOf } from './config/public-url.ts'

/** The URL of this very node. It works on other machines too, since users copy it. */
export function urlOf(config: Config, port: number, machine = hostname()): string {
  const scheme = config.tlsCertificate === undefined ? 'http' : 'https'
  const ownName = config.hosts.find((name) => name !== publicHostOf(config))
  const name = isWildcard(config.host) ? (ownName ?? reachableName(config, machine)) : config.host
  return `${scheme}://${name.includes(':') ? `[${name}]` : name}:${port}`
}

/** Docker and Podman use the start of the container's id as its host name. */
const CONTAINER_ID = /^[0-9a-f]{12}$/

/** Only other containers can resolve a container's id. Users reach a published port on loopback. */
function reachableName({ cluster }: Config, machine: string): string {
  return cluster === undefined && CONTAINER_ID.test(machine) ? '127.0.0.1' : machine.toLowerCase()
}

/** Without `public_url` it has the node's own port, since the port of a proxy is unknown. */
export function publicUrlOf({ publicUrl, hosts: [name], pathPrefix }: Config, url: string): string {
  if (publicUrl !== undefined) return publicUrl
  const shown = new URL(url)
  if (name !== undefined) shown.hostname = name
  return shown.origin + pathPrefix
}
