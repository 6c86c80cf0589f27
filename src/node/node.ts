import { setTimeout as sleep } from 'node:timers/promises'
import type { PublicProxies } from '../base/build-setup.ts'
import { closeInOrder } from '../base/closing.ts'
import { makeDirectory } from '../base/directory.disk.ts'
import { VERSION } from '../base/program-version.disk.ts'
import { type Cluster, openCluster } from '../cluster/cluster.driver.ts'
import type { Report } from '../cluster/index.ts'
import { VitalSigns } from '../cluster/vital-signs.driver.ts'
import type { Principal } from '../slice/index.ts'
import { localDisk } from '../storage/disk.ts'
import type { AccessControl } from './access/access-control.ts'
import { Authenticator } from './access/authenticator.ts'
import type { SignInLinks } from './access/sign-in-links.ts'
import { anonymousAccess, remoteAnonymousAccess } from './access-options.ts'
import { type Applications, createApplications } from './applications.ts'
import { createAuditor } from './audit/auditor.ts'
import { BringUp } from './bring-up.ts'
import { cacheBudgetOf } from './cache-budget.ts'
import { ClusterWait } from './cluster-wait.ts'
import type { Config } from './config/config.ts'
import { settingDigestsOf } from './config/shared-settings.ts'
import { DrainDelay } from './drain-delay.ts'
import { openNodeCertificates } from './http/certificates.ts'
import type { HttpServer } from './http/server.ts'
import { Invitations } from './joining/invitations.ts'
import { trustsLoopback } from './local-only.ts'
import { consensusMeter, syncMeter } from './metrics/cluster-metrics.ts'
import { NodeMetrics } from './metrics/metrics.ts'
import { readMeter } from './metrics/read-metrics.ts'
import { createAccess } from './node-access.ts'
import { backupPartsOf, createBackups } from './node-backups.ts'
import {
  createHttpServer,
  listenOnPublicUrl,
  mountApi,
  mountConsole,
  publicAddressOf,
} from './node-http.ts'
import type { NodeOptions, NodeParts } from './node-parts.ts'
import { ownUrlsOf, publicUrlOf, urlOf } from './node-url.ts'
import { openObjectStorage } from './object-storage.ts'
import { offerLocalAccess } from './offer-local-access.ts'
import { createQueryHandlers } from './query-handlers.ts'
import { NodeReadiness } from './readiness.ts'
import { registerMetrics } from './register-metrics.ts'
import { repositoryHost } from './repository-host.ts'
import { readPublicProxies } from './repository-reports.ts'
import { newRequestId } from './request-id.ts'
import { NodeServices } from './services/node-services.ts'
import { slicePlatform } from './slice-platform.ts'
import { LoadedSlices } from './slices.ts'
import { stopDelaySeconds } from './stop-delay.ts'
import { Survivor } from './survivor.ts'
import { upgradeSteps } from './upgrade-steps.ts'

const STOP_DELAY_MESSAGE =
  'waiting for load balancers to notice that this node is not ready; ' +
  'send another signal to stop immediately'

export const READABLE_SECRET_MESSAGE =
  "other users of this machine can read the cluster secret: restrict the file's permissions"

