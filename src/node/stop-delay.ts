import type { Config } from './config/config.ts'
import { isLocalOnly } from './local-only.ts'

/**
 * Default stop delay. HAProxy removes a server after three checks in six seconds, and Kubernetes
 * removes a terminating pod sooner. Docker kills a container after ten seconds.
 */
const DEFAULT_SECONDS = 7

/**
 * Returns how long a stopping node keeps serving, so that load balancers notice that it is not
 * ready. The default is 0 if the node serves only its own machine, or is the only member, since
 * requests then have nowhere else to go.
 */
export function stopDelaySeconds(config: Config, memberCount: number): number {
  const mayBeBalanced = memberCount > 1 && !isLocalOnly(config)
  return config.stopDelaySeconds ?? (mayBeBalanced ? DEFAULT_SECONDS : 0)
}
