import { assert } from '../../../src/base/assert.ts'
import { Jobs } from '../../../src/base/jobs.ts'
import { ok } from '../../../src/base/result.ts'
import { Agent } from '../../../src/platform/agent/agent.driver.ts'
import { NodeLease } from '../../../src/platform/agent/node-lease.driver.ts'
import { StatusReports } from '../../../src/platform/agent/status-reports.driver.ts'
import { LEASE_MS, leaseMsOf, mayOverlap } from '../../../src/platform/agent/workloads.ts'
import { Autoscaler } from '../../../src/platform/autoscaler/autoscaler.driver.ts'
import { LoadMeter } from '../../../src/platform/autoscaler/load-meter.ts'
import { Secrets } from '../../../src/platform/deployments/secrets.driver.ts'
import { LeaseRenewal } from '../../../src/platform/runner/lease-renewal.ts'
import { Reconciler } from '../../../src/platform/scheduler/reconciler.driver.ts'
import { type PeerRequest, PlatformPeers } from '../../../src/platform/state/peers.driver.ts'
import { PlatformState } from '../../../src/platform/state/state.driver.ts'
import { TaskAgent } from '../../../src/platform/tasks/task-agent.driver.ts'
import type { VirtualMember } from './member.ts'
import type { VirtualRunner } from './runner.ts'

const LAUNCH = { command: '/bin/true', args: [], env: {}, cwd: '/', memoryBytes: 1 }

let requests = 0
export const newRequestId = () => `virtual ${++requests}`

export type Runners = { readonly instances: VirtualRunner; tasks: VirtualRunner }

/** The parts of `Platform` that place and run instances, wired as there, without jars and sockets. */
export class VirtualPlatform {
  readonly control
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly secrets: Secrets
  /** What a service on this node reports. */
  figures = []
  readonly #load: LoadMeter
  readonly #member: VirtualMember
  readonly #peers: PlatformPeers
  readonly #agent: Agent
  readonly #nodeLease: NodeLease
  readonly #reconciler: Reconciler
  readonly #renewal: LeaseRenewal
  readonly #taskAgent: TaskAgent
  readonly #taskRenewal: LeaseRenewal
  readonly #javas: () => readonly number[]

  /** `busy` has the instances that are answering requests. */
  constructor(member: VirtualMember, runners: Runners, busy: ReadonlySet<string>, programs) {
    const { id: self, clock, control, network } = member
    const state = new PlatformState(control, clock)
    this.control = control
    this.state = state
    this.secrets = new Secrets({ control, state, newRequestId })
    state.onChange(() => programs.onRecords?.(state.records))
    this.#member = member
    this.#javas = programs.javas ?? (() => [])
    this.#peers = new PlatformPeers(network, (from, asked) => this.#answer(from, asked), clock)
    this.statusReports = new StatusReports({
      clock,
      members: member,
      peers: this.#peers,
      report: () => this.#report(),
      findJavas: async () => {},
      changed: () => this.#reconciler.reconcile(),
    })
    const prepare = async (task) => {
      if (programs.prepare === undefined) return ok(LAUNCH)
      const launch = await programs.prepare(self, state, task)
      // A node that was killed meanwhile never gets the result.
      return new Promise((resolve) => clock.after(0, () => resolve(launch)))
    }
    this.#agent = new Agent({
      clock,
      self,
      state,
      prepare,
      run: (specs) => this.#renewal.setInstances(specs),
      isBusy: (id) => busy.has(id),
      outlivesNodeMs: leaseMsOf,
      changed: () => this.statusReports.publish(),
    })
    this.#nodeLease = new NodeLease({
      clock,
      isAlone: false,
      members: member,
      sendHeartbeat: async (id, isBack) => {
        const timeoutMs = isBack ? undefined : LEASE_MS
        return (await this.#peers.ask(id, { kind: 'greeting', isBack }, timeoutMs)).ok
      },
      read: async () => (await state.read()).ok,
      renewed: () => {
        this.#renewal.sendList()
        this.#taskRenewal.sendList()
      },
    })
    // A job may fail only because the cluster has refused its write.
    const refusals = new Set()
    const write = async (operations, options) => {
      const written = await control.write(operations, options)
      if (!written.ok) refusals.add(written.error.reason)
      return written
    }
    const warn = ({ reason }) => assert(refusals.has(reason), reason)
    const jobs = new Jobs({ clock, wallClock: clock, warn })
    this.#reconciler = new Reconciler({
      jobs,
      clock,
      control: { write },
      state,
      newRequestId,
      members: member,
      statusReports: this.statusReports,
      isActive: () => true,
      tidy: () => this.secrets.tidy(),
      lastLines: async () => [],
      report: () => {},
    })
    this.#load = new LoadMeter(clock)
    new Autoscaler({
      jobs,
      clock,
      control: { write },
      state,
      newRequestId,
      members: member,
      statusReports: this.statusReports,
      peers: this.#peers,
      ownLoad: () => this.#load.read(this.figures),
      wallClock: clock,
      report: () => {},
    })
    const isCurrent = () => this.#nodeLease.holds
    const heardAgoMs = () => this.#nodeLease.heardAgoMs
    this.#renewal = new LeaseRenewal({ isCurrent, heardAgoMs, mayOverlap }, clock)
    this.#taskRenewal = new LeaseRenewal({ isCurrent, heardAgoMs, mayOverlap }, clock)
    this.#taskAgent = new TaskAgent({
      self,
      jobs,
      state,
      prepare,
      newRequestId,
      isAlone: false,
      control: { write },
      members: member,
      statusReports: this.statusReports,
      isActive: () => true,
      run: (specs) => this.#taskRenewal.setInstances(specs),
    })
    void this.#open(runners)
  }

  connectTaskRunner(runner: VirtualRunner): void {
    const { clock } = this.#member
    runner.onState = (statuses) => clock.after(0, () => this.#taskAgent.noteStatuses(statuses))
    runner.step({ kind: 'connected', hasNode: true })
    this.#taskAgent.noteStatuses(runner.statuses)
    this.#taskRenewal.connected((message) => runner.step(message))
  }

  async #open(runners: Runners): Promise<void> {
    const runner = runners.instances
    const { clock } = this.#member
    await this.state.open(async () => {})
    this.#nodeLease.open()
    runner.onState = (statuses) =>
      clock.after(0, () => {
        this.#load.noteStatuses(statuses)
        this.#agent.noteStatuses(statuses)
      })
    runner.step({ kind: 'connected', hasNode: true })
    this.#agent.noteStatuses(runner.statuses)
    this.#renewal.connected((message) => runner.step(message))
    this.#agent.update()
    this.connectTaskRunner(runners.tasks)
    this.#taskAgent.open()
    await this.statusReports.ask()
  }

  async #answer(from: string, request: PeerRequest): Promise<unknown> {
    if (request.kind === 'tell') return this.#report()
    if (request.kind === 'load') return this.#load.read(this.figures)
    if (request.kind === 'report') return this.statusReports.receive(request.report)
    this.statusReports.noteHeartbeat(from)
    return request.isBack ? this.#reconciler.settled() : undefined
  }

  #report() {
    const { seen } = this.#agent
    const host = { memoryBytes: 2 ** 33, javas: this.#javas() }
    return { node: this.#member.id, seen, instances: this.#agent.reports(), host }
  }
}
