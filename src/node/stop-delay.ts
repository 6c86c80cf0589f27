import { isLoopback } from './access/guard.ts'
import type { Config } from './config/config.ts'

/**
 * HAProxy removes a server after three checks in six seconds; Kubernetes removes an ending pod
 * faster. Docker kills after ten.
 */
const DEFAULT_SECONDS = 7

/**
 * Returns how long a stopping node still serves, so that load balancers notice that it is not ready.
 * With one member, they have no other node to send requests to.
 */
export function stopDelaySeconds(config: Config, memberCount: number): number {
  const mayBeBalanced = memberCount > 1 && !isForThisMachine(config)
  return config.stopDelaySeconds ?? (mayBeBalanced ? DEFAULT_SECONDS : 0)
}

/** Whether the node is only for this machine, and not reached through a proxy, for instance. */
export function isForThisMachine({ host, hosts }: Pick<Config, 'host' | 'hosts'>): boolean {
  return isLoopback(host) && hosts.length === 0
}
