import type { BlobReference, Digest, NodeId } from '../../src/base/ids.ts'
import type { Instance, InstanceHealth } from '../../src/platform/blueprint/index.ts'
import { withoutCanary, withVersion } from '../../src/platform/deployments/canary.ts'
import { nextRecord } from '../../src/platform/scheduler/rollback.ts'
import { decide, type World } from '../../src/platform/scheduler/scheduler.ts'
import {
  type Assignment,
  type BlueprintRecord,
  type DeployedSlice,
  type Read,
  versionsIn,
} from '../../src/platform/state/records.ts'

/** Half a second: as often as the coordinator looks. */
const TICK_MS = 500
const MEGABYTE = 1_024 * 1_024

type Process = { build: string; ticks: number; restarts: number; leavingTicks: number }

type Machine = {
  readonly id: NodeId
  isUp: boolean
  downMs: number
  readonly memoryBytes: number
  readonly processes: Map<string, Process>
  /** What the others know of it: as it was a tick ago. */
  published:
    | { readonly seen: Map<string, number>; readonly statuses: Map<string, InstanceHealth> }
    | undefined
}

export type SliceOptions = Partial<Omit<DeployedSlice, 'name'>> & { readonly name?: string }

/** A slice as a blueprint that was applied has it. */
export function slice(options: SliceOptions = {}): DeployedSlice {
  const { name = 'web', build = 'v1' } = options
  const artifact = `com.acme:${name}:1.0`
  const jar = { artifact, digest: '' as Digest, reference: '' as BlobReference, sizeBytes: 1 }
  return {
    name,
    artifact,
    build,
    jar,
    instances: 3,
    memoryBytes: 100 * MEGABYTE,
    startTimeoutMs: 60_000,
    env: {},
    args: [],
    config: {},
    isSingleton: false,
    hasData: false,
    ...options,
  }
}

/**
 * Nodes that carry out what the coordinator decides, in steps of half a second. Builds that begin with `bad` never become healthy; `brief` ones crash a second
 * after they did, and `sick` ones fail their health checks from then on.
 */
export class PlatformWorld {
  readonly machines: readonly Machine[]
  blueprint: Read<BlueprintRecord> | undefined
  assignment: Read<Assignment> | undefined
  directories = []
  #revision = 0
  readonly #mended = new Set<string>()
  readonly #spoilt = new Set<string>()

  constructor(nodes: number, memoryMegabytes = 1_000) {
    this.machines = Array.from({ length: nodes }, (_, at) => ({
      id: `n${at + 1}` as NodeId,
      isUp: true,
      downMs: 0,
      memoryBytes: memoryMegabytes * MEGABYTE,
      processes: new Map(),
      published: undefined,
    }))
  }

  apply(...slices: DeployedSlice[]): void {
    this.#put(slices, undefined)
  }

  /** Applies a canary. */
  tryOut(percent: number, ...slices: DeployedSlice[]): void {
    this.#put(slices, percent)
  }

  promote(): void {
    const { slices = [] } = this.blueprint?.record.canary?.version ?? {}
    this.#put(slices, undefined)
  }

