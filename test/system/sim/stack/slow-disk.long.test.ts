/**
 * Three nodes in virtual time, with disks on which each sync takes three seconds.
 * @module-tag full-size
 */
import { expect, test } from 'vitest'
import { partitionsLed } from '../../../../src/cluster/partition/index.ts'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { World } from '../world.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import { Workload } from './workload.ts'

const SYNC_MS = 3_000

async function onThreeNodes(scenario: (site: Site, workload: Workload) => Promise<void>) {
  const site = new Site(new World(new Random(SEED)), 3)
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    await sleep(5_000)
    await scenario(site, new Workload(site))
  })
}

test.each([0, 2])('a slow disk of node %d fails no write through any node', (at) =>
  onThreeNodes(async (site, workload) => {
    const slow = site.machines[at]!
    const led = () => partitionsLed(site.table!).get(slow.id) ?? 0
    slow.syncDelayMs = SYNC_MS
    await workload.write(25, site.world.random.split('writes'))
    expect(workload.unacknowledged).toBe(0)
    expect(led()).toBe(0)
    expect(slow.notReadyReason()).toBeUndefined()
    slow.syncDelayMs = 0
    await site.until('progress', () => (led() > 300 ? undefined : 'it does not lead again'))
    await site.untilFullStrength()
    await workload.readEverywhere()
  }),
)

test('nothing moves when all disks are slow', () =>
  onThreeNodes(async (site, workload) => {
    const { version } = site.table!
    for (const machine of site.machines) machine.syncDelayMs = SYNC_MS
    await workload.write(25, site.world.random.split('writes'))
    for (const machine of site.machines) machine.syncDelayMs = 0
    await site.untilFullStrength()
    expect(site.table?.version).toBe(version)
    await workload.readEverywhere()
  }))

test('nothing moves for a single sync of two seconds', () =>
  onThreeNodes(async (site) => {
    const { version } = site.table!
    const release = site.machines[0]!.hangDisk()
    await sleep(2_000)
    release()
    await sleep(15_000)
    expect(site.table?.version).toBe(version)
  }))
