import type { DistributedMap } from '../../base/port.ts'
import type { KeyStatus } from '../../cluster/keys/index.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { ClockStatus } from '../../cluster/time/index.ts'
import type { Verifier } from '../../cluster/verify/index.ts'
import type { PlatformCalls } from '../../platform/calls/calls.driver.ts'
import { waitForFeature } from '../../platform/state/wait-for-feature.driver.ts'
import type { Authenticator } from '../access/authenticator.ts'
import type { RouteCertificates } from '../acme/route-certificates.ts'
import type { Auditor } from '../audit/auditor.ts'
import type { BackupParts } from '../backup/cluster-access.ts'
import type { AdminService } from './admin/admin-routes.ts'
import { clusterFailure } from './api-refusal.ts'
import type { RestartRequests } from './restart-requests.ts'
import type { Route } from './route.ts'
import { type AccessRouteParts, accessRoutes } from './routes/access/index.ts'
import { auditRoutes } from './routes/audit.ts'
import { backupRoutes } from './routes/backup.ts'
import { blueprintRoutes } from './routes/blueprints.ts'
import { callRoutes } from './routes/calls.ts'
import { certificateRoutes } from './routes/certificates.ts'
import { clusterRoutes } from './routes/cluster.ts'
import { controlRoutes } from './routes/control.ts'
import { dataDirectoryRoutes } from './routes/data-directories.ts'
import { instanceMetricsRoutes } from './routes/instance-metrics.ts'
import { type Inviter, invitationRoutes } from './routes/invitations.ts'
import { logRoutes } from './routes/logs.ts'
import { mapRoutes } from './routes/map.ts'
import { type NodeRouteParts, nodeRoutes } from './routes/node.ts'
import { nodeReportRoutes } from './routes/node-reports.ts'
import { routeRoutes } from './routes/routes.ts'
import { s3KeyRoutes } from './routes/s3-keys.ts'
import { secretRoutes } from './routes/secrets.ts'
import { type SelfRouteParts, selfRoutes } from './routes/self.ts'
import { serviceRoutes } from './routes/services.ts'
import { sliceMapRoutes } from './routes/slice-maps.ts'
import { taskRoutes } from './routes/tasks.ts'
import { verifyRoutes } from './routes/verify.ts'
import { webhookRoutes } from './routes/webhooks.ts'

export type ApiParts = NodeRouteParts &
  AccessRouteParts &
  BackupParts &
  SelfRouteParts & {
    readonly calls: PlatformCalls
    readonly certificates: RouteCertificates
    readonly auditor: Auditor
    readonly authenticator: Authenticator
    readonly map: DistributedMap
    /** Reports whether a service runs inside the node. */
    readonly isInline: (service: string) => boolean
    readonly members: ClusterAdmin
    readonly invitations: Inviter
    readonly clockStatus: () => ClockStatus
    readonly keyStatus: () => KeyStatus
    readonly barrierReason: () => string | undefined
    readonly verifier: Verifier
    readonly restarts: RestartRequests
    /**
     * Reports whether this node started without a quorum and has not read the current state yet.
     */
    readonly isOutdated: () => boolean
    /**
     * Returns the services that currently have admin methods. Called for each request to a service.
     */
    readonly adminServices: () => readonly AdminService[]
  }

/** Returns the node's own routes. */
export function routeTable(parts: ApiParts): Route[] {
  return [
    ...nodeRoutes(parts),
    ...clusterRoutes(parts.members, parts.restarts, parts, parts.platform.services),
    ...accessRoutes(parts),
    ...auditRoutes(parts.auditor),
    // `cluster remove` warns of the node's data directories.
    ...dataDirectoryRoutes(parts.platform),
    ...behindBarrier(servingRoutes(parts), parts),
  ]
}

/** Returns the routes that an operator does not need while the start waits for members. */
function servingRoutes(parts: ApiParts): Route[] {
  return [
    ...invitationRoutes(parts.invitations),
    ...nodeReportRoutes(parts.platform, parts.control),
    ...verifyRoutes(parts.verifier),
    ...webhookRoutes(parts.auditor.webhooks, parts),
    ...backupRoutes(parts),
    ...requireBlueprints(blueprintRoutes(parts.platform, parts.access), parts),
    ...requireBlueprints(logRoutes(parts.platform, parts.authenticator), parts),
    ...requireBlueprints(taskRoutes(parts.platform), parts),
    ...requireBlueprints(instanceMetricsRoutes(parts.platform, parts.members), parts),
    ...serviceRoutes(parts.platform),
    ...requireBlueprints(routeRoutes(parts.platform), parts),
    ...requireBlueprints(certificateRoutes(parts.certificates), parts),
    ...requireBlueprints(secretRoutes(parts.platform), parts),
    ...s3KeyRoutes(parts.platform),
    ...selfRoutes(parts),
    ...callRoutes(parts.calls, parts.isInline),
    ...controlRoutes(parts.control, parts.newRequestId),
    ...mapRoutes(parts.map, parts.newRequestId),
    ...sliceMapRoutes(parts.platform.maps, parts.newRequestId),
  ]
}

/** Time that a read waits for the blueprints to load. Startup usually finishes within it. */
const START_WAIT_MS = 2_000

/** Wraps routes so that they return 503 until the cluster has reached the previous release. */
function behindBarrier(routes: readonly Route[], { barrierReason }: ApiParts): Route[] {
  return routes.map(({ endpoint, serve }) => ({
    endpoint,
    async serve(request) {
      if (await waitForFeature(() => barrierReason() === undefined)) return serve(request)
      const reason = `This node is not serving yet: ${barrierReason()}`
      return clusterFailure({ kind: 'unavailable', reason }, 'See aether cluster status.')
    },
  }))
}

const STARTING = clusterFailure(
  { kind: 'unavailable', reason: 'This node is starting, and has not loaded the blueprints yet' },
  'Try again in a moment.',
)

/**
 * Wraps routes that use the in-memory blueprints, which would otherwise report that no blueprint
 * exists while the node starts. Reads return 503 if the blueprints are not loaded in time. All
 * requests return 503 while the node is outdated because it started without a quorum.
 */
function requireBlueprints(routes: readonly Route[], { isOutdated, platform }: ApiParts): Route[] {
  const reason = 'This node has started without a quorum, and has not loaded the blueprints yet'
  const noQuorum = clusterFailure(
    { kind: 'unavailable', reason },
    'See aether cluster status for details.',
  )
  return routes.map(({ endpoint, serve }) => ({
    endpoint,
    async serve(request) {
      if (isOutdated()) return noQuorum
      // Writes read the control state directly, so they need not wait.
      if (endpoint.method !== 'GET') return serve(request)
      const isLoaded = await platform.changes.until(() => platform.isKnown, START_WAIT_MS)
      return isLoaded ? serve(request) : STARTING
    },
  }))
}
