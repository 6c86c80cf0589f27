import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from 'pino'
import type { NodeDiagnostics } from '../api-types/diagnostics.ts'
import type { PublicProxies } from '../base/build-setup.ts'
import { closeInOrder } from '../base/closing.ts'
import { makeDirectory } from '../base/directory.disk.ts'
import { Networks } from '../base/networks.tcp.ts'
import { type Cluster, openCluster } from '../cluster/cluster.driver.ts'
import type { Report } from '../cluster/index.ts'
import { VitalSigns } from '../cluster/vital-signs.driver.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { Principal, RepositoryHost } from '../slice/index.ts'
import { localDisk } from '../storage/disk.ts'
import { Authenticator } from './access/authenticator.ts'
import { Guard } from './access/guard.ts'
import { accessSettingsOf, anonymousAccess, remoteAnonymousAccess } from './access-options.ts'
import type { ApiParts } from './api/route-table.ts'
import { createApplications } from './applications.ts'
import { publicProxiesOf } from './artifacts.ts'
import { recentAuditPartitions } from './audit/audit-log.ts'
import { type Auditor, auditorOf } from './audit/auditor.ts'
import type { BackupParts } from './backup/cluster-access.ts'
import { NodeBackups } from './backup/node-backups.ts'
import { BringUp } from './bring-up.ts'
import { cacheBudgetOf } from './cache-budget.ts'
import type { Config } from './config/config.ts'
import { publicPathOf } from './config/public-url.ts'
import { settingDigestsOf } from './config/shared-settings.ts'
import { Certificates } from './http/certificates.ts'
import { lazyHandler } from './http/lazy-handler.ts'
import type { RequestLog } from './http/request-log.ts'
import { HttpServer } from './http/server.ts'
import { Invitations } from './joining/invitations.ts'
import { registerCertificateMetrics } from './metrics/certificate-metrics.ts'
import { registerClockMetrics } from './metrics/clock-metrics.ts'
import { consensusMeter, registerClusterMetrics, syncMeter } from './metrics/cluster-metrics.ts'
import { registerInstanceMetrics } from './metrics/instance-metrics.ts'
import { registerLinkMetrics } from './metrics/link-metrics.ts'
import { NodeMetrics } from './metrics/metrics.ts'
import { registerCopyMetrics, registerReplicationMetrics } from './metrics/replication-metrics.ts'
import { RouteMetrics } from './metrics/route-metrics.ts'
import { registerServiceMetrics } from './metrics/service-metrics.ts'
import { SliceMetrics } from './metrics/slice-metrics.ts'
import { publicUrlOf, urlOf } from './node-url.ts'
import {
  openObjectStorage,
  registerObjectStorageMetrics,
  storageReportOf,
} from './object-storage.ts'
import { offerLocalAccess } from './offer-local-access.ts'
import { VERSION } from './program-version.ts'
import { reasonNotReady } from './readiness.ts'
import { repositoryHost } from './repository-host.ts'
import { newRequestId } from './request-id.ts'
import { checkRestart, type Restart } from './restart-check.ts'
import { NodeServices } from './services/node-services.ts'
import { slicePlatform } from './slice-platform.ts'
import { LoadedSlices } from './slices.ts'
import { isLocalOnly, stopDelaySeconds } from './stop-delay.ts'
import { type OperationParts, operationListener } from './ui/operation.ts'
import type { PublicAddress } from './ui/shown-url.ts'
import { rootUrlOf } from './ui/shown-url.ts'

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
  /**
   * Called when the administrator `by` requests a stop. The caller is responsible for closing the
   * node.
   */
  readonly onStopRequest?: (by: string) => void
  readonly restart?: Restart | undefined
  /** Returns the Maven Central URL that this machine's Maven uses, unless that URL is `ownUrl`. */
  readonly findCentral?: ((ownUrl: string) => Promise<string | undefined>) | undefined
  /** Directory in which the node publishes a token for root. Set only under the systemd unit. */
  readonly runtimeDirectory?: string | undefined
}

const STOP_DELAY_MESSAGE =
  'waiting for load balancers to notice that this node is not ready; ' +
  'send another signal to stop immediately'

const READABLE_SECRET_MESSAGE =
  "other users of this machine can read the cluster secret: restrict the file's permissions"

/**
 * The built console. The path also works in the bundled program, which is at the same directory
 * depth.
 */
const CONSOLE_DIRECTORY = new URL('../../dist/console/', import.meta.url)

