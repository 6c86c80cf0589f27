import { join } from 'node:path'
import type { BlueprintStatus, Instance } from '../api-types/blueprints.ts'
import { ChangeSignal } from '../base/change-signal.ts'
import type { NodeId } from '../base/ids.ts'
import type { Job } from '../base/jobs.ts'
import { PieceStore } from '../base/piece-store.ts'
import { ok, type Result } from '../base/result.ts'
import { systemClock } from '../base/system-clock.driver.ts'
import type { ArtifactLocations, RecentFilesQuery, RecentFilesReport } from '../slice/index.ts'
import type { InstanceCredentials } from './agent/instance-credentials.tcp.ts'
import { JarFiles } from './agent/jars.disk.ts'
import { InstanceLogs } from './agent/logs.driver.ts'
import { memoryForInstances } from './agent/memory-budget.process.ts'
import { StatusReports } from './agent/status-reports.driver.ts'
import { SERVICE_OWNER } from './agent/workloads.ts'
import { Autoscaler } from './autoscaler/autoscaler.driver.ts'
import { LoadMeter } from './autoscaler/load-meter.ts'
import { SliceMaps } from './calls/slice-maps.driver.ts'
import { DataCopies } from './data/data-copies.driver.ts'
import { DataDirectories } from './data/data-directories.driver.ts'
import { directoryDisk } from './data/directories.disk.ts'
import { ClientKeys } from './deployments/client-keys.driver.ts'
import { Deployments } from './deployments/deployments.driver.ts'
import { PlatformHistory } from './deployments/history.driver.ts'
import { recordRunningJavas } from './deployments/java-recorder.driver.ts'
import { Operations } from './deployments/operations.driver.ts'
import { instancesOf, statusesOf, type View } from './deployments/overview.ts'
import { Secrets } from './deployments/secrets.driver.ts'
import { LocalInstances } from './local-instances.driver.ts'
import { askAll, type NodeAnswers } from './node-answers.driver.ts'
import type { PlatformOptions } from './platform-options.ts'
import { AnsweredRequests } from './routes/answered-requests.ts'
import { untilRequestsDiverted } from './routes/diversion.driver.ts'
import { withHost } from './routes/owned-routes.ts'
import { Registrations } from './routes/registrations.driver.ts'
import { RouteTables } from './routes/route-tables.driver.ts'
import { remainingOn } from './scheduler/drain.ts'
import { Reconciler } from './scheduler/reconciler.driver.ts'
import type { ServiceFeed } from './services/feed.driver.ts'
import { createServices, type ServiceParts } from './services/service-parts.driver.ts'
import type { Services } from './services/services.driver.ts'
import { type NodeTopic, type PeerRequest, PlatformPeers } from './state/peers.driver.ts'
import type { InstanceReport, NodeReport } from './state/report.ts'
import { PlatformState } from './state/state.driver.ts'
import { waitForFeature } from './state/wait-for-feature.driver.ts'
import { TaskParts } from './tasks/task-parts.driver.ts'
import type { Tasks } from './tasks/tasks.driver.ts'

/**
 * Runs applications and services on this node. This class wires the platform's components together,
 * and exposes those that the node's API needs. It is mostly idle until a blueprint exists. After
 * that it starts the runner, reports its instances to the other nodes, and takes part in
 * scheduling.
 */
export class Platform {
  readonly deployments: Deployments
  readonly operations: Operations
  readonly tasks: Tasks
  readonly services: Services
  readonly tooOldServices: ServiceParts['tooOld']
  readonly jars: JarFiles
  readonly secrets: Secrets
  readonly directories: DataDirectories
  readonly dataCopies: DataCopies
  readonly clientKeys: ClientKeys
  readonly history: PlatformHistory
  readonly logs: InstanceLogs
  readonly statusReports: StatusReports
  readonly feed: ServiceFeed
  readonly state: PlatformState
  readonly maps: SliceMaps
  readonly answered = new AnsweredRequests()
  readonly load = new LoadMeter(systemClock)
  readonly registered: Registrations
  readonly routes: RouteTables
  readonly credentials: InstanceCredentials
  readonly callService: PlatformOptions['callService']
  /** Fires when the records, node reports, members or tokens change. */
  readonly changes = new ChangeSignal(systemClock)
  readonly #options: PlatformOptions
  readonly #peers: PlatformPeers
  readonly #local: LocalInstances
  readonly #reconciler: Reconciler
  readonly #autoscaler: Autoscaler
  readonly #serviceParts: ServiceParts
  readonly #taskParts: TaskParts
  #isKnown = false
  #jarCleanup: Job | undefined
  readonly #stopping = new AbortController()

