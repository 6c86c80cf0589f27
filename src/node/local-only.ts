import { isLoopback } from './access/guard.ts'
import type { Config } from './config/config.ts'

/**
 * Reports whether the node serves only this machine: it listens on loopback, and has no `hosts`
 * through which a proxy could reach it.
 */
export function isLocalOnly({ host, hosts }: Pick<Config, 'host' | 'hosts'>): boolean {
  return isLoopback(host) && hosts.length === 0
}
