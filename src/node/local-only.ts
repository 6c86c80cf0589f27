import { isLoopback } from '../base/loopback.ts'
import type { Config } from './config/config.ts'
import { hasPublicRouter } from './services/router-address.ts'

/**
 * Reports whether the node serves only this machine: it listens on loopback, and has no `hosts`
 * through which a proxy could reach it.
 */
export function isLocalOnly({ host, hosts }: Pick<Config, 'host' | 'hosts'>): boolean {
  return isLoopback(host) && hosts.length === 0
}

/**
 * Reports whether connections on loopback can come only from this machine's users. A public
 * application could be tricked into making one.
 */
export function trustsLoopback(config: Config): boolean {
  return isLocalOnly(config) && !hasPublicRouter(config)
}