/** A running node. */
export type AetherNode = {
  /** URL at which the node is listening. It may not be ready yet. */
  readonly url: string
  /** URL to show to users: `public_url`, or else `url` with the first name in `hosts`, if any. */
  readonly publicUrl: string
  /** The principal of direct requests without a token. */
  readonly anonymous: Principal
  readonly publicProxies: () => Promise<PublicProxies>
  /**
   * Resolves when the node is serving. Stays pending while the node waits for other nodes, and
   * never settles if the node is closed first.
   */
  readonly ready: Promise<Readiness>
  /**
   * Resolves with the cause when the node must stop, because it cannot become ready or its data is
   * at risk.
   */
  readonly failed: Promise<unknown>
  /** Returns why the node is not ready, or undefined if it is ready. */
  readonly notReadyReason: () => string | undefined
  /** Returns how long `close` may wait for load balancers and for applications. */
  readonly closeWaitMs: (stopsInstances: boolean) => number
  /** Resolves when the node should be closed and started again. */
  readonly restart: Promise<void>
  /**
   * Reports the node as not ready, hands over its roles while still serving, finishes in-flight
   * requests, and then closes everything. Call it only once. Instances keep running unless
   * `stopsInstances` is set.
   */
  close(stopsInstances?: boolean): Promise<void>
}

export type Readiness = {
  /** The admin token, if this node has just created it. Show it only once. */
  readonly freshToken: string | undefined
}

/**
 * Opens a node. This is the composition root, although `Cluster` and `Platform` wire their own
 * parts. It acquires the data directory, the port and the connections to other nodes, and then
 * tokens and slices once the control state is available. Closing releases them in reverse order.
 * Rejects with an AetherError for errors that an operator can fix, and with a system error if the
 * port is in use.
 */
export async function openNode(options: NodeOptions): Promise<AetherNode> {
  const { config, logger } = options
  makeDirectory(config.data)
  const loaded = await LoadedSlices.load(config, logger, options.slices)
  const metrics = new NodeMetrics(VERSION)
  const report: Report = (level, message, detail) => logger[level](detail, message)
  const services = await NodeServices.open({
    config,
    isLocal: isLocalOnly(config),
    bundled: loaded.bundled,
    report,
  })
  const { openSecretFile } = config.cluster ?? {}
  if (openSecretFile !== undefined) logger.warn({ file: openSecretFile }, READABLE_SECRET_MESSAGE)
  const invitations = new Invitations({ config, version: VERSION, newRequestId, report })
  const cluster = await openCluster({
    directory: config.data,
    cacheBudget: cacheBudgetOf(config.cacheBytesMax),
    objectStorage: await openObjectStorage(config.storage),
    peering: config.cluster && { ...config.cluster, invitations },
    encryptionKeys: config.encryptionKeys,
    meter: consensusMeter(metrics.registry),
    onSynced: syncMeter(metrics.registry),
    report,
  })
  try {
    registerClusterMetrics(metrics.registry, {
      status: () => cluster.members.status(),
      dropped: cluster.dropped,
      partitions: cluster.partitions,
    })
    metrics.setJobs('node', () => cluster.jobs.statuses())
    registerCertificateMetrics(metrics.registry, () => services.certificateExpiries())
    registerClockMetrics(metrics.registry, cluster.clockStatus)
    registerReplicationMetrics(metrics.registry, () => cluster.health())
    registerCopyMetrics(metrics.registry, () => cluster.members.status())
    registerObjectStorageMetrics(metrics.registry, cluster)
    const auditor = auditorOf(cluster, newRequestId, logger)
    const tls = await openCertificates(config, report)
    return await assembleNode(
      { cluster, metrics, loaded, services, auditor, invitations, tls },
      options,
    )
  } catch (cause) {
    await services.close()
    await cluster.close()
    throw cause
  }
}

type NodeParts = {
  readonly loaded: LoadedSlices
  readonly cluster: Cluster
  readonly metrics: NodeMetrics
  readonly services: NodeServices
  readonly auditor: Auditor
  readonly invitations: Invitations
  readonly tls: Certificates | undefined
}

