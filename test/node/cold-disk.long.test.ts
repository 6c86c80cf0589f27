/**
 * A node as a process, on a disk whose reads wait until the test releases them.
 * @module-tag full-size
 */
import { hash } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { extname, join } from 'node:path'
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
} from 'vitest'
import { utf8 } from '../../src/base/bytes.ts'
import { concurrently } from '../../src/base/concurrently.ts'
import { openLevelStore } from '../../src/storage/level.disk.ts'
import { uploadsOf } from '../maven/module-deploy.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { canMountSlowDisk, type HeldRead, SlowDisk } from '../support/fixture/slow-disk.ts'
import { seededBytes } from '../support/twin/random.ts'

/** Enough for the value file to be far larger than what the kernel reads ahead. */
const MODULES = 300

/** So slow that the node then expects slow reads for as long as it ever does. */
const FIRST_READ_MS = 500
const READ_MS = 50

const READS = 'aether_disk_read_duration_seconds'

/** Every tenth jar is stored as a chunk, and the others in a value file. */
const jarOf = (module: number) => seededBytes(module, module % 10 === 1 ? 100_000 : 30_000)
const jarPathOf = (module: number) => `com/acme/m${module}/1.0/m${module}-1.0.jar`

let disk: SlowDisk
let data: string
let server: Server

async function request(path: string, init?: RequestInit): Promise<Uint8Array> {
  const response = await fetch(`${server.url}/repository/${path}`, init)
  expect(response.ok, `${path}: ${response.status}`).toBe(true)
  return response.bytes()
}

async function deploy(module: number, version: string): Promise<void> {
  const jar = jarOf(module)
  const uploads = uploadsOf({ groupId: 'com.acme', artifactId: `m${module}`, version, jar })
  for (const [path, body] of uploads) await request(`releases/${path}`, { method: 'PUT', body })
}

async function download(module: number): Promise<void> {
  const bytes = await request(`public/${jarPathOf(module)}`)
  expect(Buffer.compare(bytes, jarOf(module))).toBe(0)
}

async function metric(series: string): Promise<number> {
  const metrics = await (await fetch(`${server.url}/metrics`)).text()
  return Number(metrics.split(`\n${series} `)[1]?.split('\n')[0])
}

/**
 * Holds each read of `work` until a file from memory has been downloaded. Returns the folders of
 * the data directory that were read.
 */
async function readWhileServing(work: () => Promise<unknown>): Promise<string[]> {
  const held: HeldRead[] = []
  let serving = Promise.resolve()
  disk.onHeld = (read) => {
    held.push(read)
    serving = serving.then(async () => {
      // That download would never end.
      if (read.threadId !== server.pid) await download(0)
      await disk.release()
    })
  }
  await disk.hold()
  await work().finally(() => disk.resume())
  await serving
  expect(held.filter(({ threadId }) => threadId === server.pid)).toEqual([])
  return held.map(({ path }) => path.split('/')[2])
}

describe('a file in memory is served while the disk holds the reads', {
  skip: !canMountSlowDisk,
}, () => {
  beforeAll(async () => {
    disk = await SlowDisk.mount(temporaryDirectory())
    data = join(disk.directory, 'data')
    server = await startServer({ data, controlsJobs: true })
    await concurrently(Array(MODULES).keys(), 16, (module) => deploy(module, '1.0'))
    // Otherwise the next start indexes the jars, and so has them in memory.
    await server.settle()
    await server.stop()
    // This start moves LevelDB's log into a table.
    await (await startServer({ data })).stop()
  }, 300_000)

  beforeEach(async () => {
    server = await startServer({ data, controlsJobs: true })
    for (let count = 0; count < 5; count++) await download(0)
    // The jobs after a start read so much from the page cache that the disk would look fast.
    await server.settle()
    await disk.evict('data/values')
    await disk.evict('data/chunks')
    // Only a slow read tells the node that its disk is slow, so this read may block.
    await disk.delay(FIRST_READ_MS)
    await download(1)
    await disk.delay(READ_MS)
  }, 300_000)

  afterEach(async () => {
    await disk.delay(0)
    await server.kill()
  })

  afterAll(() => disk?.close())

  test('of downloads, which the metrics show', async () => {
    const modules = [11, 21, 40, 80, 120, 160, 200, 240, 280]
    const folders = await readWhileServing(async () => {
      for (const module of modules) await download(module)
    })
    expect(folders).toEqual(expect.arrayContaining(['values', 'chunks']))
    const fastReads = await metric(`${READS}_bucket{le="0.03",thread="pool"}`)
    expect(await metric(`${READS}_count{thread="pool"}`)).toBeGreaterThan(fastReads + 9)
    expect(await metric('aether_memory_cache_reads_total{result="hit"}')).toBeGreaterThan(0)
    expect(await metric('aether_memory_cache_reads_total{result="miss"}')).toBeGreaterThan(9)
  })

  test('of deploys', async () => {
    const folders = await readWhileServing(async () => {
      for (const module of [31, 60, 141, 220]) {
        await deploy(module, '2.0')
        // The node has to read the jar to check this.
        const body = hash('sha512', jarOf(module))
        await request(`releases/${jarPathOf(module)}.sha512`, { method: 'PUT', body })
      }
    })
    expect(folders).toContain('values')
  })
})

// A node's jobs read all tables of so small a repository at its start, so this uses the store alone.
test("LevelDB's tables are read in the pool, and a following get needs no disk", {
  skip: !canMountSlowDisk,
}, async () => {
  const slowDisk = await SlowDisk.mount(temporaryDirectory())
  onTestFinished(() => slowDisk.close())
  const directory = join(slowDisk.directory, 'engine')
  await mkdir(directory)
  const puts = Array.from({ length: 10_000 }, (_, n) => {
    return { kind: 'put', key: utf8(`k${n}`), value: seededBytes(n, 500) } as const
  })
  const writer = await openLevelStore(directory)
  await writer.write(puts, { sync: true })
  await writer.compact(utf8('a'), utf8('z'))
  await writer.close()
  const store = await openLevelStore(directory)
  await slowDisk.evict()
  const held: HeldRead[] = []
  slowDisk.onHeld = (read) => {
    held.push(read)
    void slowDisk.release()
  }
  const { key, value } = puts[5_000]
  await slowDisk.hold()
  await store.prefetch([key])
  await slowDisk.resume()
  expect(held.map(({ path }) => extname(path))).toContain('.ldb')

  await slowDisk.delay(10_000)
  const startMs = performance.now()
  expect(Buffer.compare(store.get(key), value)).toBe(0)
  expect(performance.now() - startMs).toBeLessThan(10_000)
  await slowDisk.delay(0)
  await store.close()
})
