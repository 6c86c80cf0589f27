/**
 * Three nodes in virtual time, of which some have a tenth of a core.
 * @module-tag full-size
 */
import { expect, test } from 'vitest'
import { STALLED_MESSAGE } from '../../../../src/cluster/membership/liveness.driver.ts'
import { FAILOVER_WAIT_MS, partitionsLed } from '../../../../src/cluster/partition/index.ts'
import { NOT_SERVING_MESSAGE } from '../../../../src/cluster/takeover-log.driver.ts'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { MILLISECOND, World } from '../world.ts'
import type { Machine } from './machine.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import { SlowCpu } from './slow-cpu.ts'
import { readFailureOf, Workload } from './workload.ts'

const READ_INTERVAL_MS = 200

/** Several stalls of every slow node, after which the others know that it is slow. */
const ONSET_SECONDS = 20
const SLOW_SECONDS = 60

async function onThreeNodes(scenario: (site: Site, workload: Workload) => Promise<void>) {
  const site = new Site(new World(new Random(SEED)), 3)
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    const workload = new Workload(site)
    await workload.write(10, site.world.random.split('first writes'))
    await site.untilFullStrength()
    await scenario(site, workload)
  })
}

function slowDown({ world }: Site, machines: readonly Machine[]): void {
  for (const machine of machines) machine.cpu = new SlowCpu(world.random.split(`cpu ${machine.id}`))
}

/** Reads stored items through random nodes while clients write. Resolves with the failed reads. */
async function readAndWrite(site: Site, workload: Workload, seconds: number) {
  const random = site.world.random.split(`load ${site.world.now}`)
  const stored = [...workload.acknowledged]
  const writing = workload.write(seconds, random.split('writes'))
  const { rows } = site.table
  const read = async (machine: Machine, item, startMs: number) => {
    const startUs = site.world.now
    const failure = await machine.call((cluster) => readFailureOf(cluster, item))
    expect(machine.cluster).toBeDefined()
    if (failure === undefined) return []
    const waitedMs = (site.world.now - startUs) / MILLISECOND
    const hasNewPrimary = site.table.rows[item.partition].primary !== rows[item.partition].primary
    return [{ ...failure, startMs, waitedMs, hasNewPrimary }]
  }
  const reads = []
  for (let elapsedMs = 0; elapsedMs < seconds * 1_000; elapsedMs += READ_INTERVAL_MS) {
    const item = random.pick(stored)
    reads.push(read(random.pick(site.machines), item, elapsedMs))
    await sleep(READ_INTERVAL_MS)
  }
  await writing
  return (await Promise.all(reads)).flat()
}

/**
 * Leaves out the 503s that the manual allows when all nodes begin to stall: a first long stall looks
 * like a failure, and a read of that node's partitions waits in vain for the failover.
 */
function exceptFirstFailover(failedReads) {
  const isAllowed = ({ kind, startMs, waitedMs, hasNewPrimary }) =>
    kind === 'unavailable' &&
    hasNewPrimary &&
    startMs < ONSET_SECONDS * 1_000 &&
    waitedMs >= FAILOVER_WAIT_MS
  return failedReads.filter((read) => !isAllowed(read))
}

async function failoverMs(site: Site, victim: Machine): Promise<number> {
  const startUs = site.world.now
  victim.losePower()
  while (partitionsLed(site.table).get(victim.id)) await sleep(20)
  return (site.world.now - startUs) / MILLISECOND
}

test.each([1, 2, 3])('reads succeed while %d nodes are slow', (count) =>
  onThreeNodes(async (site, workload) => {
    const slow = site.machines.slice(0, count)
    slowDown(site, slow)
    const failed = await readAndWrite(site, workload, ONSET_SECONDS + SLOW_SECONDS)
    expect(count === site.machines.length ? exceptFirstFailover(failed) : failed).toEqual([])
    for (const machine of slow) machine.cpu = undefined
    await site.untilFullStrength()
    await workload.readEverywhere()
  }),
)

test('slow nodes name their stalls, and accuse neither each other nor the network', () =>
  onThreeNodes(async (site, workload) => {
    slowDown(site, site.machines)
    const failedAtOnset = await readAndWrite(site, workload, ONSET_SECONDS)
    const atOnset = site.machines.flatMap(({ warnings }) => warnings.splice(0))
    const hasFailedOver = partitionsLed(site.table).size < site.machines.length
    // A node that has lost its partitions at the onset is slow in taking them back.
    const expected = hasFailedOver ? [STALLED_MESSAGE, NOT_SERVING_MESSAGE] : [STALLED_MESSAGE]
    const isExpected = (line) => expected.some((message) => line.includes(message))
    const failed = await readAndWrite(site, workload, SLOW_SECONDS)
    expect([...exceptFirstFailover(failedAtOnset), ...failed]).toEqual([])
    expect(atOnset.join('\n')).not.toContain('MTU')
    for (const machine of site.machines) {
      expect(machine.warnings.filter((line) => !isExpected(line))).toEqual([])
      expect(machine.warnings.length).toBeGreaterThan(0)
      for (const { state, vitals } of site.statusAt(machine).members) {
        expect(state).toBe('up')
        expect(vitals.stalls.longestMs).toBeGreaterThan(1_000)
      }
    }
  }))

test('nodes that begin to stall together keep their connections to the slowest', () =>
  onThreeNodes(async ({ machines }) => {
    const stallsMs = [600, 600, 4_000]
    for (const { warnings } of machines) warnings.length = 0
    await Promise.all(
      machines.map(async ({ process }, index) => {
        process.pause()
        await sleep(stallsMs[index])
        process.resume()
      }),
    )
    await sleep(10_000)
    const warnings = machines.flatMap((machine) => machine.warnings)
    expect(warnings.filter((line) => line.startsWith('a node is unreachable'))).toEqual([])
  }))

test('the recovery from a stall causes no burst of traffic', () =>
  onThreeNodes(async ({ network, machines: [stalled] }) => {
    const bytesDuring = async (work: () => Promise<void>) => {
      const before = network.deliveredBytes
      await work()
      return network.deliveredBytes - before
    }
    const idleBytes = await bytesDuring(() => sleep(20_000))
    const stalledBytes = await bytesDuring(async () => {
      for (let stalls = 0; stalls < 10; stalls++) {
        stalled.process.pause()
        await sleep(1_200)
        stalled.process.resume()
        await sleep(800)
      }
    })
    expect(stalledBytes / idleBytes).toBeLessThan(1.2)
  }))

test('a slow node that dies is replaced within three seconds if the others are fast', () =>
  onThreeNodes(async (site) => {
    const [victim] = site.machines
    for (let stalls = 0; stalls < 5; stalls++) {
      victim.process.pause()
      await sleep(1_500)
      victim.process.resume()
      await sleep(500)
    }
    expect(await failoverMs(site, victim)).toBeLessThan(3_000)
  }))

test('slow nodes replace a node that dies', () =>
  onThreeNodes(async (site, workload) => {
    slowDown(site, site.machines)
    await readAndWrite(site, workload, ONSET_SECONDS)
    const [victim, ...others] = site.machines
    victim.losePower()
    await site.until('progress', () =>
      partitionsLed(site.table).get(victim.id) ? 'the dead node still leads' : undefined,
    )
    for (const machine of others) machine.cpu = undefined
    victim.cpu = undefined
    victim.start()
    await site.untilFullStrength()
    await workload.readEverywhere()
  }))
