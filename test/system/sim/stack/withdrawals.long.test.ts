/**
 * Searches for old answers after a withdrawal, in virtual time.
 * @module-tag full-size
 */
import { expect, test } from 'vitest'
import { LEASE_MS } from '../../../../src/cluster/read-lease/grants.ts'
import { rounds, SEED, seeds } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { MILLISECOND, World } from '../world.ts'
import { FAULTS } from './fault.ts'
import type { Machine } from './machine.ts'
import { CHANGES } from './operator.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import { SlowCpu } from './slow-cpu.ts'
import { Withdrawals } from './withdrawals.ts'

/** These faults need the stored items of `Workload`, or are forbidden by the manual. */
const LEFT_OUT = ['flipped-chunks', 'flipped-records', 'clone']

const KINDS = {
  ...FAULTS,
  async 'cut-link'({ site, victim, random }) {
    const other = random.pick(site.machines.filter((machine) => machine !== victim))
    site.network.cut = [victim.address, other.address]
    await sleep(random.skewed(500, 30_000))
    site.network.cut = []
  },
  async 'full-disk'({ victim, random }) {
    const free = fillDisk(victim)
    await sleep(random.int(8_000, 20_000))
    free()
  },
}

/** Leaves less than the node's reserve, and enough for the writes in progress. */
function fillDisk({ disk }: Machine): () => void {
  const { capacityBytes } = disk
  disk.capacityBytes = 40 * 1_024 ** 2
  return () => {
    disk.capacityBytes = capacityBytes
  }
}

async function onNodes(seed: number, count: number, scenario: (site: Site) => Promise<void>) {
  const site = new Site(new World(new Random(seed)), count)
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    await sleep(3_000)
    await scenario(site)
  })
}

async function underLoad(site: Site, scenario: () => Promise<void>): Promise<Withdrawals> {
  const load = new Withdrawals(site)
  const played = sleep(3_000).then(scenario)
  await Promise.all([load.run(site.world.random.split('load')), played.then(() => load.stop())])
  expect(load.withdrawals).toBeGreaterThan(10)
  expect(load.reads).toBeGreaterThan(200)
  return load
}

async function timeWithdrawalMs({ world }: Site, machine: Machine): Promise<number> {
  const startUs = world.now
  const withdrawn = await machine.call(({ lease }) => lease.withdraw('files', ['key']))
  expect(withdrawn.ok).toBe(true)
  return (world.now - startUs) / MILLISECOND
}

const mayAnswer = (machine: Machine) =>
  machine.call(async ({ lease }) => lease.isHeld || lease.renewed())

test.each(seeds(rounds(2, 8)))('seed %d gives no old answer under any fault', (seed) =>
  onNodes(seed, seed % 3 === 0 ? 5 : 3, async (site) => {
    const random = site.world.random.split('faults')
    const kinds = random.shuffled(Object.keys(KINDS).filter((kind) => !LEFT_OUT.includes(kind)))
    await underLoad(site, async () => {
      while (kinds.length > 0) {
        const victims = random.shuffled(site.machines)
        const faults = kinds.splice(0, random.int(1, 2)).map(async (kind, at) => {
          const own = random.split(kind)
          await sleep(own.int(0, 3_000))
          await KINDS[kind]({ site, victim: victims[at], random: own })
        })
        await Promise.all(faults)
        await site.untilFullStrength()
      }
      for (const change of ['add', 'drain', 'replace'] as const) {
        await CHANGES[change](site, random.split(change))
        await site.untilFullStrength()
      }
    })
  }),
)

test('nodes that are short of CPU refuse no request', () =>
  onNodes(SEED, 3, async (site) => {
    for (const machine of site.machines) {
      machine.cpu = new SlowCpu(site.world.random.split(`cpu ${machine.id}`))
    }
    const { refusals } = await underLoad(site, () => sleep(60_000))
    expect(refusals).toBe(0)
  }))

test.each([1, 2, 3])('with %d full disks, all nodes answer and confirm a withdrawal', (count) =>
  onNodes(SEED, 3, async (site) => {
    for (const machine of site.machines.slice(0, count)) fillDisk(machine)
    await sleep(30_000)
    for (const machine of site.machines) {
      expect(await mayAnswer(machine)).toBe(true)
      expect(await timeWithdrawalMs(site, machine)).toBeLessThan(100)
    }
  }),
)

test('a withdrawal waits for a silent node for one lease, and the next one does not', () =>
  onNodes(SEED, 3, async (site) => {
    const [writer, silent] = site.machines
    expect(await timeWithdrawalMs(site, writer)).toBeLessThan(100)
    silent.losePower()
    expect(await timeWithdrawalMs(site, writer)).toBeLessThan(1.2 * LEASE_MS)
    expect(await timeWithdrawalMs(site, writer)).toBeLessThan(100)
  }))

test('an isolated node waits, then refuses at once, and answers again when it reconnects', () =>
  onNodes(SEED, 3, async ({ machines: [isolated], network, world }) => {
    network.isolated.add(isolated.address)
    await sleep(LEASE_MS)
    const startUs = world.now
    expect(await mayAnswer(isolated)).toBe(false)
    expect((world.now - startUs) / MILLISECOND).toBeGreaterThan(4_000)
    expect(isolated.ask(({ lease }) => lease.hasFailed)).toBe(true)
    network.isolated.clear()
    while (!isolated.isReady) await sleep(1)
    expect(await mayAnswer(isolated)).toBe(true)
  }))

test('a machine whose monotonic clock stood still has no lease', () =>
  onNodes(SEED, 3, async ({ machines: [machine] }) => {
    expect(machine.ask(({ lease }) => lease.isHeld)).toBe(true)
    machine.wallOffsetMs = LEASE_MS
    expect(machine.ask(({ lease }) => lease.isHeld)).toBe(false)
    expect(await mayAnswer(machine)).toBe(true)
  }))