async function assembleNode(parts: NodeParts, options: NodeOptions): Promise<AetherNode> {
  const { cluster, metrics, loaded } = parts
  const { slices } = loaded
  const { config, logger, newAdminToken = false } = options
  const authenticator = new Authenticator(anonymousAccess(config), remoteAnonymousAccess(config))
  const publicProxies = (reader?: Principal) => publicProxiesOf(loaded.repository, reader)
  const http = createHttpServer(options, parts.tls, {
    metrics,
    authenticator,
    publicProxies,
    // The drain reason applies only to HTTP probes. Other members still count a draining node as
    // ready.
    notReady: () => notReady() ?? cluster.readiness.drainReason(),
  })
  const notReady = (): string | undefined => reasonNotReady(http, cluster, slices, bringUp)
  const isReady = () => notReady() === undefined
  const vitals = createVitalSigns(cluster, config, isReady)
  const backupParts: BackupParts = backupPartsOf(cluster, () => applications.localData())
  const backups = createBackups(backupParts, parts, options)
  const node = {
    http,
    authenticator,
    // Lazy to break a cycle: `bringUp` needs the platform, and the platform needs the tokens only
    // after `bringUp` has loaded them.
    tokens: () => bringUp.access.tokens,
    url: () => urlOf(config, http.port),
    newRequestId,
    answers: {
      requests: async () => metrics.history.read(Date.now()),
      jobs: async () => metrics.jobs(),
      backups: () => backups.schedules(),
      'start-backup': () => backups.startNow(),
      storage: () => storageReportOf(cluster),
      'restart-check': () => checkRestart(config, cluster, options.restart),
      diagnostics: async (): Promise<NodeDiagnostics> => {
        const { diagnosticsOf } = await import('./diagnostics.ts')
        const diagnostics = await diagnosticsOf(
          { ...config, backup: backups.schedule },
          http.tls?.current[0]?.untilMs,
          options.recentLog ?? [],
        )
        return { ...diagnostics, anonymous: bringUp.access.anonymous }
      },
    },
  }
  const applications = createApplications(parts, options, node)
  const { platform, calls, adminServices } = applications
  authenticator.useInstances(platform.credentials)
  metrics.setJobs('services', () => platform.feed.jobs())
  registerServiceMetrics(metrics.registry, () => platform.services.serving())
  registerLinkMetrics(metrics.registry, () => [
    ...cluster.members.links(),
    ...platform.services.serving().flatMap(({ links }) => links),
  ])
  const host = (): RepositoryHost =>
    repositoryHost({
      cluster,
      platform,
      access: bringUp.access,
      bundleKeys: config.mirror,
      address: publicAddressOf(config),
    })
  const bringUp = new BringUp({
    cluster,
    loaded,
    platform,
    http,
    newRequestId,
    boot: vitals.boot,
    log: logger,
    isAlone: config.cluster === undefined,
    accessSettings: accessSettingsOf(config),
    adminTokenFile: config.adminTokenFile,
    audit: parts.auditor,
    backups,
    slicePlatform: slicePlatform(parts, http, options, host),
  })
  authenticator.setOutdatedCheck(
    () => bringUp.isOutdated || cluster.unavailableReason() !== undefined,
  )
  const api: ApiParts = {
    ...backupParts,
    isReady,
    map: cluster.map,
    members: cluster.members,
    invitations: parts.invitations,
    verifier: cluster.verifier,
    clockStatus: cluster.clockStatus,
    keyStatus: cluster.keyStatus,
    restarts: bringUp.restarts,
    isOutdated: () => bringUp.isOutdated,
    adminServices,
    requestStop: (by: string) => options.onStopRequest?.(by),
    findCentral: async () => options.findCentral?.(node.url()),
    access: bringUp.access,
    isInline: (service: string) => [...slices].some(({ name }) => name === service),
    auditor: parts.auditor,
    authenticator,
    platform,
    calls,
    ...setUpInstanceMetrics(metrics, () => platform.own()),
    repository: loaded.repository,
    publicUrlFor: (request) => config.publicUrl && rootUrlOf(request, publicAddressOf(config)),
  }
  http.mount(
    '/api/',
    lazyHandler(
      () => import('./api/app.ts'),
      ({ createApi }) => createApi(api),
    ),
  )
  http.setConsole(
    lazyHandler(
      () => import('./ui/console.ts'),
      ({ createConsole }) =>
        createConsole({
          directory: CONSOLE_DIRECTORY,
          pathPrefix: publicPathOf(config) || config.pathPrefix,
        }),
    ),
  )
  await listen(http, vitals, parts, config)
  const url = urlOf(config, http.port)
  if (options.runtimeDirectory !== undefined) {
    await offerLocalAccess(options.runtimeDirectory, {
      url,
      host: config.host,
      authenticator,
      logger,
    })
  }
  const ready = bringUp.run(newAdminToken)
  const stopDelay = () =>
    isReady() ? stopDelaySeconds(config, cluster.members.status().members.length) : 0
  return {
    url,
    publicUrl: publicUrlOf(config, url),
    get anonymous() {
      return authenticator.anonymous({})
    },
    publicProxies,
    ready,
    failed: Promise.race([applications.clusterFailed, watchStartup(ready, url, options)]),
    notReadyReason: notReady,
    closeWaitMs: (stopsInstances) =>
      (config.stopDelaySeconds ?? 0) * 1_000 + (stopsInstances ? platform.stopTimeoutMs : 0),
    restart: bringUp.restarts.granted,
    close: (stopsInstances = false) =>
      closeInOrder([
        () => drain({ http, platform, vitals }, stopDelay(), logger),
        () => parts.invitations.close(),
        () => cluster.handOver(),
        async () => stopsInstances && platform.stopApplications(),
        () => applications.disconnect(),
        () => http.close(),
        () => bringUp.stop(),
        () => platform.close(stopsInstances),
        () => parts.services.close(),
        () => slices.stop(),
        () => parts.auditor.close(),
        async () => vitals.stop(),
        () => cluster.close(),
      ]),
  }
}

