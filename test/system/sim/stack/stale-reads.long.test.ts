/** What `peek` finds on one of three nodes that has missed writes, in virtual time. */
import { expect, test } from 'vitest'
import { text, utf8 } from '../../../../src/base/bytes.ts'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { World } from '../world.ts'
import type { Machine } from './machine.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'

const KEYS = Array.from({ length: 30 }, (_, at) => `key ${at}`)

async function writeAll(machine: Machine, value: string): Promise<void> {
  const put = { kind: 'put', sortKey: 'file', value: utf8(value) } as const
  const written = await machine.call(({ map }) =>
    Promise.all(
      KEYS.map((key) => map.space('files').write(key, [put], { requestId: key + value })),
    ),
  )
  expect(written.filter(({ ok }) => !ok)).toEqual([])
}

/** The distinct values, with `none` for keys that send a reader to the primary. */
function peekAll(machine: Machine): string[] {
  const found = machine.ask(({ map }) => KEYS.map((key) => map.space('files').peek(key, 'file')))
  return [...new Set(found.map((entry) => (entry ? text(entry.value) : 'none')))]
}

async function expectCatchUp(machine: Machine): Promise<void> {
  for (let waitedMs = 0; peekAll(machine).join() !== 'new'; waitedMs += 5) {
    expect(peekAll(machine)).not.toContain('old')
    expect(waitedMs).toBeLessThan(20_000)
    await sleep(5)
  }
}

async function onThreeNodes(scenario: (site: Site, ...machines: Machine[]) => Promise<void>) {
  const site = new Site(new World(new Random(SEED)), 3)
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    await writeAll(site.machines[0]!, 'old')
    // A started node confirms its replicas in the background.
    await sleep(15_000)
    expect(site.machines.flatMap(peekAll)).toEqual(['old', 'old', 'old'])
    await scenario(site, ...site.machines)
  })
}

test('a paused node serves nothing that was replaced meanwhile', () =>
  onThreeNodes(async (_, writer, paused) => {
    paused.process.pause()
    await sleep(5_000)
    await writeAll(writer, 'new')
    paused.process.resume()
    await expectCatchUp(paused)
  }))

test('a paused node serves nothing old if it stalls again while it reconnects', () =>
  onThreeNodes(async ({ network }, writer, paused) => {
    paused.process.pause()
    await sleep(5_000)
    await writeAll(writer, 'new')
    network.isolated.add(paused.address)
    paused.process.resume()
    await sleep(500)
    paused.process.pause()
    await sleep(4_000)
    network.isolated.clear()
    paused.process.resume()
    await expectCatchUp(paused)
  }))

test('a paused node serves nothing old while slow peers reconnect', () =>
  onThreeNodes(async ({ network }, writer, paused) => {
    for (let stalls = 0; stalls < 3; stalls++) {
      writer.process.pause()
      await sleep(1_200)
      writer.process.resume()
      await sleep(800)
    }
    paused.process.pause()
    await sleep(15_000)
    await writeAll(writer, 'new')
    network.isolated.add(paused.address)
    paused.process.resume()
    for (let waitedMs = 0; waitedMs < 8_000; waitedMs += 100) {
      expect(peekAll(paused)).not.toContain('old')
      await sleep(100)
    }
    network.isolated.clear()
    await expectCatchUp(paused)
  }))

test('replicas that nobody reads become current too', () =>
  onThreeNodes(async (_, paused) => {
    paused.process.pause()
    await sleep(1_500)
    paused.process.resume()
    await sleep(15_000)
    expect(peekAll(paused)).toEqual(['old'])
  }))

test('an isolated node serves what it has, and only until it is ready again', () =>
  onThreeNodes(async ({ network }, writer, isolated) => {
    network.isolated.add(isolated.address)
    await sleep(5_000)
    await writeAll(writer, 'new')
    expect(peekAll(isolated)).toEqual(['old'])
    network.isolated.clear()
    while (!isolated.isReady) await sleep(1)
    await expectCatchUp(isolated)
  }))

test('until its tunnel opens, a node asks a primary behind a cut link through the third', () =>
  onThreeNodes(async ({ network }, writer, reader) => {
    network.cut = [writer.address, reader.address]
    await sleep(5_000)
    await writeAll(writer, 'new')
    await sleep(100)
    expect(peekAll(reader).sort()).toEqual(['new', 'none'])
    network.cut = []
    await expectCatchUp(reader)
  }))

test('reads stay local while the other nodes die', () =>
  onThreeNodes(async (_, reader, ...others) => {
    for (const other of others) {
      other.losePower()
      for (let waitedMs = 0; waitedMs < 5_000; waitedMs += 20) {
        expect(peekAll(reader)).toEqual(['old'])
        await sleep(20)
      }
    }
  }))
