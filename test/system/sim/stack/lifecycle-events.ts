/** What happens in the life of a cluster. Each event begins at full strength. */
import { describeWeakness } from '../../../../src/api-types/cluster-strength.ts'
import { fail } from '../property.ts'
import { FAULTS } from './fault.ts'
import { isIntact } from './inspector.ts'
import type { Lifecycle } from './lifecycle.ts'
import type { Machine } from './machine.ts'
import { remove } from './operator.ts'
import { sleep } from './runtime.ts'

export type EventKind = keyof typeof EVENTS

const EVENTS = {
  async join(life) {
    await Promise.all([life.join(), life.write()])
  },

  /** The node dies when it holds some of its share. No request at the others may fail. */
  async 'interrupted-join'(life) {
    const { site, random, workload } = life
    const members = site.machines
    const joiner = await life.join()
    const held = random.int(1, 500)
    await site.until('progress', () => {
      const rows = site.table!.rows.filter(({ replicas }) => replicas.includes(joiner.id))
      return rows.length >= held ? undefined : 'no data moves'
    })
    const failures = () => workload.unacknowledged + life.failedReads
    const before = failures()
    if (random.chance(0.5)) joiner.kill()
    else joiner.losePower()
    site.machines = members
    await Promise.all([life.write(6), workload.readEverywhere()])
    if (failures() > before) fail('progress', 'requests fail after an interrupted join')
    // Otherwise its place would stay empty, below full strength.
    if (members.length !== 2 && random.chance(0.5)) return remove(site, joiner, random)
    site.machines = [...members, joiner]
    joiner.start()
  },

  /** The supervisor starts the node with its empty disk, before and after its removal. */
  async 'disk-loss'(life) {
    const { site, random, founder } = life
    const isFounder = founder && site.machines.includes(founder.machine) && random.chance(0.5)
    const victim = isFounder ? founder.machine : random.pick(site.machines)
    life.damaged.add(victim)
    victim.loseDisk()
    await expectNoFounding(victim)
    await remove(site, victim, random)
    await expectNoFounding(victim)
    await life.join(victim)
  },

  async removal({ site, random }) {
    await remove(site, random.pick(site.machines), random)
  },

  /** Often all nodes restart, so that only their disks remember. */
  async rollback(life) {
    const { site, random } = life
    const [victim, ...others] = random.shuffled(site.machines)
    await rollBack(life, [victim!])
    if (random.chance(0.5)) for (const other of others) other.losePower()
    for (const machine of site.machines) machine.start()
    await expectStop(life, victim!)
    await expectReport(life, others, /was rolled back/)
    await replace(life, victim!)
  },

  /** The first node goes back to when it was alone, and so needs nobody for a quorum. */
  async 'founder-rollback'(life) {
    const { machine, disk } = life.founder!
    life.damaged.add(machine)
    machine.kill()
    machine.copyDisk({ disk })
    machine.start()
    await expectStop(life, machine)
    await replace(life, machine)
  },

  /** All but one node go back, and go on while that witness is off. */
  async 'majority-rollback'(life) {
    const [witness, ...victims] = life.random.shuffled(life.site.machines)
    await rollBack(life, victims)
    await returnToFork(life, witness!, victims)
    for (const victim of victims) await expectStop(life, victim)
    await expectReport(life, [witness!], /was rolled back/)
    await EVENTS.restore(life)
  },

  /** One node goes back, and goes on with a node that has missed what it forgot. */
  async divergence(life) {
    const [witness, victim, absent] = life.random.shuffled(life.site.machines)
    absent!.kill()
    await sleep(3_000)
    await rollBack(life, [victim!])
    life.damaged.add(absent!)
    await returnToFork(life, witness!, [victim!, absent!])
    await expectStop(life, victim!)
    await expectReport(life, [absent!], /have diverged/)
    await EVENTS.restore(life)
  },

  /** Any node founds the new cluster, while the old members still run and dial it. */
  async restore(life) {
    const [first, ...others] = life.random.shuffled(life.site.machines)
    await life.init(first!)
    await life.write()
    for (const other of others) other.kill()
  },

  /** Every node has a fault at about the same time. None of them is a rollback. */
  async turmoil(life) {
    const { site, inspector, random } = life
    const faults = site.machines.map(async (victim) => {
      const kind = random.pick(['kill', 'power-loss', 'power-loss', 'pause', 'isolation'] as const)
      await sleep(random.int(0, 3_000))
      await FAULTS[kind]({ site, inspector, victim, intact: new Set(), random })
    })
    await Promise.all([...faults, life.write(6)])
  },
} satisfies Record<string, (life: Lifecycle) => Promise<void>>

export async function play(life: Lifecycle, kind: EventKind): Promise<void> {
  life.site.world.trace(`event: ${kind}`)
  await EVENTS[kind](life)
  await life.settle()
}

/** Draws an event that the cluster can get over at its present size. */
export function drawEvent({ site: { machines }, founder, random }: Lifecycle): EventKind {
  if (machines.length < 3) return random.pick(['join', 'join', 'interrupted-join', 'turmoil'])
  const kinds: EventKind[] = ['disk-loss', 'rollback', 'majority-rollback', 'restore', 'turmoil']
  kinds.push(machines.length === 3 ? 'divergence' : 'removal')
  if (machines.length < 5) kinds.push('join', 'interrupted-join')
  if (founder && machines.includes(founder.machine)) kinds.push('founder-rollback')
  return random.pick(kinds)
}

/** Leaves the victims stopped, with disks from before the latest writes. */
async function rollBack(life: Lifecycle, victims: readonly Machine[]): Promise<void> {
  const copies = victims.map(({ disk }) => ({ disk: disk.copy() }))
  await life.write(4)
  for (const [at, victim] of victims.entries()) {
    life.damaged.add(victim)
    victim.kill()
    victim.copyDisk(copies[at]!)
  }
}

/** Lets `fork` go on without the witness, which must keep all its data when it returns. */
async function returnToFork(life: Lifecycle, witness: Machine, fork: readonly Machine[]) {
  const { site, workload, inspector } = life
  const held = workload.acknowledged.filter((item) => inspector.holdersOf(item).includes(witness))
  witness.kill()
  for (const machine of fork) machine.start()
  await sleep(6_000)
  witness.start()
  await sleep(5_000)
  site.world.trace(`${witness.id} has returned`)
  for (const item of held) {
    if (!(await isIntact(witness, item))) fail('durability', `${witness.id} drops ${item.name}`)
  }
}

async function replace(life: Lifecycle, machine: Machine): Promise<void> {
  await remove(life.site, machine, life.random)
  await life.join(machine)
}

async function expectNoFounding(machine: Machine): Promise<void> {
  machine.start()
  await sleep(1_000)
  if (machine.fault?.message.includes('belongs to no cluster')) return
  fail('single-founding', `${machine.id} starts with an empty disk`)
}

function expectStop({ site }: Lifecycle, machine: Machine): Promise<void> {
  return site.until('reported-loss', () =>
    machine.fault?.message.includes('an older copy')
      ? undefined
      : `${machine.id} ${machine.fault?.message ?? 'goes on'}`,
  )
}

function expectReport({ site }: Lifecycle, machines: readonly Machine[], expected: RegExp) {
  return site.until('reported-loss', () => {
    const said = machines.flatMap((machine) => site.statusAt(machine) ?? []).map(describeWeakness)
    return expected.test(said.join()) ? undefined : `the status says: ${said}`
  })
}
