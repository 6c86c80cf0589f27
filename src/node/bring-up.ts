import type { Logger } from 'pino'
import type { RequestId } from '../base/ids.ts'
import type { SlicePlatform } from '../bootstrap/hosted-slice.driver.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { AuditRecorder } from '../slice/index.ts'
import { AccessControl, type AccessSettings } from './access/access-control.ts'
import { RestartRequests, restartingNode } from './api/restart-requests.ts'
import type { NodeBackups } from './backup/node-backups.ts'
import type { AdminTokenFile } from './config/admin-token-file.ts'
import type { HttpServer } from './http/server.ts'
import { requestRestartCheck } from './restart-check.ts'
import { SliceVersions } from './slice-versions.ts'
import type { LoadedSlices } from './slices.ts'
import { Survivor } from './survivor.ts'

export type BringUpParts = {
  readonly cluster: Cluster
  readonly http: Pick<HttpServer, 'useAccess'>
  readonly accessSettings: AccessSettings
  /** The setting `admin_token_file`. */
  readonly adminTokenFile: AdminTokenFile | undefined
  readonly loaded: LoadedSlices
  /** Whether this is the only node. */
  readonly isAlone: boolean
  readonly slicePlatform: SlicePlatform
  readonly platform: Platform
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
  readonly access: AccessControl
  readonly backups: NodeBackups
  readonly #parts: BringUpParts
  readonly #versions: SliceVersions
  readonly #survivor: Survivor
  #isOutdated = false
  #slicesStart: Promise<void> | undefined
  #settled: Promise<void> | undefined
  #isStopped = false

  constructor(parts: BringUpParts) {
    this.#parts = parts
    this.backups = parts.backups
    const { cluster, http, newRequestId, boot } = parts
    const waitUntilAvailable = () => this.#waitUntilAvailable()
    const survivor = new Survivor(cluster)
    this.#survivor = survivor
    this.access = new AccessControl({
      settings: parts.accessSettings,
      audit: (action, subject) => this.#audit(action, subject),
      control: {
        control: survivor.control,
        newRequestId,
        waitUntilAvailable: () =>
          this.#waitUntil(() => survivor.isReadingLocally || this.#isAvailable()),
      },
      map: cluster.map,
      reachedMs: () => cluster.deletionClock.reachedMs(),
      isKnownByAll: (feature) => cluster.isKnownByAll(feature),
      onChange: (state) => {
        http.useAccess(state)
        parts.platform.changes.notify()
      },
      jobs: cluster.jobs,
      log: parts.log,
    })
    this.restarts = new RestartRequests({
      control: cluster.control,
      self: cluster.members.status().self,
      boot,
      newRequestId,
      waitUntilAvailable,
      check: (node) => requestRestartCheck(node, parts),
    })
    parts.platform.statusReports.useRestarts(() =>
      restartingNode((key) => cluster.control.applied.get(key)),
    )
    this.#versions = new SliceVersions({
      ...parts,
      self: cluster.members.status().self,
      isRequested: () => this.restarts.wasRestartRequested(),
      isKnownByAll: () => cluster.isKnownByAll('instances'),
    })
  }

  /** Reports whether this node started without a quorum and has not read the current state yet. */
  get isOutdated(): boolean {
    return this.#isOutdated
  }

  /**
   * Resolves when the node is serving. The result has the admin token if this node created one,
   * which it always does with `newAdminToken`. Rejects if no slice starts. Never settles if `stop`
   * is called first.
   */
  async run(newAdminToken: boolean): Promise<{ readonly freshToken: string | undefined }> {
    void this.restarts.follow()
    await this.#openAccess()
    const { cluster, loaded, slicePlatform, platform } = this.#parts
    const { slices } = loaded
    if (!this.#isStopped) {
      this.#slicesStart = slices.start(slicePlatform, (slice) =>
        this.#versions.start(slice, slicePlatform),
      )
      await this.#slicesStart
    }
    await this.#waitUntil(() => (cluster.catchUpReason() ?? slices.notReadyReason()) === undefined)
    if (!this.#isStopped) await platform.open(() => this.#waitUntilAvailable())
    this.#isOutdated = false
    await this.restarts.markReady()
    // Create the token last: it is shown only once, and would be lost if a later step failed.
    const freshToken = await (newAdminToken ? this.#renewAdminToken() : this.#claimAdminToken())
    if (this.#isStopped) return new Promise(() => {})
    this.#settled = this.#versions.settle(loaded.repository)
    this.backups.start()
    return { freshToken }
  }

  /** Aborts the startup. Resolves when no slice is being started and no service is being stored. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#parts.cluster.progress.notify()
    const accessClosed = this.access.close()
    this.restarts.close()
    this.#versions.close()
    await this.#slicesStart?.catch(() => {})
    await this.#settled
    await accessClosed
    await this.backups.close()
  }

  /** Resolves when the tokens are loaded and the control state is available. */
  async #openAccess(): Promise<void> {
    let isOpen = false
    const opened = this.access.open().then(() => {
      isOpen = true
    })
    await Promise.race([
      opened,
      this.#waitUntil(() => isOpen || this.#survivor.shouldReadLocally()),
    ])
    if (isOpen || this.#isStopped) return opened
    this.#isOutdated = true
    this.#slicesStart = this.#survivor.readLocally(async () => {
      await opened
      const message = (await this.#startRepository()) ? NO_QUORUM : NO_QUORUM_NO_RELEASES
      this.#parts.log.warn({ reason: this.#parts.cluster.unavailableReason() }, message)
    })
    await this.#slicesStart
    await this.#waitUntilAvailable()
  }

  /**
   * Starts the repository version that ran last, without a quorum. Returns false if the local state
   * is too old.
   */
  async #startRepository(): Promise<boolean> {
    const { cluster, loaded, slicePlatform } = this.#parts
    if (this.#isStopped || !(await cluster.lastQuorum.useForReads())) return false
    const { control } = this.#survivor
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
    const { adminTokenFile: file, log } = this.#parts
    const { tokens } = this.access
    if (file === undefined) return tokens.claim()
    await tokens.claim(file.token())
    const isValid = await tokens.has(file.token())
    if (!isValid && !this.#isStopped) log.warn({ file: file.path }, TOKEN_FILE_UNUSED)
    return undefined
  }

  async #renewAdminToken(): Promise<string | undefined> {
    const text = await this.access.tokens.renew()
    if (text !== undefined) await this.#audit('replace', 'token admin')
    return text
  }

  #audit(action: string, subject: string): Promise<void> {
    return this.#parts.audit.record({ by: 'aether', action, subject })
  }

  #waitUntilAvailable(): Promise<void> {
    return this.#waitUntil(() => this.#isAvailable())
  }

  #isAvailable(): boolean {
    return this.#parts.cluster.unavailableReason() === undefined
  }

  async #waitUntil(condition: () => boolean): Promise<void> {
    while (!this.#isStopped && !condition()) await this.#parts.cluster.progress.next(RECHECK_MS)
  }
}

const TOKEN_FILE_UNUSED =
  'the token in admin_token_file was not registered because the cluster already has an ' +
  'administrator; create a token with `aether token create`, and put it in the file'
const NO_QUORUM =
  'this node has no quorum: it serves only its status, its metrics and some releases. These are the releases that it already knows to be completely deployed'
const NO_QUORUM_NO_RELEASES =
  'this node has no quorum: it serves its status and metrics, but no releases. ' +
  'Serving releases requires that the node had a quorum within the last day'

/**
 * Poll interval for conditions that change without notification: timeouts and closed connections.
 */
const RECHECK_MS = 250
