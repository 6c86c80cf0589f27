import { expect, test } from 'vitest'
import type { NodeId } from '../../src/base/ids.ts'
import type { ClusterStatus } from '../../src/cluster/membership/index.ts'
import { NodeLease } from '../../src/platform/agent/node-lease.driver.ts'
import {
  LEASE_MS,
  leaseMsOf,
  mayOverlap,
  type Workload,
} from '../../src/platform/agent/workloads.ts'
import type { InstanceSpec } from '../../src/platform/runner/index.ts'
import { LeaseRenewal } from '../../src/platform/runner/lease-renewal.ts'
import { type RunnerInput, Supervisor } from '../../src/platform/runner/supervisor.ts'
import { TAKEOVER_MS } from '../../src/platform/scheduler/scheduler.ts'
import { rounds, SEED } from '../support/fixture/seed.ts'
import { VirtualClock } from '../support/twin/clock.ts'
import { Random } from '../system/sim/random.ts'
import { slice } from './world.ts'

const [self, ...others] = ['n1', 'n2', 'n3'] as readonly string[] as [NodeId, NodeId, NodeId]

/** How long a message takes to a node, and its answer back; undefined while nothing passes. */
type Way = number | undefined

type Wish = { readonly home: NodeId; readonly revision: number }

/**
 * A node with its mandate and its runner, and what the others know of it. They start the singleton when they have not heard the node
 * for as long as that takes at least. Neither instance ends before it is killed.
 */
class Lease {
  readonly clock = new VirtualClock()
  readonly ways = new Map<NodeId, Way>(others.map((id) => [id, 1]))
  /** Each start on the node, by instance. */
  readonly starts = { job: 0, web: 0 }
  readonly faults: string[] = []
  /** Of the singleton, to another node and back. */
  moves = 0
  readonly #random: Random
  readonly #running = new Set<string>()
  readonly #heardMs = new Map<NodeId, number>()
  #downMs: number | undefined
  /** Where the singleton is to run, and what the node knows of that. */
  #desired: Wish = { home: self, revision: 0 }
  #known = this.#desired
  /** As the runner knows it. */
  #agoMs = 0
  readonly #supervisor = new Supervisor(0)
  readonly #nodeLease: NodeLease
  readonly #renewal: LeaseRenewal
  #tick: { cancel(): void } | undefined

