import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from 'pino'
import type { RequestId } from '../base/ids.ts'
import type { SlicePlatform } from '../bootstrap/hosted-slice.driver.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { AuditRecorder } from '../slice/index.ts'
import type { AccessControl } from './access/access-control.ts'
import { makeTokenText } from './access/token.ts'
import type { RouteCertificates } from './acme/route-certificates.ts'
import type { AdminTokenKeeper } from './admin-token.ts'
import { RestartRequests, restartingNode } from './api/restart-requests.ts'
import type { NodeBackups } from './backup/node-backups.ts'
import type { ClusterWait } from './cluster-wait.ts'
import type { AdminTokenFile } from './config/admin-token-file.ts'
import type { NodeReadiness } from './readiness.ts'
import { requestRestartCheck } from './restart-check.ts'
import { SliceVersions } from './slice-versions.ts'
import type { LoadedSlices } from './slices.ts'
import type { Survivor } from './survivor.ts'

export type BringUpParts = {
  readonly cluster: Cluster
  readonly wait: ClusterWait
  readonly survivor: Survivor
  readonly readiness: NodeReadiness
  readonly access: AccessControl
  /** The setting `admin_token_file`. */
  readonly adminTokenFile: AdminTokenFile | undefined
  readonly adminTokenKeeper: AdminTokenKeeper | undefined
  /** Returns the URLs with which commands on this machine address the node. */
  readonly ownUrls: () => readonly string[]
  readonly loaded: LoadedSlices
  /** Whether this is the only node. */
  readonly isAlone: boolean
  /** The setting `cluster.serve_isolated`. */
  readonly servesIsolated: boolean
  readonly slicePlatform: SlicePlatform
  readonly platform: Platform
  readonly certificates: RouteCertificates
  readonly backups: NodeBackups
  readonly audit: AuditRecorder
  readonly log: Logger
  readonly newRequestId: () => RequestId
  /** Random id of this process. It changes on every start. */
  readonly boot: string
}

/**
 * The startup phase that loads tokens and starts slices. It needs the control state, and therefore
 * the other nodes.
 */
export class BringUp {
  /** Restart requests for this node, which are watched once the control state is available. */
  readonly restarts: RestartRequests
  readonly #parts: BringUpParts
  readonly #versions: SliceVersions
  #slicesStart: Promise<void> | undefined
  #servicesStored: Promise<void> | undefined

