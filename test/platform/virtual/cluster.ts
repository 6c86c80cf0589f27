/**
 * Three nodes in virtual time, with the real consensus, failure detector, scheduler, leases and
 * supervisor. Only the network, the disks and the processes of instances are simulated.
 */

import { withVersion } from '../../../src/platform/deployments/canary.ts'
import { remainingOn } from '../../../src/platform/scheduler/drain.ts'
import { BLUEPRINTS, encodeBlueprintRecord } from '../../../src/platform/state/records.ts'
import { ProcessClock, VirtualClock } from '../../support/twin/clock.ts'
import { type SliceOptions, slice } from '../world.ts'
import { NODES, VirtualMember } from './member.ts'
import { newRequestId, type Runners, VirtualPlatform } from './platform.ts'
import { type Run, VirtualRunner } from './runner.ts'

export { NODES }

/** How long a message takes; `cut` loses it without a word. */
export type Latency = number | 'cut'

type Node = { readonly member: VirtualMember; readonly platform: VirtualPlatform }

export class VirtualCluster {
  readonly clock = new VirtualClock()
  /** Every process of an instance that there ever was, in the order of their starts. */
  readonly runs: Run[] = []
  /** The instances that are answering requests. */
  readonly busy = new Set<string>()
  readonly #nodes = new Map<string, Node>()
  /** Of the machines that are switched on. */
  readonly #runners = new Map<string, Runners>()
  readonly #logs = new Map(NODES.map((id) => [id, []]))
  readonly #links = new Map<string, { latency: Latency; lastArrivalMs: number }>()
  #boots = 0
  readonly #programs

  /**
   * `programs` gives instances a behavior: `prepare(node, state, task)` returns a launch,
   * `start(run, spec)` says whether the process crashes, and `onRecords(records)` follows the nodes.
   */
  constructor(programs = {}) {
    this.#programs = programs
  }

  platform(at: string): VirtualPlatform {
    return this.#nodes.get(at).platform
  }

  /** Resolves when the slices of the blueprint `shop` are healthy. */
  static async running(...slices: SliceOptions[]): Promise<VirtualCluster> {
    const cluster = new VirtualCluster()
    for (const id of NODES) cluster.start(id)
    await cluster.clock.advance(1_000)
    cluster.apply(...slices)
    await cluster.clock.until(() => cluster.blueprint()?.state === 'healthy')
    return cluster
  }

  /** Applies the next version of `shop`, as time goes on. */
  apply(...options: SliceOptions[]): void {
    this.#put(options, undefined)
  }

  tryCanary(percent: number, ...options: SliceOptions[]): void {
    this.#put(options, percent)
  }

