import type { Job } from '../base/jobs.ts'
import type { PieceStore } from '../base/piece-store.ts'
import { Agent } from './agent/agent.driver.ts'
import { InstalledJavas } from './agent/installed-javas.driver.ts'
import { InstanceCredentials } from './agent/instance-credentials.tcp.ts'
import type { JarFiles } from './agent/jars.disk.ts'
import { NodeLease } from './agent/node-lease.driver.ts'
import { Isolation } from './agent/os-users.process.ts'
import { Preparation } from './agent/preparation.driver.ts'
import { RunnerConnection } from './agent/runner-connection.driver.ts'
import type { StatusReports } from './agent/status-reports.driver.ts'
import {
  classPathListsIn,
  digestsIn,
  isApplicationId,
  LEASE_MS,
  leaseMsOf,
} from './agent/workloads.ts'
import type { LoadMeter } from './autoscaler/load-meter.ts'
import type { PlatformOptions } from './platform-options.ts'
import type { RouteTables } from './routes/route-tables.driver.ts'
import type { PlatformPeers } from './state/peers.driver.ts'
import type { PlatformState } from './state/state.driver.ts'

/** Interval for removing unused jars. */
const JAR_CLEANUP_INTERVAL_MS = 5 * 60_000

type Options = Pick<
  PlatformOptions,
  'self' | 'isAlone' | 'directory' | 'members' | 'host' | 'url' | 'jobs' | 'report'
>

type Parts = {
  readonly state: PlatformState
  readonly peers: PlatformPeers
  readonly statusReports: StatusReports
  readonly jars: JarFiles
  readonly pieces: PieceStore
  readonly routes: RouteTables
  readonly load: LoadMeter
  /** Reports whether this node has learned about the cluster's instances since it started. */
  readonly isKnown: () => boolean
  /** Returns the connection to the runner of tasks, which shares the lease and the users. */
  readonly taskConnection: () => RunnerConnection
  /** Called when the preparation of an instance has finished or failed. */
  readonly onPrepared: (id: string) => void
}

/** Wires up the components that prepare and run the instances on this node. */
export class LocalInstances {
  readonly lease: NodeLease
  readonly connection: RunnerConnection
  readonly credentials: InstanceCredentials
  readonly preparation: Preparation
  readonly agent: Agent
  readonly javas: InstalledJavas
  readonly isolation: Isolation
  readonly #options: Options
  readonly #parts: Parts

  constructor(options: Options, parts: Parts) {
    const { self, directory, host, url, jobs, report } = options
    const { state, statusReports, jars, pieces, load, isKnown, taskConnection } = parts
    this.#options = options
    this.#parts = parts
    const isolation = new Isolation(directory)
    this.isolation = isolation
    this.lease = this.#createLease()
    this.connection = new RunnerConnection({
      directory,
      lease: this.lease,
      onState: (statuses) => {
        load.noteStatuses(statuses)
        this.agent.noteStatuses(statuses)
      },
      report,
    })
    this.credentials = new InstanceCredentials({
      state,
      isKnown,
      mayRun: (blueprint) =>
        this.connection.isResuming ||
        this.agent
          .reports()
          .some(({ id }) => isApplicationId(id) && id.startsWith(`${blueprint}.`)),
      hasSliceUsers: () => {
        if (!isolation.hasUsers) return false
        return this.connection.mayHaveInstances || taskConnection().mayHaveInstances
      },
    })
    this.preparation = new Preparation({
      self,
      directory,
      state,
      jars,
      pieces,
      isolation,
      host,
      url,
    })
    this.agent = this.#createAgent()
    this.javas = new InstalledJavas({
      state,
      jobs,
      hasUsers: () => isolation.hasUsers,
      instances: () => this.agent.reports(),
      detected: () => statusReports.publish(),
    })
  }

  /** Brings the node's report up to date on Java and on isolation. */
  async detect(): Promise<void> {
    const hasBlueprints = this.#parts.state.records.blueprints.size > 0
    await Promise.all([this.javas.detect(), hasBlueprints && this.isolation.verify()])
  }

  /** Starts the job that removes the jars and files that no instance needs. */
  startJarCleanup(): Job {
    const { state, jars } = this.#parts
    return this.#options.jobs.start({
      name: 'unused-jars',
      intervalMs: JAR_CLEANUP_INTERVAL_MS,
      run: async () => {
        await jars.keep(digestsIn(state.records), classPathListsIn(state.records))
        await this.preparation.removeUnused(this.agent.reports().map(({ id }) => id))
      },
      failure: 'could not remove unused jars',
    })
  }

  #createLease(): NodeLease {
    const { isAlone, members } = this.#options
    const { state, peers, taskConnection } = this.#parts
    return new NodeLease({
      isAlone,
      members,
      sendHeartbeat: async (id, isBack) => {
        // Wait up to `LEASE_MS`: a response that is too late for a singleton's short lease still
        // renews the leases of the other instances.
        const timeoutMs = isBack ? undefined : LEASE_MS
        return (await peers.ask(id, { kind: 'greeting', isBack }, timeoutMs)).ok
      },
      read: async () => (await state.read()).ok,
      renewed: () => {
        this.connection.runner?.repeat()
        taskConnection().runner?.repeat()
      },
    })
  }

  #createAgent(): Agent {
    const { self, isAlone } = this.#options
    const { state, statusReports, routes, onPrepared } = this.#parts
    return new Agent({
      self,
      state,
      prepare: (workload) =>
        this.preparation.prepare(workload).finally(() => onPrepared(workload.id)),
      run: (specs) => void this.connection.run(specs),
      isBusy: (id) => routes.isBusy(id),
      // In a single-node setup no other node takes over, so instances need no lease.
      outlivesNodeMs: (workload) => (isAlone ? undefined : leaseMsOf(workload)),
      changed: () => statusReports.publish(),
    })
  }
}
