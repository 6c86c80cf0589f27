/**
 * Single links that are cut while clients write, withdraw and read, in virtual time.
 * @module-tag full-size
 */
import { expect, test } from 'vitest'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { MILLISECOND, World } from '../world.ts'
import type { Machine } from './machine.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import type { VirtualNetwork } from './sockets.ts'
import { Withdrawals } from './withdrawals.ts'
import { problemOf, storeBlob, storeRecord, Workload } from './workload.ts'

/** Each cuts the link from `a` to `b`, and returns the directions that then need a tunnel. */
const CUTS = {
  'both ways'(network: VirtualNetwork, a: Machine, b: Machine) {
    network.cut = [a.address, b.address]
    return [`${a.id} ${b.id}`, `${b.id} ${a.id}`]
  },
  'one way'(network: VirtualNetwork, a: Machine, b: Machine) {
    network.firewall = { from: a.address, to: b.address, drops: 'all' }
    return [`${a.id} ${b.id}`]
  },
  'for large packets'(network: VirtualNetwork, a: Machine, b: Machine) {
    network.firewall = { from: a.address, to: b.address, drops: 'large' }
    return [`${a.id} ${b.id}`]
  },
}

function heal(network: VirtualNetwork): void {
  network.cut = []
  network.firewall = undefined
}

/** Runs the scenario on the machines in a random order. No write may be lost, and no answer old. */
async function underLoad(
  count: number,
  scenario: (site: Site, workload: Workload, machines: Machine[]) => Promise<void>,
) {
  const site = new Site(new World(new Random(SEED)), count)
  const { random } = site.world
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    await sleep(3_000)
    const withdrawals = new Withdrawals(site)
    const workload = new Workload(site)
    const played = scenario(site, workload, random.split('order').shuffled(site.machines))
    await Promise.all([
      withdrawals.run(random.split('withdrawals')),
      played.then(() => withdrawals.stop()),
    ])
    expect(withdrawals.withdrawals).toBeGreaterThan(10)
    await site.untilFullStrength()
    await workload.readEverywhere()
  })
}

/** The links that `machine` does not report as up, each with its relay. */
function faultsAt(machine: Machine): string[] {
  const links = machine.ask(({ members }) => members.links())
  return links
    .filter(({ state }) => state !== 'up')
    .map(({ from, to, through }) => `${from} ${to}${through ? '' : ' without a relay'}`)
    .sort()
}

function relayOf(from: Machine, to: Machine) {
  const links = from.ask(({ members }) => members.links())
  return links.find((link) => link.from === from.id && link.to === to.id).through
}

/** Stores, withdraws and reads at each machine, often enough to meet every set of replicas. */
async function expectQuickRequests({ world }: Site, machines: readonly Machine[]): Promise<void> {
  for (let round = 0; round < 30; round++) {
    for (const machine of machines) {
      const startUs = world.now
      const name = `${machine.id} at ${startUs}`
      const outcome = await machine.call(async (cluster) => {
        const items = [await storeRecord(cluster, name), await storeBlob(cluster, name)]
        const { ok } = await cluster.lease.withdraw('files', [name])
        return [ok, ...(await Promise.all(items.map((item) => item && problemOf(cluster, item))))]
      })
      expect([machine.isReady, outcome]).toEqual([true, [true, 'none', 'none']])
      expect((world.now - startUs) / MILLISECOND).toBeLessThan(1_000)
    }
  }
}

const CASES = [
  ['both ways', 'three nodes', 3, 0],
  ['one way', 'three nodes', 3, 0],
  ['for large packets', 'three nodes', 3, 0],
  ['one way', 'five nodes', 5, 0],
  ['both ways', 'five nodes with one off', 5, 1],
] as const

test.each(CASES)('a link that is cut %s stops nothing on %s', (cut, _, count, offCount) =>
  underLoad(count, async (site, workload, machines) => {
    const { network, world } = site
    const off = machines.splice(0, offCount)
    for (const machine of off) machine.losePower()
    await sleep(5_000)
    const [a, b] = machines
    const tunnels = CUTS[cut](network, a, b).sort()
    // A link that drops only large packets fails only while it gets some.
    const uploads = async () => {
      for (let seconds = 0; seconds < 20; seconds++) {
        void a.call((cluster) => storeBlob(cluster, `upload ${seconds}`))
        await sleep(1_000)
      }
    }
    await Promise.all([uploads(), workload.write(20, world.random.split('during'))])
    for (const machine of machines) expect(faultsAt(machine)).toEqual(tunnels)

    for (const machine of machines) machine.warnings.length = 0
    await expectQuickRequests(site, machines)
    await sleep(10_000)
    heal(network)
    const isDirect = () => machines.every((machine) => faultsAt(machine).length === 0)
    for (let rounds = 0; !isDirect(); rounds++) {
      expect(rounds).toBeLessThan(50)
      await expectQuickRequests(site, [a, b])
    }
    await sleep(5_000)
    expect(isDirect()).toBe(true)
    const aboutLinks = /unreachable|directly|no contact|is down|clone|rejected/
    const warnings = machines.flatMap((machine) => machine.warnings)
    expect(warnings.filter((line) => aboutLinks.test(line))).toEqual([])
    for (const machine of off) machine.start()
  }),
)

test('a tunnel moves to another relay when its own loses power', () =>
  underLoad(5, async (site, workload, [a, b, ...others]) => {
    const tunnels = CUTS['both ways'](site.network, a, b).sort()
    await workload.write(20, site.world.random.split('during'))
    const relay = others.find(({ id }) => id === relayOf(a, b))
    relay.losePower()
    await sleep(6_000)
    expect(faultsAt(a)).toEqual(tunnels)
    expect(relayOf(a, b)).not.toBe(relay.id)
    await expectQuickRequests(site, [a, b])
    heal(site.network)
    relay.start()
  }))

test('a node that restarts behind a cut link gets its tunnels back', () =>
  underLoad(3, async (site, workload, [a, b, c]) => {
    CUTS['both ways'](site.network, a, b)
    await workload.write(20, site.world.random.split('during'))
    a.kill()
    await sleep(5_000)
    a.start()
    await sleep(20_000)
    expect([relayOf(a, b), relayOf(b, a)]).toEqual([c.id, c.id])
    await expectQuickRequests(site, [a, b, c])
    heal(site.network)
  }))

test('a node that is left with a minority of direct links is not ready, and has no tunnel', () =>
  underLoad(5, async (site, workload, [a, b, c, d, e]) => {
    const { network } = site
    CUTS['both ways'](network, a, b)
    CUTS['one way'](network, a, c)
    await workload.write(20, site.world.random.split('during'))
    await expectQuickRequests(site, [a, b, c])
    const dead = relayOf(a, b) === d.id ? e : d
    dead.losePower()
    await sleep(10_000)
    expect([a.isReady, relayOf(a, b), relayOf(a, c)]).toEqual([false, undefined, undefined])
    expect(b.ask((cluster) => cluster.network.isConnected(a.id))).toBe(false)
    heal(network)
    dead.start()
  }))
