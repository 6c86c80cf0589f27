import { parseAddress } from '../cluster/wire/index.ts'
import { isWildcard } from './access/guard.ts'
import type { Config } from './config/config.ts'
import { isForThisMachine } from './stop-delay.ts'

/**
 * Where the caches of this node are reached. Applications get the address when they start and keep it, so it has to be the same after
 * every restart: without a setting it follows from the node's own.
 */
export function cachingPort({ caching }: Pick<Config, 'caching'>, url: string): number {
  if (caching.port !== undefined) return caching.port
  const port = Number(new URL(url).port)
  return port + DISTANCE <= PORT_MAX ? port + DISTANCE : port - DISTANCE
}

/** The configuration of the service: with a port of its own it is for other machines too, and in a cluster for the other nodes. */
export function cachingOf(config: Config, url: string): Readonly<Record<string, unknown>> {
  const { host, caching, cluster } = config
  const inner = parseAddress(cluster?.listen ?? '')?.host ?? LOCAL
  const others = [inner, ...(caching.port === undefined ? [] : [host])].filter(
    (name) => name !== 'localhost',
  )
  const all = others.find(isWildcard)
  return {
    port: cachingPort(config, url),
    memoryBytes: caching.memory,
    hosts: all === undefined ? [...new Set([LOCAL, ...others])] : [all],
    isOpen: isForThisMachine(config),
    address: config.cluster === undefined ? undefined : addressOf(config, url),
  }
}

/** Where the processes of other nodes reach the caches of this one. */
function addressOf(config: Config, url: string): string {
  const host = parseAddress(config.cluster?.address ?? '')?.host ?? LOCAL
  return `${host}:${cachingPort(config, url)}`
}

const LOCAL = '127.0.0.1'
const DISTANCE = 10_000
const PORT_MAX = 65_535
