import { join } from 'node:path'
import type { BlueprintStatus, Instance } from '../api-types/blueprints.ts'
import { ChangeSignal } from '../base/change-signal.ts'
import type { NodeId } from '../base/ids.ts'
import type { Job } from '../base/jobs.ts'
import type { DistributedMap } from '../base/port.ts'
import { ok, type Result } from '../base/result.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import type { PeerNetwork } from '../cluster/wire/index.ts'
import { releasedHostFields } from '../compat/index.ts'
import type { ArtifactLocations } from '../slice/index.ts'
import { Agent } from './agent/agent.driver.ts'
import { memoryForInstances, reasonForNoUsers } from './agent/host.process.ts'
import { InstalledJavas } from './agent/installed-javas.driver.ts'
import { InstanceCredentials } from './agent/instance-credentials.tcp.ts'
import { JarFiles } from './agent/jars.disk.ts'
import { InstanceLogs } from './agent/logs.driver.ts'
import { NodeLease } from './agent/node-lease.driver.ts'
import { Preparation } from './agent/preparation.driver.ts'
import { RunnerConnection } from './agent/runner-connection.driver.ts'
import { StatusReports, type StatusReportsOptions } from './agent/status-reports.driver.ts'
import { classPathListsIn, digestsIn, LEASE_MS, leaseMsOf, SERVICE_OWNER } from './agent/tasks.ts'
import { Autoscaler } from './autoscaler/autoscaler.driver.ts'
import { type AgedFigure, LoadMeter } from './autoscaler/load-meter.ts'
import { SliceMaps } from './calls/slice-maps.driver.ts'
import { DataDirectories } from './data/data-directories.driver.ts'
import { directoryDisk } from './data/directories.disk.ts'
import { ClientKeys } from './deployments/client-keys.driver.ts'
import { Deployments, type DeploymentsOptions } from './deployments/deployments.driver.ts'
import { PlatformHistory } from './deployments/history.driver.ts'
import { recordRunningJavas } from './deployments/java-recorder.driver.ts'
import { Operations } from './deployments/operations.driver.ts'
import { instancesOf, statusesOf, type View } from './deployments/overview.ts'
import { Secrets } from './deployments/secrets.driver.ts'
import { askAll, type NodeAnswers } from './node-answers.driver.ts'
import type { PlatformFeature } from './refusal.ts'
import { AnsweredRequests } from './routes/answered-requests.ts'
import { withHost } from './routes/owned-routes.ts'
import { RouteRegistry } from './routes/route-registry.driver.ts'
import { RouteTables } from './routes/route-tables.driver.ts'
import { remainingOn } from './scheduler/drain.ts'
import { Reconciler } from './scheduler/reconciler.driver.ts'
import type { ServiceFeed } from './services/feed.driver.ts'
import {
  createServices,
  type ServiceOptions,
  type ServiceParts,
} from './services/service-parts.driver.ts'
import type { Services } from './services/services.driver.ts'
import { type NodeTopic, type PeerRequest, PlatformPeers } from './state/peers.driver.ts'
import type { InstanceReport, NodeReport } from './state/report.ts'
import { PlatformState } from './state/state.driver.ts'
import { TaskParts } from './tasks/task-parts.driver.ts'
import type { Tasks } from './tasks/tasks.driver.ts'

export type PlatformOptions = ServiceOptions & {
  readonly members: StatusReportsOptions['members']
  readonly zone: string | undefined
  readonly map: DistributedMap
  readonly network: PeerNetwork
  readonly isKnownByAll: (feature: PlatformFeature) => boolean
  readonly audit: DeploymentsOptions['audit']
  readonly answer: (topic: NodeTopic) => Promise<unknown>
  readonly learnLocations: (locations: ArtifactLocations) => Promise<unknown>
  /** Returns the load figures that this node's services report for the autoscaler. */
  readonly loadFigures: () => readonly AgedFigure[]
  /** Returns the URL at which instances reach this node. */
  readonly url: () => string
  /** Host name of a load balancer in front of the routers. Used in the URLs shown to users. */
  readonly publicHost?: string | undefined
}

