import { existsSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeId, RequestId } from '../base/ids.ts'
import type { BlobStore, ControlStore, DistributedMap } from '../base/port.ts'
import type { Report } from '../cluster/index.ts'
import type { ClusterAdmin } from '../cluster/membership/index.ts'
import type { PeerNetwork } from '../cluster/wire/index.ts'
import { findJavas } from '../launch/javas.process.ts'
import type { Edge } from '../routing/index.ts'
import { Runner } from '../runner/client.driver.ts'
import type { InstanceSpec } from '../runner/index.ts'
import { runnerDirectory } from '../runner/paths.disk.ts'
import { Agent } from './agent/agent.driver.ts'
import { AnsweredRequests } from './agent/answered-requests.ts'
import { memoryForInstances, reasonForNoUsers } from './agent/host.process.ts'
import { isInstanceToken, ownerOfToken } from './agent/instance-token.ts'
import { JarFiles } from './agent/jars.disk.ts'
import { InstanceLogs } from './agent/logs.driver.ts'
import { NodeLease } from './agent/node-lease.driver.ts'
import { deleteDataOf, Preparation, type PreparationOptions } from './agent/preparation.driver.ts'
import { ownerOfSocket } from './agent/socket-owner.disk.ts'
import { StatusReports } from './agent/status-reports.driver.ts'
import { digestsIn, LEASE_MS, leaseMsOf, mayOverlap } from './agent/tasks.ts'
import { isSliceUser } from './agent/users.disk.ts'
import { CachePlacementController } from './cache-placement-controller.driver.ts'
import { SliceMaps } from './calls/slice-maps.driver.ts'
import { Deployments, type DeploymentsOptions } from './deployments/deployments.driver.ts'
import { PlatformHistory } from './deployments/history.driver.ts'
import {
  type BlueprintStatus,
  type InstanceView,
  instancesOf,
  statusesOf,
  type View,
} from './deployments/overview.ts'
import { Secrets } from './deployments/secrets.driver.ts'
import { type RemoteReports, remoteReports } from './remotes.driver.ts'
import { RouteRegistry } from './routes/route-registry.driver.ts'
import { RouteTables } from './routes/route-tables.driver.ts'
import { Reconciler } from './scheduler/reconciler.driver.ts'
import { ServiceChanges } from './services/service-changes.driver.ts'
import { type Artifacts, type Bundled, Services } from './services/services.driver.ts'
import { PlatformPeers, type Question } from './state/peers.driver.ts'
import type { InstanceReport, NodeReport } from './state/report.ts'
import { PlatformState } from './state/state.driver.ts'

export type PlatformOptions = Pick<DeploymentsOptions, 'audit' | 'isKnownByAll'> & {
  readonly self: NodeId
  /** The data directory. */
  readonly directory: string
  readonly zone: string | undefined
  /** No other node ever takes over what this one runs. */
  readonly isAlone: boolean
  readonly control: ControlStore
  readonly map: DistributedMap
  readonly blobs: BlobStore
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly network: PeerNetwork
  readonly artifacts: Artifacts
  readonly remotes: () => Promise<unknown>
  readonly bundled: () => Promise<readonly Bundled[]>
  readonly satisfies: (version: string, range: string) => boolean
  readonly compare: (a: string, b: string) => number
  readonly configurationOf: PreparationOptions['configurationOf']
  /** Where instances reach this node. */
  readonly url: () => string
  /** Where they reach its caches. */
  readonly cachingPort: () => number
  /** What the router needs beside its routes. */
  readonly edge: () => Edge
  readonly newRequestId: () => RequestId
  readonly report: Report
}

/**
 * The applications of this node and its cluster. Until there is a blueprint it only follows the control state. Then it starts the
 * runner, reports its instances to the other nodes, and takes part in placing them.
 */
export class Platform {
  readonly deployments: Deployments
  readonly services: Services
  readonly jars: JarFiles
  readonly secrets: Secrets
  readonly history: PlatformHistory
  readonly logs: InstanceLogs
  readonly statusReports: StatusReports
  readonly caches: CachePlacementController
  readonly state: PlatformState
  readonly maps: SliceMaps
  readonly answered = new AnsweredRequests()
  readonly registered: RouteRegistry
  readonly routes: RouteTables
  /** Whether this node has heard of the instances of the cluster since it has started. */
  isKnown = false
  readonly #options: PlatformOptions
  readonly #peers: PlatformPeers
  readonly #agent: Agent
  readonly #reconciler: Reconciler
  readonly #serviceChanges: ServiceChanges
  readonly #nodeLease: NodeLease
  #runner: Runner | undefined
  #tidying: NodeJS.Timeout | undefined
  #javas: readonly number[] | undefined
  #router: string | undefined
  readonly #stopping = new AbortController()
  /** As in `HostReport`; known before anything runs. */
  readonly #withoutUsers: string | undefined
  #isBusy: (instance: string) => boolean = () => false

