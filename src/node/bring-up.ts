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
import { askForRestartCheck } from './restart-check.ts'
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
  /** There is no other node. */
  readonly isAlone: boolean
  readonly slicePlatform: SlicePlatform
  readonly platform: Platform
  readonly backups: NodeBackups
  readonly audit: AuditRecorder
  readonly log: Logger
  readonly newRequestId: () => RequestId
  /** The random name of this process; each start has another. */
  readonly boot: string
}

/** The part of the start that needs the control state, and so the other nodes: tokens, slices. */
export class BringUp {
  /** Followed from the moment at which the control state answers. */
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
    const waitUntilAvailable = () => this.#untilAnswering()
    const survivor = new Survivor(cluster)
    this.#survivor = survivor
    this.access = new AccessControl({
      settings: parts.accessSettings,
      audit: (action, subject) => this.#audit(action, subject),
      control: {
        control: survivor.control,
        newRequestId,
        waitUntilAvailable: () =>
          this.#until(() => survivor.isReadingLocally || this.#isAnswering()),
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
      check: (node) => askForRestartCheck(node, parts),
    })
    parts.platform.statusReports.useRestarts(() =>
      restartingNode((key) => cluster.control.applied.get(key)),
    )
    this.#versions = new SliceVersions({
      ...parts,
      self: cluster.members.status().self,
      isRequested: () => this.restarts.isFulfilled(),
      isKnownByAll: () => cluster.isKnownByAll('instances'),
    })
  }

  /** Whether this node has started without a quorum, and has not read the current state yet. */
  get isOutdated(): boolean {
    return this.#isOutdated
  }

  /**
   * Resolves when the node serves, with the administrator's token if this node has made one (always
   * with `newAdminToken`). Never settles when it was stopped before. Rejects when no slice starts.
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
    await this.#until(() => (cluster.catchUpReason() ?? slices.notReadyReason()) === undefined)
    if (!this.#isStopped) await platform.open(() => this.#untilAnswering())
    this.#isOutdated = false
    await this.restarts.ready()
    // Last, since the token is shown only once, and a node that fails to start could not show it.
    const freshToken = await (newAdminToken ? this.#renewAdminToken() : this.#claimAdminToken())
    if (this.#isStopped) return new Promise(() => {})
    this.#settled = this.#versions.settle(loaded.repository)
    this.backups.start()
    return { freshToken }
  }

  /** Stops the start; resolves when no slice is being started and no service is being stored. */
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

  /** Resolves when the tokens are known and the control state has answered. */
  async #openAccess(): Promise<void> {
    let isOpen = false
    const opened = this.access.open().then(() => {
      isOpen = true
    })
    await Promise.race([opened, this.#until(() => isOpen || this.#survivor.isDue())])
    if (isOpen || this.#isStopped) return opened
    this.#isOutdated = true
    this.#slicesStart = this.#survivor.readLocally(async () => {
      await opened
      const message = (await this.#startRepository()) ? SURVIVES : SURVIVES_WITHOUT_RELEASES
      this.#parts.log.warn({ reason: this.#parts.cluster.unavailableReason() }, message)
    })
    await this.#slicesStart
    await this.#untilAnswering()
  }

  /** Starts the version that ran last, without a quorum. False when its state is too old. */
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

  /** A token from a file is never shown, since logs are kept. */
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

  #untilAnswering(): Promise<void> {
    return this.#until(() => this.#isAnswering())
  }

  #isAnswering(): boolean {
    return this.#parts.cluster.unavailableReason() === undefined
  }

  async #until(holds: () => boolean): Promise<void> {
    while (!this.#isStopped && !holds()) await this.#parts.cluster.progress.next(RECHECK_MS)
  }
}

const TOKEN_FILE_UNUSED =
  'the token in admin_token_file was not registered because the cluster already has an ' +
  'administrator; create a token with `aether token create`, and put it in the file'
const SURVIVES =
  'this node has no quorum: it serves only its status, its metrics and some releases. These are the releases that it already knows to be completely deployed'
const SURVIVES_WITHOUT_RELEASES =
  'this node has no quorum: it serves its status and metrics, but no releases. ' +
  'Serving releases requires that the node had a quorum within the last day'

/** Some conditions depend on time, or on connections that end. */
const RECHECK_MS = 250
