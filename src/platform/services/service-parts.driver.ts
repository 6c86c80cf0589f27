import type { ChangeSignal } from '../../base/change-signal.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import type { Jobs } from '../../base/jobs.ts'
import type { BlobStore, ControlStore } from '../../base/port.ts'
import type { Report } from '../../cluster/index.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { JarFiles } from '../agent/jars.disk.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import type { SliceMaps } from '../calls/slice-maps.driver.ts'
import type { RouteTables } from '../routes/route-tables.driver.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { ServiceCatalog, type ServiceSources } from './catalog.driver.ts'
import { DataDeletion, type DataDeletionOptions } from './data-deletion.driver.ts'
import { ServiceFeed, type ServiceFeedOptions } from './feed.driver.ts'
import { PlacementController } from './placement-controller.driver.ts'
import { ServiceChanges } from './service-changes.driver.ts'
import type { ServiceHost } from './service-host.ts'
import { ServiceLinks } from './service-links.ts'
import { ServiceStore } from './service-store.driver.ts'
import { Services } from './services.driver.ts'
import { TooOldServices } from './too-old-services.driver.ts'

/** The node's dependencies for running services. */
export type ServiceOptions = {
  readonly self: NodeId
  /** The node's data directory. */
  readonly directory: string
  /** Whether this is a single-node setup, where no other node can take over. */
  readonly isAlone: boolean
  readonly control: ControlStore
  readonly blobs: BlobStore
  readonly members: Pick<ClusterAdmin, 'status'>
  /** Name of the service that runs inside the node's process. */
  readonly inside: string
  readonly sources: ServiceSources
  readonly host: ServiceHost
  readonly tokens: ServiceFeedOptions['tokens']
  readonly callService: DataDeletionOptions['callService']
  readonly newRequestId: () => RequestId
  readonly report: Report
  readonly jobs: Jobs
}

/** Components that services share with applications. */
type Shared = {
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly peers: PlatformPeers
  readonly jars: JarFiles
  readonly maps: SliceMaps
  readonly routes: RouteTables
  readonly changes: ChangeSignal
  readonly isKnown: () => boolean
}

export type ServiceParts = {
  readonly registry: Services
  readonly tooOld: TooOldServices
  readonly feed: ServiceFeed
  readonly dataDeletion: DataDeletion
  close(): Promise<unknown>
}

/** Creates and wires the platform components that run services. */
export function createServices(options: ServiceOptions, shared: Shared): ServiceParts {
  const { self, directory, isAlone, control, blobs, members } = options
  const { inside, sources, host, tokens, callService, newRequestId, report, jobs } = options
  const { state, statusReports, peers, jars, maps, routes, changes, isKnown } = shared
  const store = new ServiceStore({ control, blobs, newRequestId })
  const catalog = new ServiceCatalog(sources, blobs, jars)
  const upgrades = new ServiceChanges({ store, state, statusReports, jars, members, jobs })
  const tooOld = new TooOldServices({ store, catalog, state, jobs, report })
  const placements = new PlacementController({
    control,
    members,
    state,
    statusReports,
    newRequestId,
    isAlone,
    jobs,
    changes,
  })
  const dataDeletion = new DataDeletion({
    directory,
    control,
    members,
    state,
    maps,
    peers,
    callService,
    newRequestId,
    report,
    jobs,
  })
  const links = new ServiceLinks({
    record: (service) => state.records.services.get(service)?.record,
    members: () => members.status().members,
    reports: () => statusReports.reports,
    hasCertificates: () => host.tls().cluster !== undefined,
  })
  const feed = new ServiceFeed({
    self,
    links,
    isAlone,
    members,
    state,
    statusReports,
    routes,
    host,
    tokens,
    isKnown,
    jobs,
    changes,
  })
  return {
    registry: new Services({
      self,
      inside,
      store,
      catalog,
      links,
      state,
      statusReports,
      members,
    }),
    tooOld,
    feed,
    dataDeletion,
    close: () =>
      Promise.all([upgrades, tooOld, placements, dataDeletion, feed].map((it) => it.close())),
  }
}