  constructor(parts: BringUpParts) {
    const { cluster, wait, platform, loaded, isAlone, newRequestId, boot, log } = parts
    const { self } = cluster.members.status()
    this.#parts = parts
    this.restarts = new RestartRequests({
      control: cluster.control,
      self,
      boot,
      newRequestId,
      waitUntilAvailable: () => wait.untilAvailable(),
      check: (node) => requestRestartCheck(node, platform),
    })
    platform.statusReports.useRestarts(() =>
      restartingNode((key) => cluster.control.applied.get(key)),
    )
    this.#versions = new SliceVersions({
      self,
      isAlone,
      loaded,
      platform,
      isRequested: () => this.restarts.wasRestartRequested(),
      log,
    })
  }

  /**
   * Resolves when the node is serving. The result has the admin token if this node created it,
   * which it always does if `renewsAdminToken` is set. Rejects if no slice starts. Never settles if
   * `stop` is called first.
   */
  async run(renewsAdminToken: boolean): Promise<{ readonly freshToken: string | undefined }> {
    void this.restarts.follow()
    await this.#openAccess()
    const { cluster, wait, readiness, loaded, slicePlatform, platform, backups } = this.#parts
    const { slices } = loaded
    this.#offerSavedToken()
    readiness.awaitsAdminToken = renewsAdminToken || !this.#hasAdministrator
    await this.#passBarrier()
    if (!wait.isStopped) {
      this.#slicesStart = slices.start(slicePlatform, (slice) =>
        this.#versions.start(slice, slicePlatform),
      )
      await this.#slicesStart
      readiness.areVersionsStored = true
    }
    await wait.until(() => slices.notReadyReason() === undefined)
    if (!wait.isStopped) await this.#parts.certificates.open(() => wait.untilAvailable())
    // Instances that have outlived the restart stop when their lease ends, so its renewal must not
    // wait for the partitions, which take longer the more has been written.
    if (!wait.isStopped) await platform.open(() => wait.untilAvailable())
    await wait.until(() => cluster.catchUpReason() === undefined)
    readiness.isOutdated = false
    await this.restarts.markReady()
    // Create the token last: if it is only printed, it would be lost if a later step failed.
    const freshToken = await (renewsAdminToken ? this.#renewAdminToken() : this.#claimAdminToken())
    if (freshToken !== undefined) this.#offerSavedToken()
    readiness.awaitsAdminToken = false
    if (wait.isStopped) return new Promise(() => {})
    this.#servicesStored = this.#versions.storeBundledServices(loaded.repository)
    backups.start()
    return { freshToken }
  }

  /** Aborts the startup. Resolves when no slice is being started. */
  async stop(): Promise<void> {
    const { wait, access, backups, isAlone } = this.#parts
    wait.stop()
    const accessClosed = access.close()
    this.restarts.close()
    this.#versions.close()
    await this.#slicesStart?.catch(() => {})
    if (isAlone) await this.#servicesStored
    else
      await Promise.race([this.#servicesStored, sleep(STORING_MS_MAX, undefined, { ref: false })])
    await accessClosed
    await backups.close()
  }

  /**
   * Resolves when the tokens are loaded and the control state is available. If the node finds no
   * quorum, it serves what it can from its local state in the meantime.
   */
  async #openAccess(): Promise<void> {
    const { cluster, wait, survivor, readiness, access, log } = this.#parts
    let isOpen = false
    const opened = access.open().then(() => {
      isOpen = true
    })
    await Promise.race([opened, wait.until(() => isOpen || survivor.shouldReadLocally())])
    if (isOpen || wait.isStopped) return opened
    readiness.isOutdated = true
    this.#slicesStart = survivor.readLocally(async () => {
      await opened
      const servesReleases = await this.#startRepository()
      const message = servesReleases ? NO_QUORUM : NO_QUORUM_NO_RELEASES
      log.warn({ reason: cluster.unavailableReason() }, message)
    })
    await this.#slicesStart
    await wait.untilAvailable()
  }

  /** Resolves when neither the cluster nor a bundled service is older than the previous release. */
  async #passBarrier(): Promise<void> {
    const { cluster, wait, readiness, log } = this.#parts
    const startMs = performance.now()
    let logged: string | undefined
    await wait.until(() => {
      const reason = cluster.barrierReason()
      const isLate = performance.now() - startMs > BARRIER_QUIET_MS
      if (reason !== undefined && reason !== logged && isLate && !readiness.isStopping) {
        logged = reason
        log.warn({ reason }, 'this node is not serving yet')
      }
      return reason === undefined
    })
    this.#slicesStart = this.#versions.replaceTooOld()
    await this.#slicesStart
  }

  /**
   * Starts the repository version that ran last, without a quorum. Returns false without
   * `serve_isolated`, if the local state is too old, or if the node is stopping.
   */
  async #startRepository(): Promise<boolean> {
    const { cluster, wait, survivor, loaded, slicePlatform, servesIsolated } = this.#parts
    if (!servesIsolated || wait.isStopped || !cluster.control.hasReachedFloor) return false
    if (!(await cluster.lastQuorum.useForReads())) return false
    const { control } = survivor
    await loaded.repository.start({
      mountsOf: slicePlatform.mountsOf,
      contextOf: (identity, http) => ({ ...slicePlatform.contextOf(identity, http), control }),
    })
    return true
  }

  /**
   * Registers the initial admin token, and returns it if it was generated. A token from a file is
   * never returned, because it would be printed to logs.
   */
  async #claimAdminToken(): Promise<string | undefined> {
    const { adminTokenFile: file, access, wait, log } = this.#parts
    const { tokens } = access
    if (file === undefined) {
      const text = this.#hasAdministrator ? undefined : this.#makeSavedToken()
      return text && tokens.claim(text)
    }
    await tokens.claim(file.token())
    const isValid = await tokens.has(file.token())
    if (!isValid && !wait.isStopped) log.warn({ file: file.path }, TOKEN_FILE_UNUSED)
    return undefined
  }

  async #renewAdminToken(): Promise<string | undefined> {
    const { access, audit } = this.#parts
    const saved = this.#makeSavedToken()
    const text = saved && (await access.tokens.renew(saved))
    if (text !== undefined) {
      await audit.record({ by: 'aether', action: 'replace', subject: 'token admin' })
    }
    return text
  }

  get #hasAdministrator(): boolean {
    return this.#parts.access.tokens.administratorDigests.length > 0
  }

  /** Generates a token, and saves it before it is registered. Returns undefined if that fails. */
  #makeSavedToken(): string | undefined {
    const text = makeTokenText()
    return this.#parts.adminTokenKeeper?.save(text) === false ? undefined : text
  }

  #offerSavedToken(): void {
    const { access, adminTokenKeeper, ownUrls } = this.#parts
    adminTokenKeeper?.use(access.tokens.administratorDigests, ownUrls())
  }
}

const TOKEN_FILE_UNUSED =
  'the token in admin_token_file was not registered because the cluster already has an ' +
  'administrator; create a token with `aether token create`, and put it in the file'
export const NO_QUORUM =
  'this node has no quorum: it serves only its status, its metrics and some releases. These are the releases that it already knows to be completely deployed'
const NO_QUORUM_NO_RELEASES =
  'this node has no quorum: it serves its status and metrics, but no releases. ' +
  'Serving releases requires cluster.serve_isolated, and a quorum within the last day'

/** Time before the barrier is logged. Members that start together are up by then. */
const BARRIER_QUIET_MS = 5_000

/**
 * Time for which a stopping cluster member waits while it stores the bundled services. If the other
 * members stop too, those writes would wait for a failover. The next start stores what is missing.
 */
const STORING_MS_MAX = 3_000