  constructor(options: PlatformOptions) {
    const { self, directory, control, map, blobs, members, network } = options
    const { newRequestId } = options
    this.#options = options
    const state = new PlatformState(control)
    const peers = new PlatformPeers(network, (from, request) =>
      this.#handlePeerRequest(from, request),
    )
    const statusReports = new StatusReports({
      members,
      peers,
      report: () => this.#buildReport(),
      isResuming: () => this.#local.connection.isResuming,
      findJavas: () => this.#local.detect(),
      changed: () => this.changes.notify(),
    })
    this.state = state
    this.callService = options.callService
    this.#peers = peers
    this.statusReports = statusReports
    this.jars = new JarFiles(blobs, join(directory, 'jars'))
    this.logs = new InstanceLogs({
      directory,
      peers,
      startMsOf: (blueprint) => state.records.generations.get(blueprint)?.record.startedMs ?? 0,
      others: () => this.#otherUpNodes(),
      absent: () =>
        members
          .status()
          .members.flatMap(({ id, state }) => (id === self || state === 'up' ? [] : id)),
    })
    this.history = new PlatformHistory(map, newRequestId)
    this.maps = new SliceMaps(map, newRequestId)
    this.secrets = new Secrets({ control, state, newRequestId })
    this.clientKeys = new ClientKeys({ control, state, newRequestId })
    this.registered = new Registrations({ ...options, state, statusReports, own: () => this.own() })
    this.routes = new RouteTables({ self, state, statusReports })
    const pieces = new PieceStore(options)
    this.#local = new LocalInstances(options, {
      pieces,
      state,
      peers,
      statusReports,
      jars: this.jars,
      routes: this.routes,
      load: this.load,
      isKnown: () => this.#isKnown,
      taskConnection: () => this.#taskParts.connection,
      onPrepared: (id) => this.directories.notePrepared(id),
    })
    this.credentials = this.#local.credentials
    this.directories = new DataDirectories({
      control,
      members,
      newRequestId,
      jobs: options.jobs,
      state,
      disk: directoryDisk(directory),
      isRunning: (id) => this.own().some((it) => it.id === id),
    })
    this.dataCopies = new DataCopies(options, {
      state,
      peers,
      store: pieces,
      directories: this.directories,
      pidOf: (id) => this.own().find((it) => it.id === id)?.pid,
      stopping: this.stopping,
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
    this.tooOldServices = services.tooOld
    this.feed = services.feed
    this.#serviceParts = services
    this.#reconciler = this.#createReconciler()
    this.changes.listen(() => this.#reconciler.reconcile())
    state.onChange(() => this.changes.notify())
    state.onChange(() => {
      if (this.isKnown) this.#local.javas.watchIfNeeded()
    })
    this.#autoscaler = this.#createAutoscaler()
    this.deployments = this.#createDeployments(services)
    const unknown = (name: string) => this.deployments.unknown(name)
    this.operations = new Operations({
      control,
      state,
      newRequestId,
      statusReports,
      history: this.history,
      unknown,
    })
    this.#taskParts = this.#createTaskParts()
    this.tasks = this.#taskParts.tasks
  }

  /** Whether this node has learned about the cluster's instances since it started. */
  get isKnown(): boolean {
    return this.#isKnown
  }

  #createTaskParts(): TaskParts {
    const { self, isAlone, directory, control, members, jobs } = this.#options
    const { audit, newRequestId, report } = this.#options
    return new TaskParts({
      self,
      isAlone,
      directory,
      control,
      members,
      jobs,
      audit,
      newRequestId,
      report,
      lease: this.#local.lease,
      state: this.state,
      peers: this.#peers,
      statusReports: this.statusReports,
      prepare: (task) => this.#local.preparation.prepare(task),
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
      tidy: () => this.#tidy(),
      lastLines: (id, reason) => this.logs.excerpt(id, FAILURE_LOG_LINES, reason),
    })
  }

  async #tidy(): Promise<void> {
    const { control, newRequestId } = this.#options
    const { state, statusReports, history } = this
    await this.registered.tidy()
    await this.secrets.tidy()
    await recordRunningJavas({ control, state, statusReports, history, newRequestId })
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

  #createDeployments(services: ServiceParts): Deployments {
    const { isAlone, members, control, blobs, sources, audit, newRequestId, report } = this.#options
    return new Deployments({
      clusterSize: isAlone ? undefined : () => members.status().members.length,
      control,
      blobs,
      jars: this.jars,
      history: this.history,
      audit,
      state: this.state,
      statusReports: this.statusReports,
      services: services.registry,
      artifacts: sources.artifacts,
      directories: this.directories,
      maps: this.maps,
      supportsGenerations: () =>
        waitForFeature(() => this.#options.isKnownByAll('blueprint-generations')),
      deleteData: (blueprint) => services.dataDeletion.start(blueprint),
      newRequestId,
      report,
    })
  }

  /**
   * Loads the state, and resolves when this node knows its instances. `waitUntilAvailable` must
   * resolve when the control state may be readable.
   */
  async open(waitUntilAvailable: () => Promise<void>): Promise<void> {
    await this.registered.load()
    await this.state.open(waitUntilAvailable)
    // Instances survive a node restart, and must be known before any scheduling decision.
    await this.#local.connection.resume()
    this.#local.agent.update()
    await this.#taskParts.open()
    if (this.state.records.blueprints.size > 0) await this.statusReports.ask()
    this.#isKnown = true
    this.changes.notify()
    this.directories.start()
    this.#local.javas.watchIfNeeded()
    this.#jarCleanup = this.#local.startJarCleanup()
  }

  /** Returns the status of every blueprint. */
  statuses(): readonly BlueprintStatus[] {
    return statusesOf(this.#view()).map((status) =>
      status.state === 'degraded' || this.state.records.isHeld
        ? { ...status, unplaced: this.#reconciler.unplacedReason(status.name) }
        : status,
    )
  }

  instances(): readonly Instance[] {
    return instancesOf(this.#view())
  }

  /** Queries all nodes about a topic. */
  askAll<Answer>(topic: NodeTopic): Promise<NodeAnswers<Answer>> {
    const { members, answer } = this.#options
    return askAll({ kind: topic }, { members, answer: () => answer(topic), peers: this.#peers })
  }

  askAboutRecentFiles(query: RecentFilesQuery): Promise<NodeAnswers<RecentFilesReport>> {
    const { members, reportRecentFiles } = this.#options
    const answer = () => reportRecentFiles(query)
    return askAll({ kind: 'recent-files', query }, { members, answer, peers: this.#peers })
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
   * Sends the list of repositories that have an artifact to all nodes that are up, since their
   * replicas of the location index may lag. Failures of other nodes are ignored: replication
   * delivers the list too.
   */
  async announceLocations(locations: ArtifactLocations): Promise<void> {
    const { learnLocations } = this.#options
    const sent = this.#otherUpNodes().map((id) =>
      this.#peers.ask(id, { kind: 'locations', locations }),
    )
    await Promise.all([learnLocations(locations), ...sent])
  }

  /**
   * Describes the instances, tasks and data that are still on a draining node. Returns undefined if
   * there are none.
   */
  remainingOn(node: NodeId): string | undefined {
    return this.isKnown ? remainingOn(node, this.state.records) : 'an unknown number of instances'
  }

  /** Returns the instances on this node. */
  own(): readonly InstanceReport[] {
    return this.#local.agent.reports()
  }

  /**
   * Completes all long-polling requests, and tells the routers to prefer other nodes' instances.
   * Call it when the node is about to stop.
   */
  drain(): void {
    this.#stopping.abort()
    if (this.isKnown && this.own().length > 0) this.statusReports.publish()
    this.changes.notify()
  }

  /** Resolves when the requests that `drain` has diverted from this node have finished. */
  untilRequestsDiverted(): Promise<void> {
    return untilRequestsDiverted(this.#options.self, this.routes, this.statusReports)
  }

  /** Signal that is aborted when the node is about to stop. */
  get stopping(): AbortSignal {
    return this.#stopping.signal
  }

  /** The longest time that an instance on this node may take to stop. */
  get stopTimeoutMs(): number {
    return Math.max(this.#local.connection.stopTimeoutMs, this.#taskParts.connection.stopTimeoutMs)
  }

  /**
   * Stops the applications, each within its `stop_timeout`. Services keep running and the node's
   * lease stays valid, since applications need both while they shut down.
   */
  async stopApplications(): Promise<void> {
    const services = this.own().filter(({ blueprint }) => blueprint === SERVICE_OWNER)
    this.#local.agent.close()
    const ids = services.map(({ id }) => id)
    await Promise.all([this.#local.connection.stopAllExcept(ids), this.#taskParts.stopAll()])
  }

  /** Closes the platform. Instances keep running in their runner unless `stopsInstances` is set. */
  async close(stopsInstances: boolean): Promise<void> {
    const parts = [this.#jarCleanup, this.#reconciler, this.#autoscaler, this.#serviceParts]
    const closing = [...parts, this.directories, this.#local.javas].map((part) => part?.close())
    this.#local.agent.close()
    this.state.close()
    this.#peers.close()
    await Promise.all([
      ...closing,
      this.#local.connection.close(stopsInstances),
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
      router: withHost(this.feed.routing?.publicUrl ?? this.routes.url, this.#options.publicHost),
      routerHttps: this.feed.routerHttps,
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
        return this.#local.detect().then(() => this.#buildReport())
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
      case 'recent-files':
        return this.#options.reportRecentFiles(request.query)
      case 'locations':
        return this.#options.learnLocations(request.locations)
      case 'delete-data':
        return this.#serviceParts.dataDeletion.deleteDirectories(request.blueprint)
      case 'copy-data':
        return this.dataCopies.pollLocal(request.run)
      case 'task-log':
        return this.#taskParts.readLocalLog(request.id, request.from)
      case 'log': {
        const logs = request.omitsServices ? this.logs.withoutServices() : this.logs
        return logs.readLocal(request.owner, request.lines, request.afterMs)
      }
      default:
        return undefined
    }
  }

  #buildReport(): NodeReport {
    const { self, zone, trustsReleaseTokens } = this.#options
    const { isolation } = this.#local
    const instances = this.#local.agent.reports()
    return {
      node: self,
      seen: this.#local.agent.seen,
      instances: instances.map((it) => ({ ...it, ...this.answered.of(it.id) })),
      routes: this.registered.report(instances),
      host: {
        zone,
        memoryBytes: memoryForInstances(),
        ...this.#local.javas.report,
        withoutUsers: isolation.reasonForNone,
        refusesReleaseTokens: !isolation.hasUsers && !trustsReleaseTokens,
        exposed: isolation.exposedAmong(instances),
        isStopping: this.stopping.aborted || undefined,
        router: this.routes.url,
        https: this.feed.https,
        services: this.feed.statuses,
      },
    }
  }

  #otherUpNodes(): readonly NodeId[] {
    const { self, members } = this.#options.members.status()
    return members.filter(({ id, state }) => id !== self && state === 'up').map(({ id }) => id)
  }
}

/** Number of log lines of the failed instance that are stored with a failed rollout. */
const FAILURE_LOG_LINES = 20
