/**
 * Three nodes in virtual time, one of them behind a link of 4 Mbit/s.
 * @module-tag full-size
 */
import { expect, test } from 'vitest'
import type { Digest, RequestId } from '../../../../src/base/ids.ts'
import type { Cluster } from '../../../../src/cluster/cluster.driver.ts'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { World } from '../world.ts'
import { chunkPath, type Machine } from './machine.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import { SlowLink } from './slow-link.ts'

const MB = 1_000_000

/** Heartbeats, takeovers and headers cross the link too. */
const OVERHEAD = 1.45

type Scene = { site: Site; fast: Machine; slow: Machine; slowDown(): SlowLink }

async function onThreeNodes(scenario: (scene: Scene) => Promise<void>) {
  const site = new Site(new World(new Random(SEED)), 3)
  const [fast, , slow] = site.machines as [Machine, Machine, Machine]
  const slowDown = () => {
    site.network.slowLink = new SlowLink(site.world, slow.address, 4 * MB)
    return site.network.slowLink
  }
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    await scenario({ site, fast, slow, slowDown })
  })
}

function writeControl({ control }: Cluster, key: string, id: string, sizeBytes: number) {
  const put = { kind: 'put', key: `user/${key}`, value: id.padEnd(sizeBytes, '.') } as const
  return control.write([put], { requestId: id as RequestId })
}

function writeRecord({ map }: Cluster, key: string, sortKey: string, sizeBytes: number) {
  const put = { kind: 'put', sortKey, value: Buffer.alloc(sizeBytes, sortKey) } as const
  return map.space('slow').write(key, [put], { requestId: `${key} ${sortKey}` as RequestId })
}

async function writeBlob({ blobs }: Cluster, name: string, sizeBytes: number) {
  async function* bytes() {
    yield Buffer.alloc(sizeBytes, `${name};`)
  }
  return blobs.put(bytes())
}

/** Runs `count` writes, all at once or in turn, and expects each to succeed. */
async function writeAll<T extends { ok: boolean }>(
  machine: Machine,
  count: number,
  write: (cluster: Cluster, at: number) => Promise<T>,
  order: 'together' | 'in turn' = 'in turn',
): Promise<T[]> {
  const writes: Promise<T | undefined>[] = []
  for (let at = 0; at < count; at++) {
    writes.push(machine.call((cluster) => write(cluster, at)))
    if (order === 'in turn') await writes.at(-1)
  }
  const results = await Promise.all(writes)
  expect(results.filter((result) => !result?.ok)).toEqual([])
  return results as T[]
}

function expectOnce({ carriedBytes }: SlowLink, sizeBytes: number) {
  expect(carriedBytes.in).toBeGreaterThan(sizeBytes)
  expect(carriedBytes.in).toBeLessThan(OVERHEAD * sizeBytes)
}

test('a node fetches the decisions that it has missed once', () =>
  onThreeNodes(async ({ site, fast, slow, slowDown }) => {
    slow.kill()
    await writeAll(fast, 200, (cluster, at) => writeControl(cluster, 'key', `${at}`, 50_000))
    const link = slowDown()
    slow.start()
    await site.untilFullStrength()
    expectOnce(link, 10 * MB)
  }))

test('large control writes succeed when the quorum needs the slow link', () =>
  onThreeNodes(async ({ site, fast, slowDown }) => {
    site.machines[1]!.kill()
    await sleep(10_000)
    const link = slowDown()
    await writeAll(fast, 40, (cluster, at) => writeControl(cluster, 'key', `${at}`, 60_000))
    // A batch is forwarded, and is part of its proposal.
    expect(link.carriedBytes.in).toBeLessThan(2 * OVERHEAD * 40 * 60_000)
  }))

test.each([
  { keys: 24, entries: 10, sizeBytes: 50_000 },
  { keys: 2, entries: 300, sizeBytes: 20_000 },
  { keys: 300, entries: 1, sizeBytes: 40_000 },
  { keys: 24, entries: 2, sizeBytes: 250_000 },
])('a node fetches the records that it has missed once: %o', ({ keys, entries, sizeBytes }) =>
  onThreeNodes(async ({ site, fast, slow, slowDown }) => {
    slow.kill()
    await writeAll(fast, keys * entries, (cluster, at) =>
      writeRecord(cluster, `key ${at % keys}`, `${at}`, sizeBytes),
    )
    const link = slowDown()
    slow.start()
    await site.untilFullStrength()
    await sleep(30_000)
    expectOnce(link, keys * entries * sizeBytes)
  }),
)

test('a new primary fetches the latest history over the slow link', () =>
  onThreeNodes(async ({ site, fast, slow, slowDown }) => {
    const write = (cluster: Cluster, at: number) =>
      writeRecord(cluster, `key ${at % 12}`, `${at}`, 250_000)
    slow.kill()
    await writeAll(fast, 48, write)
    site.machines[1]!.kill()
    const link = slowDown()
    slow.start()
    for (let at = 0; at < 12; at++) {
      await site.until('progress', async () => {
        const read = await fast.call(({ map }) => map.space('slow').get(`key ${at}`, 'absent'))
        return read?.ok ? undefined : `key ${at} is unavailable`
      })
    }
    expectOnce(link, 12 * MB)
  }))

test('a node fetches the chunks that it has missed once', () =>
  onThreeNodes(async ({ site, fast, slow, slowDown }) => {
    slow.kill()
    const blobs = await writeAll(fast, 12, (cluster, at) => writeBlob(cluster, `${at}`, MB))
    const link = slowDown()
    slow.start()
    for (const blob of blobs) await untilChunkIsAt(site, slow, blob.ok ? blob.value.digest : '')
    expectOnce(link, 12 * MB)
  }))

test('many uploads at once all succeed, and repeat few chunks', () =>
  onThreeNodes(async ({ slow, slowDown }) => {
    const link = slowDown()
    const write = (cluster: Cluster, at: number) => writeBlob(cluster, `${at}`, 0.75 * MB)
    expect(await writeAll(slow, 16, write, 'together')).toHaveLength(16)
    await sleep(30_000)
    // The slower replica may fetch a chunk whose copy is still waiting.
    expect(link.carriedBytes.out).toBeLessThan(3 * 12 * MB)
  }))

function untilChunkIsAt(site: Site, machine: Machine, digest: string): Promise<void> {
  return site.until('progress', async () =>
    (await machine.disk.exists(chunkPath(digest as Digest))) ? undefined : 'a chunk is missing',
  )
}
