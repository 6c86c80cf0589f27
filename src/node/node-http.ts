/** The node's HTTP server, and what the node itself serves: probes, the API and the console. */
import { CLIENT_PACKAGE } from '../base/client-package.ts'
import { Networks } from '../base/networks.tcp.ts'
import type { AccessControl } from './access/access-control.ts'
import type { Authenticator } from './access/authenticator.ts'
import { Guard } from './access/guard.ts'
import type { RestartRequests } from './api/restart-requests.ts'
import type { ApiParts } from './api/route-table.ts'
import type { Applications } from './applications.ts'
import type { BackupParts } from './backup/cluster-access.ts'
import { httpsAddressOf } from './config/automatic-https.ts'
import type { Config } from './config/config.ts'
import { publicPathOf } from './config/public-url.ts'
import { lazyHandler } from './http/lazy-handler.ts'
import { HttpServer } from './http/server.ts'
import type { NodeOptions, NodeParts } from './node-parts.ts'
import { urlOf } from './node-url.ts'
import type { NodeReadiness } from './readiness.ts'
import type { ReportedMetrics } from './register-metrics.ts'
import { readPublicProxies } from './repository-reports.ts'
import { operationListener } from './ui/operation.ts'
import { type PublicAddress, rootUrlOf } from './ui/shown-url.ts'

/**
 * The built console. The path also works in the bundled program, which is at the same directory
 * depth.
 */
const CONSOLE_DIRECTORY = new URL('../../dist/console/', import.meta.url)

const CLIENT_FILE = new URL(
  `../../${CLIENT_PACKAGE.directory}/${CLIENT_PACKAGE.name}`,
  import.meta.url,
)

type ServerParts = { readonly authenticator: Authenticator; readonly readiness: NodeReadiness }

type MountParts = ServerParts & {
  readonly access: AccessControl
  readonly applications: Applications
  readonly backupParts: BackupParts
  readonly restarts: RestartRequests
  readonly reportedMetrics: ReportedMetrics
}

/** Creates the server with the start page, the health checks and the metrics. */
export function createHttpServer(
  { cluster, metrics, loaded, tls }: NodeParts,
  { config, logger, requestLog }: NodeOptions,
  { authenticator, readiness }: ServerParts,
): HttpServer {
  return new HttpServer({
    guard: new Guard(config.host, config.hosts),
    authenticator,
    leaseGate: config.cluster && {
      lease: cluster.lease,
      servesIsolated: config.cluster.servesIsolated,
    },
    metrics,
    pathPrefix: config.pathPrefix,
    publicPath: publicPathOf(config),
    realm: config.realm,
    trustedProxies: new Networks(config.trustedProxies),
    logger,
    requestLog: config.requestLog ? requestLog : undefined,
    tls,
    idleMs: config.idleSeconds * 1_000,
    fallback: operationListener({
      address: publicAddressOf(config),
      metrics,
      realm: config.realm,
      authenticator,
      publicProxies: (reader) => readPublicProxies(loaded.repository, reader),
      notReady: () => readiness.probeFailureReason(),
    }),
  })
}

/** Opens the listener of `auto_https`, if that is set. */
export async function listenOnPublicUrl(
  { http, applications }: { readonly http: HttpServer; readonly applications: Applications },
  { cluster }: NodeParts,
  { config, logger }: NodeOptions,
): Promise<void> {
  const address = httpsAddressOf(config)
  if (address === undefined) return
  const { openHttpsListener } = await import('./https-listener.ts')
  const { applied } = cluster.control
  const onMissing = (host: string) => applications.certificates.onDemand(host)
  await openHttpsListener(http, { address, config, applied, onMissing, logger })
}

/** Mounts the API. Its code is loaded on the first request. */
export function mountApi(
  http: HttpServer,
  { cluster, loaded, invitations, auditor }: NodeParts,
  { config, onStopRequest, findCentral }: NodeOptions,
  parts: MountParts,
): void {
  const { readiness, applications, backupParts, reportedMetrics } = parts
  const api: ApiParts = {
    control: cluster.control,
    map: cluster.map,
    members: cluster.members,
    transfer: cluster.transfer,
    deletionClock: cluster.deletionClock,
    verifier: cluster.verifier,
    clockStatus: cluster.clockStatus,
    keyStatus: cluster.keyStatus,
    barrierReason: cluster.barrierReason,
    invitations,
    auditor,
    access: parts.access,
    authenticator: parts.authenticator,
    restarts: parts.restarts,
    isReady: () => readiness.isReady,
    isOutdated: () => readiness.isOutdated,
    version: backupParts.version,
    newRequestId: backupParts.newRequestId,
    auditPartitions: backupParts.auditPartitions,
    dataCopies: backupParts.dataCopies,
    platform: applications.platform,
    calls: applications.calls,
    certificates: applications.certificates,
    adminServices: applications.adminServices,
    sliceMetrics: reportedMetrics.sliceMetrics,
    routeMetrics: reportedMetrics.routeMetrics,
    repository: loaded.repository,
    isInline: (service) => [...loaded.slices].some(({ name }) => name === service),
    requestStop: (by) => onStopRequest?.(by),
    findCentral: async () => findCentral?.(urlOf(config, http.port)),
    publicUrlFor: (request) => config.publicUrl && rootUrlOf(request, publicAddressOf(config)),
  }
  const handler = lazyHandler(
    () => import('./api/app.ts'),
    ({ createApi }) => createApi(api),
  )
  http.mount('/api/', handler)
}

/** Mounts the web console and the client's download. Their code is loaded on the first request. */
export function mountConsole(http: HttpServer, config: Config): void {
  const pathPrefix = publicPathOf(config) || config.pathPrefix
  const handler = lazyHandler(
    () => import('./ui/console.ts'),
    ({ createConsole }) => createConsole({ directory: CONSOLE_DIRECTORY, pathPrefix }),
  )
  http.setConsole(handler)
  const download = lazyHandler(
    () => import('./ui/client-download.ts'),
    ({ createClientDownload }) => createClientDownload(CLIENT_FILE),
  )
  http.mount('/client/', download)
}

/** Returns the addresses at which clients reach the node. */
export function publicAddressOf({ host, hosts, pathPrefix, publicUrl }: Config): PublicAddress {
  const guard = new Guard(host, hosts)
  return { isKnownHost: (name) => guard.isKnownHost(name), pathPrefix, publicUrl, hosts }
}