/** A running node. */
export type AetherNode = {
  /** URL at which the node is listening. It may not be ready yet. */
  readonly url: string
  /** URL to show to users: `public_url`, or else `url` with the first name in `hosts`, if any. */
  readonly publicUrl: string
  /** The principal of direct requests without a token. */
  readonly anonymous: Principal
  readonly publicProxies: () => Promise<PublicProxies>
  readonly signInLinks: Pick<SignInLinks, 'create'>
  /**
   * Resolves when the node is serving, and rejects if the startup fails. Stays pending while the
   * node waits for other nodes, and never settles if the node is closed first.
   */
  readonly ready: Promise<Readiness>
  /**
   * Resolves with the cause when the node must stop, because it cannot become ready or its data is
   * at risk.
   */
  readonly failed: Promise<unknown>
  /** Returns why the node is not ready, or undefined if it is ready. */
  readonly notReadyReason: () => string | undefined
  /**
   * Returns how long `close` may wait for a configured stop delay and for applications. The default
   * stop delay is not included.
   */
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

/** The components that `wireNode` builds on top of `NodeParts`. */
type WiredParts = {
  readonly readiness: NodeReadiness
  readonly authenticator: Authenticator
  readonly access: AccessControl
  readonly http: HttpServer
  readonly applications: Applications
  readonly vitals: VitalSigns
  readonly bringUp: BringUp
}

/**
 * Opens a node. This is the composition root, although `Cluster` and `Platform` wire their own
 * parts. It acquires the data directory, the port and the connections to other nodes. Tokens and
 * slices are loaded later, once the control state is available. Rejects with an AetherError for
 * errors that an operator can fix, and with a system error if the port is in use.
 */
export async function openNode(options: NodeOptions): Promise<AetherNode> {
  const { config, logger } = options
  makeDirectory(config.data)
  const loaded = await LoadedSlices.load(config, logger, options.slices)
  const metrics = new NodeMetrics(VERSION)
  const report: Report = (level, message, detail) => logger[level](detail, message)
  const services = await NodeServices.open({
    config,
    isLocal: trustsLoopback(config),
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
    onRead: readMeter(metrics.registry),
    report,
  })
  try {
    for (const step of upgradeSteps(config, cluster.control, loaded.bundled)) {
      logger.warn(`action required: ${step}`)
    }
    const auditor = createAuditor(cluster, newRequestId, logger)
    const tls = await openNodeCertificates(config, report)
    const parts: NodeParts = { cluster, metrics, loaded, services, auditor, invitations, tls }
    return await startNode(parts, options, wireNode(parts, options))
  } catch (cause) {
    await services.close()
    await cluster.close()
    throw cause
  }
}

/** Creates the remaining components, each from those before it. Nothing is started. */
function wireNode(parts: NodeParts, options: NodeOptions): WiredParts {
  const { cluster, metrics, loaded, services, auditor } = parts
  const { config, logger } = options

  const readiness = new NodeReadiness(cluster, loaded.slices)
  const authenticator = new Authenticator(anonymousAccess(config), remoteAnonymousAccess(config))
  authenticator.setOutdatedCheck(
    () => readiness.isOutdated || cluster.unavailableReason() !== undefined,
  )
  const http = createHttpServer(parts, options, { authenticator, readiness })

  const wait = new ClusterWait(cluster)
  const survivor = new Survivor(cluster)
  const { access, accessChanges } = createAccess(parts, options, { http, survivor, wait })

  const applications = createApplications(parts, options, {
    http,
    authenticator,
    tokens: access.tokens,
    url: () => urlOf(config, http.port),
    newRequestId,
  })
  const { platform, certificates } = applications
  authenticator.useInstances(platform.credentials)
  accessChanges.listen(() => platform.changes.notify())

  const backupParts = backupPartsOf(cluster, applications.platform.dataCopies)
  const backups = createBackups(parts, options, backupParts)
  applications.setQueryHandlers(createQueryHandlers(parts, options, { backups, access }))

  const vitals = createVitalSigns(cluster, config, readiness, http)
  const host = repositoryHost({
    cluster,
    platform,
    access,
    bundleKeys: config.mirror,
    address: publicAddressOf(config),
  })
  const bringUp = new BringUp({
    cluster,
    wait,
    survivor,
    readiness,
    access,
    loaded,
    platform,
    certificates,
    backups,
    slicePlatform: slicePlatform(parts, http, options, host),
    isAlone: config.cluster === undefined,
    servesIsolated: config.cluster?.servesIsolated === true,
    adminTokenFile: config.adminTokenFile,
    adminTokenKeeper: options.adminTokenKeeper,
    ownUrls: () => ownUrlsOf(config, http.port),
    boot: vitals.boot,
    audit: auditor,
    log: logger,
    newRequestId,
  })

  const reportedMetrics = registerMetrics(metrics, {
    cluster,
    services,
    platform,
    certificates,
    access,
  })
  mountApi(http, parts, options, {
    readiness,
    authenticator,
    access,
    applications,
    backupParts,
    restarts: bringUp.restarts,
    reportedMetrics,
  })
  mountConsole(http, config)
  return { readiness, authenticator, access, http, applications, vitals, bringUp }
}

/** Listens, and begins the startup. Resolves without waiting for the node to become ready. */
async function startNode(
  parts: NodeParts,
  options: NodeOptions,
  wired: WiredParts,
): Promise<AetherNode> {
  const { config, logger, runtimeDirectory, newAdminToken = false } = options
  const { readiness, authenticator, http, applications, vitals, bringUp } = wired
  await listen(parts, options, wired)
  const url = urlOf(config, http.port)
  if (runtimeDirectory !== undefined) {
    await offerLocalAccess(runtimeDirectory, { url, host: config.host, authenticator, logger })
  }
  const ready = bringUp.run(newAdminToken).then((result) => {
    vitals.publish()
    return result
  })
  return {
    url,
    publicUrl: publicUrlOf(config, url),
    get anonymous() {
      return authenticator.anonymous({})
    },
    publicProxies: () => readPublicProxies(parts.loaded.repository),
    signInLinks: wired.access.signInLinks,
    ready,
    failed: Promise.race([applications.clusterFailed, watchStartup(ready, url, options)]),
    notReadyReason: () => readiness.notReadyReason(),
    closeWaitMs: (stopsInstances) => {
      const delayMs = (config.stopDelaySeconds ?? 0) * 1_000
      return stopsInstances ? delayMs + applications.platform.stopTimeoutMs : delayMs
    },
    restart: bringUp.restarts.granted,
    close: (stopsInstances = false) => closeNode(parts, options, wired, stopsInstances),
  }
}

/** Binds the HTTP ports, and then connects to the other nodes. */
async function listen(parts: NodeParts, options: NodeOptions, wired: WiredParts): Promise<void> {
  const { cluster, auditor, invitations } = parts
  const { http, vitals } = wired
  await http.listen(options.config.host, options.config.port)
  try {
    await listenOnPublicUrl(wired, parts, options)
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

function closeNode(
  parts: NodeParts,
  options: NodeOptions,
  wired: WiredParts,
  stopsInstances: boolean,
): Promise<void> {
  const { cluster, loaded, services, auditor, invitations } = parts
  const { http, applications, vitals, bringUp } = wired
  const { platform } = applications
  return closeInOrder([
    () => drain(parts, options, wired),
    () => invitations.close(),
    () => cluster.handOver(),
    async () => {
      if (stopsInstances) await platform.stopApplications()
    },
    () => applications.disconnect(),
    () => http.close(),
    () => bringUp.stop(),
    () => applications.certificates.close(),
    () => platform.close(stopsInstances),
    () => services.close(),
    () => loaded.slices.stop(),
    () => auditor.close(),
    async () => vitals.stop(),
    () => cluster.close(),
  ])
}

/** Reports that the node is not ready, and waits until load balancers have noticed. */
async function drain(
  { cluster }: NodeParts,
  { config, logger }: NodeOptions,
  { readiness, http, applications, vitals }: WiredParts,
): Promise<void> {
  const delaySeconds = readiness.isReady
    ? stopDelaySeconds(config, cluster.members.status().members.length)
    : 0
  readiness.isStopping = true
  http.drain()
  applications.platform.drain()
  vitals.publish()
  if (delaySeconds === 0) return
  logger.info({ delaySeconds }, STOP_DELAY_MESSAGE)
  await sleep(delaySeconds * 1_000)
}

function createVitalSigns(
  cluster: Cluster,
  config: Config,
  readiness: NodeReadiness,
  http: HttpServer,
): VitalSigns {
  const drainDelay = new DrainDelay({
    http,
    stopDelayMs: () => stopDelaySeconds(config, cluster.members.status().members.length) * 1_000,
  })
  cluster.partitions.follow(() =>
    drainDelay.setDraining(cluster.readiness.drainReason() !== undefined),
  )
  return new VitalSigns({
    version: VERSION,
    settings: settingDigestsOf(config),
    isReady: () => readiness.isReady,
    hasClients: () => drainDelay.hasClients,
    freeSpace: () => localDisk.freeSpace(config.data),
    diskWaitMs: () => cluster.disk.waitMs,
    health: () => cluster.health(),
    publish: (vitals) => cluster.setVitals(vitals),
  })
}