/**
 * Runs applications and services on this node. This class wires the platform's components together,
 * and exposes those that the node's API needs.
 *
 * Until a blueprint exists, it only watches the control state. After that it starts the runner,
 * reports its instances to the other nodes, and takes part in scheduling.
 */
export class Platform {
  readonly deployments: Deployments
  readonly operations: Operations
  readonly tasks: Tasks
  readonly services: Services
  readonly jars: JarFiles
  readonly secrets: Secrets
  readonly directories: DataDirectories
  readonly clientKeys: ClientKeys
  readonly history: PlatformHistory
  readonly logs: InstanceLogs
  readonly statusReports: StatusReports
  readonly feed: ServiceFeed
  readonly state: PlatformState
  readonly maps: SliceMaps
  readonly answered = new AnsweredRequests()
  readonly load = new LoadMeter(systemClock)
  readonly registered: RouteRegistry
  readonly routes: RouteTables
  readonly credentials: InstanceCredentials
  /** Fires when the records, node reports, members or tokens change. */
  readonly changes = new ChangeSignal(systemClock)
  readonly #options: PlatformOptions
  readonly #peers: PlatformPeers
  readonly #agent: Agent
  readonly #reconciler: Reconciler
  readonly #autoscaler: Autoscaler
  readonly #serviceParts: ServiceParts
  readonly #connection: RunnerConnection
  readonly #taskParts: TaskParts
  #isKnown = false
  #jarCleanup: Job | undefined
  readonly #javas: InstalledJavas
  readonly #preparation: Preparation
  readonly #stopping = new AbortController()
  /** Reason why slices cannot run as separate users, if any. See `HostReport.withoutUsers`. */
  readonly #reasonForNoUsers: string | undefined

  constructor(options: PlatformOptions) {
    const { self, directory, control, map, blobs, members, network } = options
    const { isKnownByAll, newRequestId } = options
    this.#options = options
    this.#reasonForNoUsers = reasonForNoUsers([process.execPath, import.meta.filename, directory])
    const state = new PlatformState(control)
    const peers = new PlatformPeers(network, (from, request) =>
      this.#handlePeerRequest(from, request),
    )
    const statusReports = new StatusReports({
      members,
      peers,
      isKnownByAll,
      report: () => this.#report(),
      isResuming: () => this.#connection.isResuming,
      findJavas: () => this.#javas.detect(),
      changed: () => this.changes.notify(),
    })
    this.state = state
    this.#peers = peers
    this.statusReports = statusReports
    this.jars = new JarFiles(blobs, join(directory, 'jars'))
    this.logs = new InstanceLogs({ directory, peers, others: () => this.#others() })
    this.history = new PlatformHistory(map, newRequestId)
    this.maps = new SliceMaps(map, newRequestId)
    this.secrets = new Secrets({ control, state, newRequestId })
    this.clientKeys = new ClientKeys({ control, state, newRequestId, isKnownByAll })
    this.registered = new RouteRegistry({ control, state, newRequestId, isKnownByAll })
    this.routes = new RouteTables({ self, state, statusReports })
    const lease = this.#createLease()
    this.#connection = this.#createRunnerConnection(lease)
    this.credentials = new InstanceCredentials({
      state,
      isKnown: () => this.#isKnown,
      hasSliceUsers: () =>
        (this.#connection.mayHaveInstances || this.#taskParts.connection.mayHaveInstances) &&
        this.#reasonForNoUsers === undefined,
    })
    const hasUsers = this.#reasonForNoUsers === undefined
    const { host, url, jobs } = options
    this.#preparation = new Preparation({
      self,
      directory,
      state,
      jars: this.jars,
      hasUsers,
      host,
      url,
    })
    this.#agent = this.#createAgent()
    this.#javas = new InstalledJavas({
      state,
      jobs,
      hasUsers,
      instances: () => this.own(),
      detected: () => statusReports.publish(),
    })
    this.directories = new DataDirectories({
      ...options,
      state,
      disk: directoryDisk(directory),
      isRunning: (id) => this.own().some((it) => it.id === id),
    })
    const services = createServices(options, {
      state,
      statusReports,
      peers,
      jars: this.jars,
      maps: this.maps,
      routes: this.routes,
      changes: this.changes,
      isKnown: () => this.isKnown,
    })
    this.services = services.registry
    this.feed = services.feed
    this.#serviceParts = services
    this.#reconciler = this.#createReconciler()
    this.changes.listen(() => this.#reconciler.reconcile())
    state.onChange(() => this.changes.notify())
    state.onChange(() => this.isKnown && this.#javas.watchIfNeeded())
    this.#autoscaler = this.#createAutoscaler()
    this.deployments = this.#createDeployments(this.jars, this.history, services)
    const unknown = (name: string) => this.deployments.unknown(name)
    this.operations = new Operations({ control, state, newRequestId, statusReports, unknown })
    this.#taskParts = this.#createTaskParts(lease)
    this.tasks = this.#taskParts.tasks
  }

  /** Whether this node has learned about the cluster's instances since it started. */
  get isKnown(): boolean {
    return this.#isKnown
  }

  #createLease(): NodeLease {
    const { isAlone, members } = this.#options
    return new NodeLease({
      isAlone,
      members,
      sendHeartbeat: async (id, isBack) => {
        // A late response still renews the instances that have the longer lease.
        const timeoutMs = isBack ? undefined : LEASE_MS
        return (await this.#peers.ask(id, { kind: 'greeting', isBack }, timeoutMs)).ok
      },
      read: async () => (await this.state.read()).ok,
      renewed: () => {
        this.#connection.runner?.repeat()
        this.#taskParts.connection.runner?.repeat()
      },
    })
  }

  #createRunnerConnection(lease: NodeLease): RunnerConnection {
    const { directory, report } = this.#options
    return new RunnerConnection({
      directory,
      lease,
      onState: (statuses) => {
        this.load.noteStatuses(statuses)
        this.#agent.noteStatuses(statuses)
      },
      report,
    })
  }

