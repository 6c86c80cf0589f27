import { isLoopback } from './access/guard.ts'
import type { Config } from './config/config.ts'

/**
 * HAProxy removes a server after three checks in six seconds; Kubernetes removes an ending pod
 * faster. Docker kills after ten.
 */
const DEFAULT_SECONDS = 7

/** How long a stopping node still serves, so that load balancers notice that it is not ready. */
export function stopDelaySeconds(config: Config): number {
  return config.stopDelaySeconds ?? (isForThisMachine(config) ? 0 : DEFAULT_SECONDS)
}

/** Whether the node is only for this machine, and not reached through a proxy, for instance. */
export function isForThisMachine({ host, hosts }: Pick<Config, 'host' | 'hosts'>): boolean {
  return isLoopback(host) && hosts.length === 0
}