  /** Ends the canary. */
  rollback(): void {
    const { record } = this.blueprint as Read<BlueprintRecord>
    this.blueprint = { record: withoutCanary(record), revision: ++this.#revision }
  }

  #put(slices: readonly DeployedSlice[], percent: number | undefined): void {
    const before = this.blueprint?.record
    const versions = before === undefined ? [] : versionsIn(before)
    const revision = 1 + Math.max(0, ...versions.map((version) => version.revision))
    const desired = {
      name: 'shop',
      requires: [],
      routes: [],
      slices,
      revision,
      appliedMs: 0,
      by: '',
    }
    const planned = withVersion(before, desired, percent)
    if (!planned.ok) throw new Error(planned.error.detail)
    this.blueprint = { record: planned.value, revision: ++this.#revision }
  }

  /** What the build lacked is there from now on, such as its database. */
  mend(build: string): void {
    this.#mended.add(build)
    this.#spoilt.delete(build)
  }

  /** From now on the build crashes. */
  spoil(build: string): void {
    this.#spoilt.add(build)
  }

  delete(): void {
    this.blueprint = undefined
  }

  /** The node's machine is gone, with all that ran on it. */
  crash(at: number): void {
    const machine = this.#machine(at)
    machine.isUp = false
    machine.processes.clear()
  }

  /** The node's process is gone; what it ran goes on. */
  restart(at: number): void {
    this.#machine(at).isUp = false
  }

  start(at: number): void {
    const machine = this.#machine(at)
    machine.isUp = true
    machine.downMs = 0
  }

  tick(): void {
    this.#coordinate()
    for (const machine of this.machines) this.#work(machine)
  }

  /** Ticks until `holds`; false when it never does. */
  until(holds: () => boolean, ticks = 400): boolean {
    for (let tick = 0; tick < ticks; tick++) {
      if (holds()) return true
      this.tick()
    }
    return holds()
  }

  get state(): string | undefined {
    return this.blueprint?.record.state
  }

  get instances(): readonly Instance[] {
    return this.assignment?.record.instances ?? []
  }

  /** All processes of a slice that run anywhere. */
  running(name = 'web'): readonly Process[] {
    return this.machines.flatMap(({ processes }) =>
      [...processes].flatMap(([id, process]) => (id.includes(`.${name}.`) ? process : [])),
    )
  }

  /** The builds of those that requests are sent to: healthy, and not leaving. */
  builds(name = 'web'): readonly string[] {
    return this.machines
      .flatMap(({ processes }) => [...processes])
      .filter(([id, process]) => id.includes(`.${name}.`) && this.#isHealthy(process))
      .filter(([id]) => this.instances.some((it) => it.id === id && !it.isLeaving))
      .map(([_, { build }]) => build)
      .sort()
  }

  serving(name = 'web'): number {
    return this.builds(name).length
  }

  #machine(at: number): Machine {
    return this.machines[at] as Machine
  }

  #coordinate(): void {
    const decisions = decide(this.view())
    for (const decision of decisions) {
      const { assignment } = decision
      this.directories = decision.directories
      if (assignment === undefined) this.assignment = undefined
      else if (JSON.stringify(assignment) !== JSON.stringify(this.assignment?.record)) {
        this.assignment = { record: assignment, revision: ++this.#revision }
      }
      const { record } = this.blueprint ?? {}
      const next = record && nextRecord(record, decision, [])
      if (next !== undefined) this.blueprint = { record: next, revision: ++this.#revision }
    }
  }

  view(): World {
    return {
      blueprints: new Map(this.blueprint ? [['shop', this.blueprint]] : []),
      assignments: new Map(this.assignment ? [['shop', this.assignment]] : []),
      tasks: new Map(),
      directories: new Map([['shop', { record: { directories: this.directories }, revision: 1 }]]),
      hosts: this.machines.map(({ id, downMs, memoryBytes }) => ({
        ...{ id, downMs, memoryBytes, isReserved: false, javas: [17] },
      })),
      nodes: new Map(
        this.machines.flatMap(({ id, published }) => (published ? [[id, published]] : [])),
      ),
      isActive: () => true,
    }
  }

  #work(machine: Machine): void {
    if (!machine.isUp) {
      machine.downMs += TICK_MS
      return
    }
    const mine = this.instances.filter(({ node }) => node === machine.id)
    for (const [id, process] of machine.processes) {
      const instance = mine.find((it) => it.id === id)
      const isWanted = instance?.isLeaving === false && instance.build === process.build
      if (!isWanted && process.leavingTicks++ >= DRAIN_TICKS) machine.processes.delete(id)
      process.ticks++
      const isOver = process.build.startsWith('brief') && process.ticks > START_TICKS + BRIEF_TICKS
      if (isOver || (this.#isBad(process) && process.ticks >= START_TICKS)) {
        process.ticks = 0
        process.restarts++
      }
    }
    for (const { id, build, isLeaving } of mine) {
      if (isLeaving || machine.processes.has(id)) continue
      machine.processes.set(id, { build, ticks: 0, restarts: 0, leavingTicks: 0 })
    }
    machine.published = {
      seen: new Map(this.assignment ? [['shop', this.assignment.revision]] : []),
      statuses: new Map(
        [...machine.processes].map(([id, process]) => [id, this.#healthOf(process)]),
      ),
    }
  }

  #isBad({ build }: Process): boolean {
    return (build.startsWith('bad') && !this.#mended.has(build)) || this.#spoilt.has(build)
  }

  #isHealthy(process: Process): boolean {
    return process.ticks >= START_TICKS && !this.#isBad(process) && !isSick(process)
  }

  #healthOf(process: Process): InstanceHealth {
    const { build, restarts } = process
    return {
      build,
      restarts,
      state: this.#isHealthy(process) ? 'healthy' : isSick(process) ? 'unhealthy' : 'starting',
      healthyMs: this.#isHealthy(process) ? (process.ticks - START_TICKS) * TICK_MS : 0,
      reason: restarts > 0 ? 'ended with code 1' : undefined,
    }
  }
}

function isSick({ build, ticks }: Process): boolean {
  return build.startsWith('sick') && ticks > START_TICKS + BRIEF_TICKS
}

const BRIEF_TICKS = 2
const START_TICKS = 4
const DRAIN_TICKS = 2
