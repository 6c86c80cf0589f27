/**
 * The life of a cluster that is set up with `cluster init` and `join`: random events hit any node,
 * while the invariants of `watch` and of the `Inspector` are checked every second.
 */
import { randomBytes } from 'node:crypto'
import type { DiskTwin } from '../../../support/twin/disk.ts'
import { fail } from '../property.ts'
import { Random } from '../random.ts'
import { World } from '../world.ts'
import { Inspector } from './inspector.ts'
import { type Machine, PORT } from './machine.ts'
import { join } from './operator.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import { problemOf, Workload } from './workload.ts'

/** Founds a cluster of one node, and runs `story`. Rejects with the first violation. */
export async function simulateLifecycle(
  seed: number,
  story: (life: Lifecycle) => Promise<void>,
  watch?: (line: string) => void,
): Promise<Lifecycle> {
  const site = new Site(new World(new Random(seed), watch), 0)
  const life = new Lifecycle(site)
  const play = async () => {
    await life.init(site.machineWithoutPeers())
    await life.write()
    await story(life)
  }
  await runVirtually(site.world, site.network, () =>
    Promise.race([play(), life.watch(), life.probe(), life.inspector.watch()]),
  )
  return life
}

export class Lifecycle {
  readonly site: Site
  readonly random: Random
  readonly workload: Workload
  readonly inspector: Inspector
  /** The machines whose disks were rolled back or lost, which may stop by themselves. */
  readonly damaged = new Set<Machine>()
  /** The first node and its disk before any other joined, for as long as it keeps that disk. */
  founder: { readonly machine: Machine; readonly disk: DiskTwin } | undefined
  failedReads = 0

  constructor(site: Site) {
    this.site = site
    this.random = site.world.random.split('lifecycle')
    this.workload = new Workload(site)
    this.inspector = new Inspector(site, this.workload.acknowledged)
  }

  /** `cluster init` and a start, followed by the restore of everything acknowledged so far. */
  async init(machine: Machine): Promise<void> {
    const { site } = this
    site.machines = []
    this.#empty(machine)
    machine.secret = randomBytes(32)
    await machine.enroll({ kind: 'found' })
    machine.start()
    await site.until('progress', () => (machine.isReady ? undefined : 'the founder is not ready'))
    await this.workload.restoreTo(machine)
    site.machines = [machine]
    await this.settle()
    this.founder = { machine, disk: machine.disk.copy() }
  }

  /** `cluster join` with an empty disk, and a start. Resolves when the node is a member. */
  async join(machine = this.site.machineWithoutPeers()): Promise<Machine> {
    const { site, random } = this
    this.#empty(machine)
    machine.secret = site.machines[0]!.secret
    const contacts = site.machines.map(({ id, address }) => [id, `${address}:${PORT}`] as const)
    await machine.enroll({ kind: 'join', contacts })
    await join(site, machine, random)
    return machine
  }

  write(seconds = 3): Promise<void> {
    return this.workload.write(seconds, this.random)
  }

  /** Waits for full strength with every member voting, and reads everything from every node. */
  async settle(): Promise<void> {
    const { site } = this
    await site.until('progress', () => {
      const members = site.statusAt(site.machines[0]!)?.members
      return members?.every(({ role }) => role === 'voter') ? undefined : 'not all members vote'
    })
    await site.untilFullStrength()
    await this.workload.readEverywhere()
  }

  async watch(): Promise<never> {
    for (;;) {
      await sleep(1_000)
      const healthy = this.site.machines.filter((machine) => !this.damaged.has(machine))
      for (const machine of healthy) {
        if (machine.fault) fail('no-false-proof', `${machine.id} stops: ${machine.fault.message}`)
        for (const { id, conflict } of this.site.statusAt(machine)?.members ?? []) {
          if (conflict === undefined || healthy.every((other) => other.id !== id)) continue
          fail('no-false-proof', `${machine.id} calls ${id} ${conflict}`)
        }
      }
    }
  }

  /** Keeps reading through ready nodes, as a load balancer does. */
  async probe(): Promise<never> {
    const random = this.site.world.random.split('probe')
    for (;;) {
      await sleep(200)
      const ready = this.site.machines.filter((it) => it.isReady && !this.damaged.has(it))
      const { acknowledged } = this.workload
      if (ready.length === 0 || acknowledged.length === 0) continue
      const [machine, item] = [random.pick(ready), random.pick(acknowledged)]
      const read = machine.call((cluster) => problemOf(cluster, item))
      let hasCause = false
      let problem: string | undefined = 'pending'
      while (problem === 'pending') {
        problem = await Promise.race([read, sleep(500, 'pending')])
        hasCause ||= this.#showsOutage(machine)
      }
      if (problem === undefined || problem === 'none') continue
      this.failedReads++
      if (!hasCause) fail('explained-failure', `${machine.id} reads ${item.name}: ${problem}`)
    }
  }

  #showsOutage(machine: Machine): boolean {
    const status = this.site.statusAt(machine)
    // A paused node has no status, and the others name it.
    if (status === undefined || machine.process?.isPaused) return true
    return !status.hasQuorum || status.partitions?.withoutMajority !== undefined
  }

  #empty(machine: Machine): void {
    machine.loseDisk()
    this.damaged.delete(machine)
    if (this.founder?.machine === machine) this.founder = undefined
  }
}