  #put(options: readonly SliceOptions[], percent: number | undefined): void {
    const before = this.blueprint()
    const revision = (before?.desired.revision ?? 0) + 1
    const slices = options.map((it) => slice({ build: it.name, ...it }))
    const desired = { name: 'shop', requires: [], routes: [], minHealthyMs: 0, slices, revision }
    const value = encodeBlueprintRecord(withVersion(before, desired, percent).value)
    this.#write('n1', { kind: 'put', key: `${BLUEPRINTS}shop`, value })
  }

  delete(at: string): void {
    this.#write(at, { kind: 'delete', key: `${BLUEPRINTS}shop` })
  }

  drain(...ids: string[]): void {
    for (const { member } of this.#nodes.values()) member.draining = new Set(ids)
  }

  /** Removes a member by force, without draining it. */
  remove(id: string): void {
    this.setLinks(id, 'cut')
    for (const other of othersThan(id)) this.#nodes.get(other).member.remove(id)
  }

  /** What keeps the node from being removed. */
  remainingOn(id: string): string | undefined {
    return remainingOn(id, this.#nodes.get('n1').platform.state.records)
  }

  blueprint(at = 'n1') {
    return this.#nodes.get(at).platform.state.records.blueprints.get('shop')?.record
  }

  /** The processes of a slice, ended ones too. */
  runsOf(name: string): readonly Run[] {
    return this.runs.filter(({ id }) => id.startsWith(`shop.${name}.`))
  }

  running(name: string): readonly Run[] {
    return this.runsOf(name).filter(({ endedMs }) => endedMs === undefined)
  }

  /** Has each runner measure that its processes have used `cpuMsOf(run)` more processor time. */
  measure(cpuMsOf: (run: Run) => number, nodes: readonly string[] = NODES): void {
    for (const [node, { instances: runner }] of this.#runners) {
      if (!nodes.includes(node)) continue
      const own = this.runs.filter((run) => run.node === node && run.endedMs === undefined)
      for (const run of own) run.cpuMs = (run.cpuMs ?? 0) + cpuMsOf(run)
      const usages = own.map(({ id, cpuMs }) => ({ id, cpuMs, memoryBytes: 1 }))
      runner.step({ kind: 'measured', usages })
    }
  }

  /** What a service on that node reports for `shop` from now on. */
  reportLoad(at: string, name: string, value: number, ageMs = 0): void {
    this.#nodes.get(at).platform.figures = [{ blueprint: 'shop', name, value, ageMs }]
  }

  /** Whether the failure detector of `at` has found the node down. */
  isDown(id: string, at: string): boolean {
    const { members } = this.#nodes.get(at).member.status()
    return members.some((member) => member.id === id && member.state === 'down')
  }

  /** Switches the machine on and starts the node, unless they run. */
  start(id: string): void {
    if (this.#nodes.has(id)) return
    const runners = this.#runners.get(id) ?? {
      instances: this.#newRunner(id),
      tasks: this.#newRunner(id),
    }
    this.#runners.set(id, runners)
    const clock = new ProcessClock(this.clock)
    const peers = {
      send: (to: string, arrive) => !clock.isKilled && this.#send(id, to, arrive),
      isConnected: (to: string) => to !== id && this.#nodes.has(to),
      isRefusing: (to: string) =>
        !this.#nodes.has(to) && this.#runners.has(to) && this.#link(to, id).latency !== 'cut',
    }
    const boot = `boot ${++this.#boots}`
    const member = new VirtualMember(id, boot, clock, peers, this.#logs.get(id))
    this.#nodes.set(id, {
      member,
      platform: new VirtualPlatform(member, runners, this.busy, this.#programs),
    })
    for (const other of othersThan(id)) this.#connect(id, other)
  }

  /** Kills the node's process; its runner goes on. */
  kill(id: string): void {
    const node = this.#nodes.get(id)
    if (node === undefined) return
    node.member.clock.isKilled = true
    this.#nodes.delete(id)
    for (const runner of Object.values(this.#runners.get(id)))
      runner.step({ kind: 'connected', hasNode: false })
    for (const to of othersThan(id)) this.#send(id, to, (peer) => peer.network.disconnected(id))
  }

  switchOff(id: string): void {
    this.kill(id)
    for (const runner of Object.values(this.#runners.get(id) ?? {})) runner.kill()
    this.#runners.delete(id)
  }

  /** Kills the runner of a node's tasks. The node sends its list to a new runner. */
  killTaskRunner(id: string): void {
    const runners = this.#runners.get(id)
    const { startedTasks } = runners.tasks
    runners.tasks.kill()
    runners.tasks = Object.assign(this.#newRunner(id), { startedTasks })
    this.platform(id).connectTaskRunner(runners.tasks)
  }

  /** Switches all machines off, and empties their control state. */
  wipe(): void {
    for (const id of NODES) {
      this.switchOff(id)
      this.#logs.set(id, [])
    }
  }

  freeze(id: string): void {
    this.#nodes.get(id)?.member.clock.freeze()
  }

  resume(id: string): void {
    this.#nodes.get(id)?.member.clock.resume()
  }

  /** In one direction. */
  setLink(from: string, to: string, latency: Latency): void {
    const link = this.#link(from, to)
    const wasCut = link.latency === 'cut'
    link.latency = latency
    if (wasCut && latency !== 'cut') this.#connect(from, to)
  }

  /** Between the node and all others, in both directions. */
  setLinks(id: string, latency: Latency): void {
    for (const other of othersThan(id)) {
      this.setLink(id, other, latency)
      this.setLink(other, id, latency)
    }
  }

  /** All links work, and all nodes run. */
  heal(): void {
    for (const id of NODES) {
      this.setLinks(id, 1)
      this.resume(id)
      this.start(id)
    }
  }

  #newRunner(id: string): VirtualRunner {
    return new VirtualRunner(id, this.clock, this.runs, this.#programs.start)
  }

  #write(at: string, operation): void {
    void this.#nodes.get(at).member.control.write([operation], { requestId: newRequestId() })
  }

  #connect(a: string, b: string): void {
    this.#send(a, b, (peer) => peer.connected(a))
    this.#send(b, a, (peer) => peer.connected(b))
  }

  /** As over TCP, no message overtakes an earlier one. */
  #send(from: string, to: string, arrive: (peer: VirtualMember) => void): boolean {
    const peer = this.#nodes.get(to)?.member
    const link = this.#link(from, to)
    if (peer === undefined || link.latency === 'cut') return peer !== undefined
    const nowMs = this.clock.nowMs()
    link.lastArrivalMs = Math.max(link.lastArrivalMs, nowMs + link.latency)
    peer.clock.after(link.lastArrivalMs - nowMs, () => arrive(peer))
    return true
  }

  #link(from: string, to: string) {
    const link = this.#links.get(`${from} ${to}`) ?? { latency: 1, lastArrivalMs: 0 }
    this.#links.set(`${from} ${to}`, link)
    return link
  }
}

export function othersThan(id: string): readonly string[] {
  return NODES.filter((other) => other !== id)
}