  constructor(options: PlatformOptions) {
    const { control, members, blobs, directory, newRequestId, report } = options
    this.#options = options
    this.#withoutUsers = reasonForNoUsers([process.execPath, import.meta.filename, directory])
    this.jars = new JarFiles(blobs, join(directory, 'jars'))
    this.state = new PlatformState(control)
    this.#peers = new PlatformPeers(options.network, (from, question) =>
      this.#answer(from, question),
    )
    this.statusReports = new StatusReports({
      members,
      peers: this.#peers,
      isKnownByAll: options.isKnownByAll,
      report: () => this.#report(),
      findJavas: () => this.#findJavas(),
      changed: () => this.#reconciler.reconcile(),
    })
    this.caches = new CachePlacementController({
      ...options,
      state: this.state,
      statusReports: this.statusReports,
    })
    const preparation = new Preparation({
      ...options,
      state: this.state,
      jars: this.jars,
      hasUsers: this.#withoutUsers === undefined,
    })
    this.#agent = new Agent({
      self: options.self,
      state: this.state,
      prepare: (task) => preparation.prepare(task, this.#runner?.isOutdated ?? false),
      run: (specs) => void this.#run(specs),
      isBusy: (id) => this.#isBusy(id),
      // On a single node nobody takes over, so instances keep running until it is back.
      outlivesNodeMs: (task) => (options.isAlone ? undefined : leaseMsOf(task)),
      changed: () => this.statusReports.publish(),
    })
    this.#nodeLease = this.#createNodeLease()
    this.logs = new InstanceLogs({ directory, peers: this.#peers, others: () => this.#others() })
    this.history = new PlatformHistory(options.map, newRequestId)
    this.maps = new SliceMaps(options.map, newRequestId)
    this.services = new Services({ ...options, ...this })
    this.#serviceChanges = new ServiceChanges({ ...this, store: this.services.store, members })
    this.secrets = new Secrets({ control, state: this.state, newRequestId })
    this.registered = new RouteRegistry({ ...options, state: this.state })
    this.routes = new RouteTables({
      ...options,
      state: this.state,
      statusReports: this.statusReports,
    })
    this.#reconciler = new Reconciler({
      control,
      members,
      report,
      newRequestId,
      state: this.state,
      statusReports: this.statusReports,
      isActive: (name) => this.services.lifecycleOf(name) === 'ACTIVE',
      tidy: () => this.registered.tidy(),
      lastLines: (id, reason) => this.logs.excerpt(id, LINES_OF_FAILURE, reason),
    })
    this.deployments = new Deployments({
      ...options,
      ...this,
      deleteData: (blueprint) => void this.#deleteData(blueprint),
    })
  }

  #createNodeLease(): NodeLease {
    return new NodeLease({
      isAlone: this.#options.isAlone,
      members: this.#options.members,
      sendHeartbeat: async (id, isBack) => {
        // A late answer still counts for what has the longer lease.
        const timeoutMs = isBack ? undefined : LEASE_MS
        return (await this.#peers.ask(id, { kind: 'greeting', isBack }, timeoutMs)).ok
      },
      read: async () => (await this.state.read()).ok,
      renewed: () => this.#runner?.repeat(),
    })
  }

  /** Resolves when this node knows its instances. `worthAsking` resolves when the control state may answer. */
  async open(worthAsking: () => Promise<void>): Promise<void> {
    await this.state.open(worthAsking)
    // Instances from before a restart of this node keep running, and have to be known before anything is decided.
    if (existsSync(runnerDirectory(this.#options.directory))) await this.#connect()
    this.#agent.update()
    if (this.state.records.blueprints.size > 0) await this.statusReports.ask()
    this.isKnown = true
    const tidy = () => void this.jars.keep(digestsIn(this.state.records))
    this.#tidying = setInterval(tidy, TIDY_MS).unref()
  }

  /** All blueprints with their status. */
  statuses(): readonly BlueprintStatus[] {
    return statusesOf(this.#view())
  }

  instances(): readonly InstanceView[] {
    return instancesOf(this.#view())
  }

  /** What the nodes tell of the servers of other repositories. */
  remotes(): Promise<RemoteReports> {
    return remoteReports({ ...this.#options, peers: this.#peers })
  }

  /** The instances that run on this node. */
  own(): readonly InstanceReport[] {
    return this.#agent.reports()
  }

  /** The principal's name for a token that an instance shows; undefined when it is none. */
  ownerOf(token: string): string | undefined {
    const { key } = this.state.records
    return key === undefined ? undefined : ownerOfToken(Buffer.from(key, 'hex'), token)
  }

  /** Whether it may have an owner once this node knows its instances. */
  mayOwnLater(token: string): boolean {
    return !this.isKnown && isInstanceToken(token)
  }

  /**
   * Whether a connection comes from an instance on this machine, judged by the user of its process. Always false when slices have
   * no users of their own: then instances have the rights of every local program.
   */
  isInstance(socket: Socket): boolean {
    if (this.#runner === undefined || this.#withoutUsers !== undefined) return false
    const owner = ownerOfSocket(socket)
    return owner !== undefined && isSliceUser(owner)
  }

  /** The router has taken a table, is still busy with these instances, and is reached by other nodes under this address. */
  routerTold(busy: ReadonlySet<string>, address: string): void {
    this.#isBusy = (id) => busy.has(id)
    if (address === this.#router) return
    this.#router = address
    this.statusReports.publish()
  }

  /** The node is about to stop: answers all waiting requests. */
  drain(): void {
    this.#stopping.abort()
  }

  /** Aborts when the node is about to stop. */
  get stopping(): AbortSignal {
    return this.#stopping.signal
  }

  /** Leaves the instances to their runner, or stops them with this node. */
  async close(endsInstances: boolean): Promise<void> {
    clearInterval(this.#tidying)
    this.#reconciler.close()
    this.caches.close()
    this.#serviceChanges.close()
    this.#nodeLease.close()
    this.#agent.close()
    this.state.close()
    this.#peers.close()
    if (endsInstances) await this.#runner?.quit()
    else this.#runner?.close()
  }

  #view(): View {
    const { blueprints, assignments, routes } = this.state.records
    const isActive = (name: string) => this.services.lifecycleOf(name) === 'ACTIVE'
    return {
      ...{ blueprints, assignments, routes, isActive },
      hasFailed: (name) => this.services.lifecycleOf(name) === 'FAILED',
      isLost: (node) => !this.statusReports.isReached(node),
      reports: this.statusReports.instances(),
      router: this.#router,
    }
  }

  async #run(specs: readonly InstanceSpec[]): Promise<void> {
    const hasRunner = this.#connecting ?? existsSync(runnerDirectory(this.#options.directory))
    if (!hasRunner && specs.length === 0) return
    try {
      const runner = await this.#connect()
      runner.run(specs)
    } catch (cause) {
      this.#options.report('warn', RUNNER_FAILED, { reason: (cause as Error).message })
    }
  }

  #connecting: Promise<Runner> | undefined

  #connect(): Promise<Runner> {
    if (this.#connecting === undefined) this.#nodeLease.open()
    this.#connecting ??= Runner.connect({
      directory: this.#options.directory,
      onState: (statuses) => this.#agent.told(statuses),
      isCurrent: () => this.#nodeLease.holds,
      heardAgoMs: () => this.#nodeLease.heardAgoMs,
      mayOverlap,
      onFailure: (reason) => this.#options.report('warn', RUNNER_FAILED, { reason }),
    }).then(
      (runner) => {
        this.#runner = runner
        return runner
      },
      (cause) => {
        this.#connecting = undefined
        throw cause
      },
    )
    return this.#connecting
  }

  #answer(from: NodeId, question: Question): Promise<unknown> | undefined {
    switch (question.kind) {
      case 'report':
        this.statusReports.heard(question.report)
        return Promise.resolve(null)
      case 'greeting':
        this.statusReports.noteHeartbeat(from)
        return question.isBack ? this.#reconciler.settled().then(() => null) : Promise.resolve(null)
      case 'tell':
        return this.#findJavas().then(() => this.#report())
      case 'remotes':
        return this.#options.remotes()
      case 'delete-data':
        return deleteDataOf(question.blueprint, this.#options.directory)
      case 'log':
        return this.logs.here(question.owner, question.lines, question.afterMs)
      default:
        return undefined
    }
  }

  async #findJavas(): Promise<void> {
    this.#javas = (await findJavas(process.env, this.#withoutUsers === undefined)).map(
      ({ version }) => version,
    )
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
        javas: this.#javas ?? [],
        withoutUsers: this.#withoutUsers,
        router: this.#router,
        caches: this.caches.own,
      },
    }
  }

  /** Nodes that are down keep what they have of it. */
  async #deleteData(blueprint: string): Promise<void> {
    while (this.state.records.assignments.has(blueprint) && !this.stopping.aborted) {
      await sleep(POLL_INTERVAL_MS)
    }
    // It may have been applied anew meanwhile.
    if (this.stopping.aborted || this.state.records.blueprints.has(blueprint)) return
    const { directory, report } = this.#options
    const left = (reason: string) => report('warn', DATA_LEFT, { blueprint, reason })
    await deleteDataOf(blueprint, directory).catch((cause: Error) => left(cause.message))
    const cleared = await this.maps.clear(blueprint)
    if (!cleared.ok) left(cleared.error.reason)
    for (const id of this.#others()) void this.#peers.ask(id, { kind: 'delete-data', blueprint })
  }

  #others(): readonly NodeId[] {
    const { self, members } = this.#options.members.status()
    return members.flatMap(({ id, state }) => (id !== self && state === 'up' ? id : []))
  }
}

const LINES_OF_FAILURE = 20

/** Jars that nothing needs are removed so often. */
const TIDY_MS = 5 * 60_000

const POLL_INTERVAL_MS = 200

const DATA_LEFT = 'the data of a deleted blueprint could not be removed'
const RUNNER_FAILED = 'the process that runs instances has failed and is started again'
