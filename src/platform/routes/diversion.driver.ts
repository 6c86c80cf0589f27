import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeId } from '../../base/ids.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { SERVICE_OWNER } from '../agent/workloads.ts'
import type { RouteTables } from './route-tables.driver.ts'
import { isLeavingTarget } from './routes.ts'

/**
 * Waits until the requests to a stopping node's instances go to other nodes, and the open ones have
 * finished. The instances keep running, but their maps and calls need the node. Returns at once if
 * no other node can take the requests.
 */
export async function untilRequestsDiverted(
  self: NodeId,
  routes: RouteTables,
  statusReports: StatusReports,
): Promise<void> {
  const endMs = performance.now() + DIVERSION_MAX_MS
  const waitWhile = async (isSo: () => boolean) => {
    while (isSo() && performance.now() < endMs) await sleep(POLL_MS)
  }
  const diverted = () =>
    routes
      .table()
      .routes.flatMap(({ targets, canary }) => [...targets, ...(canary?.targets ?? [])])
      .filter(isLeavingTarget)
  await waitWhile(() => isOnlyAlternativeStarting(self, statusReports))
  if (diverted().length === 0) return
  await routes.waitUntilApplied()
  await sleep(OTHER_ROUTERS_MS)
  await waitWhile(() => diverted().some(({ instance }) => routes.isBusy(instance)))
}

/** Reports whether a slice is healthy only here, as after the previous node's slow restart. */
function isOnlyAlternativeStarting(self: NodeId, statusReports: StatusReports): boolean {
  const instances = statusReports
    .instances()
    .filter(({ blueprint, isNodeUp }) => isNodeUp && blueprint !== SERVICE_OWNER)
  const builds = Map.groupBy(instances, (it) => `${it.blueprint}/${it.slice}/${it.build}`)
  return builds.values().some((ofBuild) => {
    const healthy = ofBuild.filter(({ state }) => state === 'healthy')
    if (healthy.length === 0 || healthy.some(({ node }) => node !== self)) return false
    return ofBuild.some(({ node, state }) => node !== self && state === 'starting')
  })
}

/** Limit of the wait, which a download or a WebSocket would otherwise prolong without end. */
const DIVERSION_MAX_MS = 15_000

/** Time in which the other routers learn that this node is stopping. */
const OTHER_ROUTERS_MS = 500

const POLL_MS = 50
