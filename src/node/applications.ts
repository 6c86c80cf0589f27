import type { Logger } from 'pino'
import type { Registry } from 'prom-client'
import { satisfies } from 'semver'
import { AetherError } from '../base/fault.ts'
import type { RequestId } from '../base/ids.ts'
import { VERSION } from '../base/program-version.disk.ts'
import { compareVersions } from '../base/service-version.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { stopRunner } from '../platform/agent/shutdown.process.ts'
import type { PlatformCalls } from '../platform/calls/calls.driver.ts'
import { Platform } from '../platform/platform.driver.ts'
import type { NodeTopic } from '../platform/state/peers.driver.ts'
import type { Authenticator } from './access/authenticator.ts'
import type { TokenStore } from './access/token-store.ts'
import { RouteCertificates } from './acme/route-certificates.ts'
import type { AdminService } from './api/admin/admin-routes.ts'
import { artifactsOf, repositoryMethods } from './artifacts.ts'
import type { Auditor } from './audit/auditor.ts'
import { createPlatformCalls } from './calls.ts'
import type { Config } from './config/config.ts'
import type { HttpServer } from './http/server.ts'
import { localUrl } from './local-url.ts'
import {
  readRecentFilesReport,
  readRemotesReport,
  refreshIndexerReport,
} from './repository-reports.ts'
import { serveContexts } from './service-contexts.ts'
import { bundledServices, outdatedService } from './services/bundled.ts'
import type { NodeServices } from './services/node-services.ts'
import { routerPublicHostOf } from './services/router-address.ts'
import { platformCall, ServiceAdmin } from './services/service-admin.ts'
import { serviceTokens } from './services/service-tokens.ts'
import type { LoadedSlices } from './slices.ts'

/** Components that the node opens before the applications. */
type OpenedComponents = {
  readonly cluster: Cluster
  readonly loaded: LoadedSlices
  readonly services: NodeServices
  readonly metrics: { readonly registry: Registry }
  readonly auditor: Auditor
}

type RunningNode = {
  readonly http: HttpServer
  readonly authenticator: Authenticator
  readonly tokens: TokenStore
  /** Returns the node's URL. Valid only once the node is listening. */
  readonly url: () => string
  readonly newRequestId: () => RequestId
}

/** Handlers for the status queries of other nodes, by topic. The repository handles the rest. */
export type QueryHandlers = Readonly<
  Record<Exclude<NodeTopic, 'remotes' | 'indexer'>, () => Promise<unknown>>
>

/** The platform with the applications and services that it runs on this node. */
export type Applications = {
  readonly platform: Platform
  readonly calls: PlatformCalls
  readonly certificates: RouteCertificates
  /** Sets the handlers for status queries. Call it before the node listens. */
  setQueryHandlers(handlers: QueryHandlers): void
  /** Returns all services with their admin methods. Services inside the node come first. */
  adminServices(): readonly AdminService[]
  /** Closes the connections of instances and services, which reconnect to the next node process. */
  disconnect(): Promise<void>
  /**
   * Resolves like `cluster.failed`. If the node was drained or lost its membership, its instances
   * and services are stopped first.
   */
  readonly clusterFailed: Promise<unknown>
}

/** Connects the platform to the node. The platform stays idle until it is opened. */
export function createApplications(
  { cluster, loaded, services, metrics: { registry }, auditor }: OpenedComponents,
  { config, logger }: { readonly config: Config; readonly logger: Logger },
  { http, authenticator, tokens, url, newRequestId }: RunningNode,
): Applications {
  const { repository, bundled } = loaded
  services.useHttp(http)
  let queryHandlers: QueryHandlers | undefined
  // The platform and `connections` need each other. The platform uses `connections` only after it
  // is opened.
  const platform: Platform = new Platform({
    self: cluster.members.status().self,
    directory: config.data,
    zone: config.cluster?.zone,
    isAlone: config.cluster === undefined,
    trustsReleaseTokens: config.trustReleaseTokens,
    control: cluster.control,
    map: cluster.map,
    blobs: cluster.blobs,
    members: cluster.members,
    isKnownByAll: cluster.isKnownByAll,
    network: cluster.network,
    jobs: cluster.jobs,
    audit: auditor,
    inside: repository.name,
    sources: {
      artifacts: artifactsOf(repository),
      bundled: () => bundledServices(loaded.directory),
      satisfies: (version, range) => satisfies(version, range),
      compare: compareVersions,
    },
    host: services,
    tokens: () => serviceTokens(tokens),
    callService: (name, method, input) =>
      connections.callAdmin(name, method, input, platformCall()),
    answer: (topic) => {
      if (topic === 'remotes') return readRemotesReport(repository)
      if (topic === 'indexer') return refreshIndexerReport(repository)
      if (queryHandlers === undefined) throw new Error('the query handlers are not set')
      return queryHandlers[topic]()
    },
    reportRecentFiles: (query) => readRecentFilesReport(repository, query),
    learnLocations: (locations) => repositoryMethods(repository).learnLocations(locations),
    loadFigures: () => connections.load(),
    url: () => localUrl(config.host, url()),
    publicHost: routerPublicHostOf(config),
    newRequestId,
    report: (level, message, detail) => logger[level](detail, message),
  })
  cluster.memberChanges.listen(() => platform.changes.notify())
  cluster.members.data.holdDrain((node) => platform.remainingOn(node))
  const connections = serveContexts({
    cluster,
    feed: platform.feed,
    authenticator,
    http,
    registry,
    audit: auditor,
    log: logger,
  })
  const calls = createPlatformCalls(cluster, platform, loaded, connections)
  const admin = new ServiceAdmin({ platform, connections, bundled })
  const certificates = new RouteCertificates({
    config,
    version: VERSION,
    isOnForRoutes: services.https.acmeDirectory !== undefined,
    cluster,
    platform,
    audit: auditor,
    log: logger,
    newRequestId,
  })
  services.https.issued = () => certificates.issued
  services.https.repository = () => certificates.repositoryReport
  services.https.files?.onRenewed(() => {
    if (platform.isKnown) platform.statusReports.publish()
  })
  return {
    platform,
    calls,
    certificates,
    setQueryHandlers(handlers) {
      queryHandlers = handlers
    },
    adminServices: () => [
      ...[...loaded.slices].map(({ name, adminMethods, origin }) => ({
        name,
        methods: adminMethods,
        outdated: outdatedService(bundled, { name, running: origin?.version, isInside: true }),
      })),
      ...admin.services(),
    ],
    clusterFailed: cluster.failed.then(async (cause) => {
      if (cause instanceof AetherError && ['membership-lost', 'drained'].includes(cause.code)) {
        // Stop the runner too. Otherwise a service without a lease would run forever, and keep its
        // ports.
        await platform.close(false)
        await stopRunner(config.data).catch(() => {})
      }
      return cause
    }),
    async disconnect() {
      // Close the calls first, since calls in progress need the service connections.
      await calls.close()
      await connections.close()
    },
  }
}
