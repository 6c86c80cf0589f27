import type { DistributedMap } from '../base/port.ts'
import type { Feature } from '../cluster/index.ts'
import type { PeerNetwork } from '../cluster/wire/index.ts'
import type { ArtifactLocations, RecentFilesQuery } from '../slice/index.ts'
import type { StatusReportsOptions } from './agent/status-reports.driver.ts'
import type { AgedFigure } from './autoscaler/load-meter.ts'
import type { DeploymentsOptions } from './deployments/deployments.driver.ts'
import type { ServiceOptions } from './services/service-parts.driver.ts'
import type { NodeTopic } from './state/peers.driver.ts'

/** What the platform needs from the node. */
export type PlatformOptions = ServiceOptions & {
  readonly members: StatusReportsOptions['members']
  readonly isKnownByAll: (feature: Feature) => boolean
  readonly zone: string | undefined
  /** Whether `release` tokens may release code even if this node cannot isolate it. */
  readonly trustsReleaseTokens: boolean
  readonly map: DistributedMap
  readonly network: PeerNetwork
  readonly audit: DeploymentsOptions['audit']
  readonly answer: (topic: NodeTopic) => Promise<unknown>
  readonly reportRecentFiles: (query: RecentFilesQuery) => Promise<unknown>
  readonly learnLocations: (locations: ArtifactLocations) => Promise<unknown>
  /** Returns the load figures that this node's services report for the autoscaler. */
  readonly loadFigures: () => readonly AgedFigure[]
  /** Returns the URL at which instances reach this node. */
  readonly url: () => string
  /** Host name of a load balancer in front of the routers. Used in the URLs shown to users. */
  readonly publicHost?: string | undefined
}
