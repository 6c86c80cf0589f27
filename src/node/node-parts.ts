import type { Logger } from 'pino'
import type { MavenCentral } from '../api-types/node.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import type { AdminTokenKeeper } from './admin-token.ts'
import type { Auditor } from './audit/auditor.ts'
import type { Config } from './config/config.ts'
import type { Certificates } from './http/certificates.ts'
import type { RequestLog } from './http/request-log.ts'
import type { Invitations } from './joining/invitations.ts'
import type { NodeMetrics } from './metrics/metrics.ts'
import type { Restart } from './restart-check.ts'
import type { NodeServices } from './services/node-services.ts'
import type { LoadedSlices } from './slices.ts'

export type NodeOptions = {
  readonly config: Config
  readonly logger: Logger
  readonly requestLog?: RequestLog
  /** The latest log lines. The logger updates the array in place. */
  readonly recentLog?: readonly string[]
  /** Directory of jars to run instead of the bundled jars. Used by tests. */
  readonly slices?: string
  /** Whether to replace the admin token with a new token. */
  readonly newAdminToken?: boolean | undefined
  /** Absent if the caller takes a new admin token only from `ready`. */
  readonly adminTokenKeeper?: AdminTokenKeeper | undefined
  /**
   * Called when the administrator `by` requests a stop. The caller is responsible for closing the
   * node.
   */
  readonly onStopRequest?: (by: string) => void
  readonly restart?: Restart | undefined
  /** Returns the Maven Central URL that this machine's Maven uses, unless that URL is `ownUrl`. */
  readonly findCentral?: ((ownUrl: string) => Promise<MavenCentral | undefined>) | undefined
  /** Directory in which the node publishes a token for root. Set only under the systemd unit. */
  readonly runtimeDirectory?: string | undefined
}

/** The components that a node opens from its data directory and settings, before it listens. */
export type NodeParts = {
  readonly loaded: LoadedSlices
  readonly cluster: Cluster
  readonly metrics: NodeMetrics
  readonly services: NodeServices
  readonly auditor: Auditor
  readonly invitations: Invitations
  readonly tls: Certificates | undefined
}