  constructor(random: Random) {
    this.#random = random
    const members = [self, ...others].map((id) => ({ id, role: 'voter', state: 'up' }))
    this.#nodeLease = new NodeLease({
      clock: this.clock,
      isAlone: false,
      members: { status: () => ({ self, members }) as object as ClusterStatus },
      sendHeartbeat: async (id, isBack) =>
        (await this.#ask(id, isBack ? 2_000 : LEASE_MS)) !== undefined,
      read: async () => {
        const desired = await this.#ask(others[0], 2_000)
        if (desired !== undefined) this.#learn(desired)
        return desired !== undefined
      },
      renewed: () => this.#renewal.sendList(),
    })
    this.#nodeLease.open()
    const isCurrent = () => {
      this.#agoMs = this.#nodeLease.heardAgoMs
      return this.#nodeLease.holds
    }
    const heardAgoMs = () => this.#nodeLease.heardAgoMs
    this.#renewal = new LeaseRenewal({ isCurrent, heardAgoMs, mayOverlap }, this.clock)
    this.#renewal.setInstances([JOB, WEB])
    this.#renewal.connected((message) => this.#step(message))
    this.clock.every(200, () => this.#beat())
    this.clock.every(50, () => this.#coordinate())
  }

  isRunning(id: 'job' | 'web'): boolean {
    return this.#running.has(id)
  }

  /** Asks another node, which answers with what it knows. */
  async #ask(id: NodeId, timeoutMs: number): Promise<Wish | undefined> {
    const untilMs = this.clock.nowMs() + timeoutMs
    if (await this.#pass(id)) {
      this.#heardMs.set(id, this.clock.nowMs())
      const desired = this.#desired
      if ((await this.#pass(id)) && this.clock.nowMs() < untilMs) return desired
    }
    await this.clock.sleep(Math.max(0, untilMs - this.clock.nowMs()))
    return undefined
  }

  async #pass(id: NodeId): Promise<boolean> {
    const way = this.ways.get(id)
    if (way !== undefined) await this.clock.sleep(way)
    return way !== undefined
  }

  /** Heartbeats there, changes of the control state back. */
  #beat(): void {
    const desired = this.#desired
    for (const id of others) {
      void this.#pass(id).then((hasPassed) => {
        if (!hasPassed) return
        this.#heardMs.set(id, this.clock.nowMs())
        this.#learn(desired)
      })
    }
  }

  #coordinate(): void {
    const nowMs = this.clock.nowMs()
    const isDown = others.every((id) => nowMs - (this.#heardMs.get(id) ?? 0) >= FOUND_DOWN_MS)
    this.#downMs = isDown ? (this.#downMs ?? nowMs) : undefined
    const isLost = this.#downMs !== undefined && nowMs - this.#downMs >= TAKEOVER_MS
    const isHere = this.#desired.home === self
    if (isLost && isHere) this.#move(others[0])
    // The other one has ended, for whatever reason.
    if (!isDown && !isHere && this.#random.chance(0.005)) this.#move(self)
    if (this.#desired.home !== self && this.#running.has('job')) this.faults.push(`two at ${nowMs}`)
  }

  #move(home: NodeId): void {
    this.#desired = { home, revision: this.#desired.revision + 1 }
    this.moves++
  }

  #learn(desired: Wish): void {
    if (desired.revision <= this.#known.revision) return
    this.#known = desired
    this.#renewal.setInstances(desired.home === self ? [JOB, WEB] : [WEB])
  }

  #step(input: RunnerInput): void {
    for (const effect of this.#supervisor.step(input, this.clock.nowMs())) {
      if (effect.kind === 'start') {
        const { id } = effect.spec
        this.#running.add(id)
        this.starts[id as 'job' | 'web']++
        this.#step({ kind: 'started', id, pid: 1, port: 1 })
      } else if (effect.kind === 'terminate' && effect.id === 'web') {
        if (this.#agoMs < LEASE_MS - 1_000) this.faults.push(`web ended after ${this.#agoMs} ms`)
      } else if (effect.kind === 'kill') {
        const { id } = effect
        this.clock.after(this.#random.int(0, 200), () => {
          if (this.#running.delete(id)) this.#step({ kind: 'ended', id, reason: 'was killed' })
        })
      } else if (effect.kind === 'probe') {
        this.#step({ kind: 'probed', id: effect.spec.id, health: { isHealthy: true } })
      }
    }
    this.#tick?.cancel()
    const waitMs = Math.max(1, this.#supervisor.dueMs - this.clock.nowMs())
    this.#tick = this.clock.after(waitMs + this.#random.int(0, 100), () =>
      this.#step({ kind: 'tick' }),
    )
  }
}

/** At the earliest; see `SINGLETON_LEASE_MS`. */
const FOUND_DOWN_MS = 700

function specOf(id: string, isSingleton: boolean): InstanceSpec {
  const workload: Workload = {
    id,
    blueprint: 'shop',
    slice: slice({ isSingleton }),
    isLeaving: false,
  }
  const process = { command: '/bin/true', args: [], env: {}, cwd: '/', memoryBytes: 1 }
  const limits = { startTimeoutMs: 60_000, graceMs: 10_000, outlivesNodeMs: leaseMsOf(workload) }
  return { id, revision: '1', ...process, ...limits }
}

const [JOB, WEB] = [specOf('job', true), specOf('web', false)]

test('late answers end a singleton in time, and nothing else', async () => {
  const lease = new Lease(new Random(1))
  await lease.clock.advance(5_000)
  expect([lease.isRunning('job'), lease.isRunning('web')]).toEqual([true, true])
  for (const id of others) lease.ways.set(id, 700)
  await lease.clock.advance(8_000)
  expect([lease.isRunning('job'), lease.isRunning('web')]).toEqual([false, true])
  for (const id of others) lease.ways.set(id, 5_000)
  await lease.clock.advance(600_000)
  expect(lease.starts).toEqual({ job: 1, web: 1 })
  for (const id of others) lease.ways.set(id, undefined)
  await lease.clock.advance(LEASE_MS - 6_000)
  expect(lease.isRunning('web')).toBe(true)
  await lease.clock.advance(8_000)
  expect(lease.isRunning('web')).toBe(false)
})

test('whatever the network does, no singleton runs twice, and others end only when nobody hears their node', async () => {
  const seeds = Array.from({ length: rounds(12, 200) }, (_, at) => SEED + at)
  let moves = 0
  for (const seed of seeds) {
    const random = new Random(seed)
    const lease = new Lease(random)
    for (let change = 0; change < 40; change++) {
      const all = random.chance(0.6) ? wayOf(random) : 'each'
      for (const id of others) lease.ways.set(id, all === 'each' ? wayOf(random) : all)
      await lease.clock.advance(random.int(100, 12_000))
      if (random.chance(0.7)) continue
      for (const id of others) lease.ways.set(id, 1)
      await lease.clock.advance(3_000)
    }
    expect(lease.faults, `seed ${seed}`).toEqual([])
    moves += lease.moves
  }
  expect(moves).toBeGreaterThan(seeds.length / 2)
}, 600_000)

function wayOf(random: Random): Way {
  return random.chance(0.4) ? undefined : random.int(1, random.chance(0.5) ? 100 : 3_000)
}
