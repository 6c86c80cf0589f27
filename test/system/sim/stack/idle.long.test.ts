/**
 * A cluster whose nodes rest between heartbeats, in virtual time.
 * @module-tag full-size
 */
import { expect, test, vi } from 'vitest'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { MILLISECOND, World } from '../world.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'

async function whenIdle(scenario: (site: Site) => Promise<void>) {
  const site = new Site(new World(new Random(SEED)), 3)
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    await sleep(30_000)
    await scenario(site)
  })
}

const leads = (site: Site, { id }) => site.table.rows.some(({ primary }) => primary === id)

test('an idle node ticks once for each heartbeat, and keeps its read lease', () =>
  whenIdle(async ({ machines: [machine] }) => {
    const ticks = vi.spyOn(machine.cluster.members.roles.liveness, 'tick')
    for (let ms = 0; ms < 10_000; ms += 50) {
      expect(machine.ask(({ lease }) => lease.isHeld)).toBe(true)
      await sleep(50)
    }
    expect(ticks.mock.calls.length).toBeLessThanOrEqual(51)
  }))

test('a pause of two seconds causes no failover, whenever it begins', () =>
  whenIdle(async (site) => {
    const { version } = site.table
    const [machine] = site.machines
    for (let offsetMs = 0; offsetMs < 200; offsetMs += 40) {
      machine.process.pause()
      await sleep(2_000)
      machine.process.resume()
      // Until the stall is forgotten, it would lengthen the timeouts.
      await sleep(70_000 + offsetMs)
    }
    expect(site.table.version).toBe(version)
  }))

test.for([0, 70, 140])('a silent node leads nothing after three seconds (+%i ms)', (offsetMs) =>
  whenIdle(async (site) => {
    const [machine] = site.machines
    await sleep(offsetMs)
    const startUs = site.world.now
    machine.losePower()
    while (leads(site, machine)) await sleep(10)
    expect(site.world.now - startUs).toBeLessThan(3_000 * MILLISECOND)
  }),
)
