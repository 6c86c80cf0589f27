import type { HostedSlices } from '../bootstrap/hosted-slices.driver.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import type { BringUp } from './bring-up.ts'
import type { HttpServer } from './http/server.ts'

/**
 * Returns why a load balancer should not send requests to the node, or undefined if it is ready.
 */
export function reasonNotReady(
  http: Pick<HttpServer, 'isDraining'>,
  cluster: Cluster,
  slices: HostedSlices,
  bringUp: Pick<BringUp, 'isOutdated'>,
): string | undefined {
  if (http.isDraining) return 'the node is stopping'
  if (cluster.disk.isStalled) {
    return 'the disk of this node has stalled: fsync calls are not completing'
  }
  const reason = cluster.unavailableReason() ?? cluster.catchUpReason() ?? slices.notReadyReason()
  if (reason !== undefined) return reason
  return bringUp.isOutdated
    ? 'catching up with the other nodes'
    : cluster.readiness.newcomerReason()
}