/** Logs when the node becomes ready. Resolves only if startup fails, with the cause. */
function watchStartup(
  ready: Promise<unknown>,
  url: string,
  options: NodeOptions,
): Promise<unknown> {
  const { config, logger } = options
  return new Promise((resolve) => {
    ready.then(() => logger.info({ url, version: VERSION, data: config.data }, 'ready'), resolve)
  })
}

function backupPartsOf(
  { control, transfer, deletionClock, isKnownByAll }: Cluster,
  localData: BackupParts['localData'],
): BackupParts {
  return {
    control,
    transfer,
    deletionClock,
    isKnownByAll,
    version: VERSION,
    newRequestId,
    localData,
    auditPartitions: recentAuditPartitions,
  }
}

function createBackups(
  parts: BackupParts,
  { cluster, metrics: { registry }, auditor }: NodeParts,
  { config, logger: log }: NodeOptions,
): NodeBackups {
  const { jobs } = cluster
  return new NodeBackups({
    parts,
    schedule: config.backup,
    settingsPath: config.given.path,
    jobs,
    registry,
    audit: auditor,
    log,
  })
}

/** Registers the metrics that the runner measures and the metrics that instances report. */
function setUpInstanceMetrics(metrics: NodeMetrics, ownInstances: Platform['own']) {
  registerInstanceMetrics(metrics.registry, ownInstances)
  return {
    sliceMetrics: metrics.addTextSource(new SliceMetrics(ownInstances)),
    routeMetrics: metrics.addTextSource(new RouteMetrics(ownInstances)),
  }
}

function createHttpServer(
  { config, logger, requestLog }: NodeOptions,
  tls: Certificates | undefined,
  parts: Omit<OperationParts, 'isKnownHost' | 'pathPrefix'>,
): HttpServer {
  const { metrics, authenticator } = parts
  const { pathPrefix } = config
  return new HttpServer({
    guard: new Guard(config.host, config.hosts),
    authenticator,
    metrics,
    pathPrefix,
    publicPath: publicPathOf(config),
    realm: config.realm,
    trustedProxies: new Networks(config.trustedProxies),
    logger,
    requestLog: config.requestLog ? requestLog : undefined,
    tls,
    idleMs: config.idleSeconds * 1_000,
    fallback: operationListener({ ...parts, ...publicAddressOf(config) }),
  })
}

/** Returns the addresses at which clients reach the node. */
function publicAddressOf({ host, hosts, pathPrefix, publicUrl }: Config): PublicAddress {
  const guard = new Guard(host, hosts)
  return { isKnownHost: (name) => guard.isKnownHost(name), pathPrefix, publicUrl, hosts }
}

/** Binds the HTTP port, and then connects to the other nodes. */
async function listen(
  http: HttpServer,
  vitals: VitalSigns,
  { cluster, auditor, invitations }: NodeParts,
  config: Config,
): Promise<void> {
  await http.listen(config.host, config.port)
  try {
    await vitals.start()
    await cluster.start()
    auditor.start()
    invitations.start({ cluster, audit: auditor })
  } catch (cause) {
    vitals.stop()
    await http.close()
    throw cause
  }
}

function createVitalSigns(cluster: Cluster, config: Config, isReady: () => boolean): VitalSigns {
  return new VitalSigns({
    version: VERSION,
    settings: settingDigestsOf(config),
    isReady,
    freeSpace: () => localDisk.freeSpace(config.data),
    diskWaitMs: () => cluster.disk.waitMs,
    health: () => cluster.health(),
    publish: (vitals) => cluster.setVitals(vitals),
  })
}

/** Reports that the node is not ready, and waits until load balancers have noticed. */
async function drain(
  { http, platform, vitals }: { http: HttpServer; platform: Platform; vitals: VitalSigns },
  delaySeconds: number,
  logger: Logger,
): Promise<void> {
  http.drain()
  platform.drain()
  vitals.publish()
  if (delaySeconds === 0) return
  logger.info({ delaySeconds }, STOP_DELAY_MESSAGE)
  await sleep(delaySeconds * 1_000)
}

async function openCertificates({ tlsCertificate, tlsKey }: Config, report: Report) {
  if (tlsCertificate === undefined || tlsKey === undefined) return undefined
  return Certificates.openPair(tlsCertificate, tlsKey, report)
}