  #createAgent(): Agent {
    const { self, isAlone } = this.#options
    const { state } = this
    return new Agent({
      self,
      state,
      prepare: (task) =>
        this.#preparation
          .prepare(task, this.#connection.runner?.isOutdated ?? false)
          .finally(() => this.directories.notePrepared(task.id)),
      run: (specs) => void this.#connection.run(specs),
      isBusy: (id) => this.routes.isBusy(id),
      // In a single-node setup no other node takes over, so instances need no lease.
      outlivesNodeMs: (task) => (isAlone ? undefined : leaseMsOf(task)),
      changed: () => this.statusReports.publish(),
    })
  }

  #createTaskParts(lease: NodeLease): TaskParts {
    return new TaskParts({
      ...this.#options,
      lease,
      state: this.state,
      peers: this.#peers,
      statusReports: this.statusReports,
      prepare: (task) => this.#preparation.prepare(task, false),
      isActive: (name) => this.services.lifecycleOf(name) === 'ACTIVE',
      unknown: (name) => this.deployments.unknown(name),
    })
  }

  #createReconciler(): Reconciler {
    const { control, members, newRequestId, report, jobs } = this.#options
    return new Reconciler({
      jobs,
      control,
      members,
      report,
      newRequestId,
      state: this.state,
      statusReports: this.statusReports,
      isActive: (name) => this.services.lifecycleOf(name) === 'ACTIVE',
      isKnownByAll: this.#options.isKnownByAll,
      tidy: () => this.#tidy(),
      lastLines: (id, reason) => this.logs.excerpt(id, FAILURE_LOG_LINES, reason),
    })
  }

  async #tidy(): Promise<void> {
    const { control, isKnownByAll, newRequestId } = this.#options
    const { state, statusReports, history } = this
    await this.registered.tidy()
    await this.secrets.tidy()
    await recordRunningJavas({ control, state, statusReports, history, isKnownByAll, newRequestId })
  }

  #createAutoscaler(): Autoscaler {
    const { control, members, loadFigures, newRequestId, report, jobs } = this.#options
    return new Autoscaler({
      jobs,
      control,
      members,
      report,
      newRequestId,
      state: this.state,
      statusReports: this.statusReports,
      peers: this.#peers,
      ownLoad: () => this.load.read(loadFigures()),
      wallClock: { nowMs: Date.now },
    })
  }

  #createDeployments(
    jars: JarFiles,
    history: PlatformHistory,
    services: ServiceParts,
  ): Deployments {
    const { control, blobs, sources, audit, isKnownByAll, newRequestId, report } = this.#options
    return new Deployments({
      control,
      blobs,
      jars,
      history,
      audit,
      state: this.state,
      statusReports: this.statusReports,
      services: services.registry,
      artifacts: sources.artifacts,
      directories: this.directories,
      deleteData: (blueprint) => services.dataDeletion.start(blueprint),
      isKnownByAll,
      newRequestId,
      report,
    })
  }

  /**
   * Loads the state, and resolves when this node knows its instances. `waitUntilAvailable` must
   * resolve when the control state may be readable.
   */
  async open(waitUntilAvailable: () => Promise<void>): Promise<void> {
    await this.state.open(waitUntilAvailable)
    // Instances survive a node restart, and must be known before any scheduling decision.
    await this.#connection.resume()
    this.#agent.update()
    await this.#taskParts.open()
    if (this.state.records.blueprints.size > 0) await this.statusReports.ask()
    this.#isKnown = true
    this.changes.notify()
    this.directories.start()
    this.#javas.watchIfNeeded()
    this.#jarCleanup = this.#options.jobs.start({
      name: 'unused-jars',
      intervalMs: JAR_CLEANUP_INTERVAL_MS,
      run: async () => {
        await this.jars.keep(digestsIn(this.state.records), classPathListsIn(this.state.records))
        await this.#preparation.removeUnused(this.own().map(({ id }) => id))
      },
      failure: 'could not remove unused jars',
    })
  }

  /** Returns the status of every blueprint. */
  statuses(): readonly BlueprintStatus[] {
    return statusesOf(this.#view()).map((status) =>
      status.state === 'degraded'
        ? { ...status, unplaced: this.#reconciler.unplacedReason(status.name) }
        : status,
    )
  }

  instances(): readonly Instance[] {
    return instancesOf(this.#view())
  }

  /**
   * Queries all nodes about a topic. If some do not support the request, queries only this node.
   */
  askAll<Answer>(
    topic: NodeTopic,
    isKnown = this.#options.isKnownByAll('instances'),
  ): Promise<NodeAnswers<Answer>> {
    const { members, answer } = this.#options
    return askAll(topic, { members, isKnown, answer, peers: this.#peers })
  }

  /** Queries one node, which may be this node, about a topic. */
  async ask<Answer>(
    node: NodeId,
    topic: NodeTopic,
    timeoutMs: number,
  ): Promise<Result<Answer, { readonly reason: string }>> {
    const { self, answer } = this.#options
    if (node === self) return ok((await answer(topic)) as Answer)
    return this.#peers.ask(node, { kind: topic }, timeoutMs)
  }

  /**
   * Sends an artifact's locations to all nodes that are up. Failures are ignored: a node that times
   * out has received the entry from its replica by then, or is partitioned.
   */
  async announceLocations(locations: ArtifactLocations): Promise<void> {
    const { members, learnLocations } = this.#options
    const { self, members: all } = members.status()
    const others = all.filter(({ id, state }) => id !== self && state === 'up')
    const sent = others.map(({ id }) => this.#peers.ask(id, { kind: 'locations', locations }))
    await Promise.all([learnLocations(locations), ...sent])
  }

  /** Describes what still has to leave a draining node. Returns undefined if nothing does. */
  remainingOn(node: NodeId): string | undefined {
    return this.isKnown ? remainingOn(node, this.state.records) : 'an unknown number of instances'
  }

  /** Returns the instances on this node. */
  own(): readonly InstanceReport[] {
    return this.#agent.reports()
  }

  /** Completes all long-polling requests. Call it when the node is about to stop. */
  drain(): void {
    this.#stopping.abort()
    this.changes.notify()
  }

  /** Signal that is aborted when the node is about to stop. */
  get stopping(): AbortSignal {
    return this.#stopping.signal
  }

  /** The longest time that an instance on this node may take to stop. */
  get stopTimeoutMs(): number {
    return Math.max(this.#connection.stopTimeoutMs, this.#taskParts.connection.stopTimeoutMs)
  }

  /**
   * Stops the applications, each within its `stop_timeout`. Services keep running and the node's
   * lease stays valid, since applications need both while they shut down.
   */
  async stopApplications(): Promise<void> {
    const services = this.own().filter(({ blueprint }) => blueprint === SERVICE_OWNER)
    this.#agent.close()
    const ids = services.map(({ id }) => id)
    await Promise.all([this.#connection.stopAllExcept(ids), this.#taskParts.stopAll()])
  }

  /** Closes the platform. Instances keep running in their runner unless `stopsInstances` is set. */
  async close(stopsInstances: boolean): Promise<void> {
    const parts = [this.#jarCleanup, this.#reconciler, this.#autoscaler, this.#serviceParts]
    const closing = [...parts, this.directories, this.#javas].map((part) => part?.close())
    this.#agent.close()
    this.state.close()
    this.#peers.close()
    await Promise.all([
      ...closing,
      this.#connection.close(stopsInstances),
      this.#taskParts.close(stopsInstances),
    ])
  }

  #view(): View {
    const isActive = (name: string) => this.services.lifecycleOf(name) === 'ACTIVE'
    return {
      ...this.state.records,
      isActive,
      hasFailed: (name) => this.services.lifecycleOf(name) === 'FAILED',
      isLost: (node) => !this.statusReports.isReachable(node),
      reports: this.statusReports.instances(),
      hosts: this.statusReports.hosts(),
      router: withHost(this.routes.url, this.#options.publicHost),
    }
  }

  #handlePeerRequest(from: NodeId, request: PeerRequest): Promise<unknown> | undefined {
    switch (request.kind) {
      case 'report':
        this.statusReports.receive(request.report)
        return Promise.resolve(null)
      case 'greeting':
        this.statusReports.noteHeartbeat(from)
        return request.isBack ? this.#reconciler.settled().then(() => null) : Promise.resolve(null)
      case 'tell':
        return this.#javas.detect().then(() => this.#report())
      case 'load':
        return Promise.resolve(this.load.read(this.#options.loadFigures()))
      case 'remotes':
      case 'requests':
      case 'backups':
      case 'start-backup':
      case 'storage':
      case 'jobs':
      case 'diagnostics':
      case 'restart-check':
      case 'indexer':
        return this.#options.answer(request.kind)
      case 'locations':
        return this.#options.learnLocations(request.locations)
      case 'delete-data':
        return this.#serviceParts.dataDeletion.deleteDirectories(request.blueprint)
      case 'task-log':
        return this.#taskParts.readLocalLog(request.id, request.from)
      case 'log':
        return this.logs.readLocal(request.owner, request.lines, request.afterMs)
      default:
        return undefined
    }
  }

  #report(): NodeReport {
    const { self, zone } = this.#options
    return {
      node: self,
      seen: this.#agent.seen,
      instances: this.#agent.reports().map((it) => ({ ...it, ...this.answered.of(it.id) })),
      host: {
        zone,
        memoryBytes: memoryForInstances(),
        ...this.#javas.report,
        withoutUsers: this.#reasonForNoUsers,
        router: this.routes.url,
        services: this.feed.statuses,
        ...releasedHostFields(this.feed.statuses),
      },
    }
  }

  #others(): readonly NodeId[] {
    const { self, members } = this.#options.members.status()
    return members.flatMap(({ id, state }) => (id !== self && state === 'up' ? id : []))
  }
}

const FAILURE_LOG_LINES = 20

/** Interval for removing unused jars. */
const JAR_CLEANUP_INTERVAL_MS = 5 * 60_000
