/**
 * The part of `npm run bench -- data` about the map: what a node fetches after it has missed writes
 * of a large partition, and what a listing costs after many keys have come and gone. Three maps on
 * LevelDB in this process, over a network in memory that counts every byte.
 */
import assert from 'node:assert/strict'
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../../../src/base/concurrently.ts'
import { showBytes } from '../../../src/base/quantity.ts'
import { openReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { partitionOf } from '../../../src/cluster/map/partitioning.ts'
import { localDisk } from '../../../src/storage/disk.ts'
import { openLevelStore } from '../../../src/storage/level.disk.ts'
import { openStorage } from '../../../src/storage/storage.disk.ts'
import { NetworkTwin } from '../../support/twin/network.ts'
import type { Outcome } from './bench.ts'
import { table } from './report.ts'

const NODES = ['n1', 'n2', 'n3']
const PARTITION = partitionOf('bench', 'p')
const ROW = { replicas: NODES, primary: 'n1', epoch: 1 }

/** A POM. The missed writes are a millionth of the size in number: 1,000 for 1 GB. */
const VALUE_BYTES = 4_000
const BYTES_PER_MISSED_WRITE = 1e6
/** Fewer would still be in the log. */
const MISSED_WRITES_MIN = 200
const FETCHED_RATIO_MAX = 0.01

const DELETED_KEYS = 40_000

export async function measureMap(scratch: string, sizeBytes: number): Promise<Outcome> {
  const directory = join(scratch, 'maps')
  mkdirSync(directory)
  const network = new NetworkTwin()
  const open = (id: string) => openNode(id, join(directory, id), network)
  const nodes = await Promise.all(NODES.map(open))
  try {
    const space = nodes[0].map.space('bench')
    const listing = await measureListing(space)
    const count = Math.ceil(sizeBytes / VALUE_BYTES)
    await writeAll(space, count, (index) => put(index))
    await caughtUp(nodes[2], nodes[0])
    await nodes.pop().close()

    const missed = Math.max(MISSED_WRITES_MIN, Math.round(sizeBytes / BYTES_PER_MISSED_WRITE))
    for (let at = 0; at < missed; at++) await write(space, [put(Math.floor((at * count) / missed))])
    let [fetchedBytes, sentBytes] = [0, 0]
    network.observe = (from, to, payload) => {
      if (to === 'n3') fetchedBytes += payload.length
      if (from === 'n3') sentBytes += payload.length
    }
    const startMs = performance.now()
    nodes.push(await open('n3'))
    await caughtUp(nodes[2], nodes[0])
    const seconds = (performance.now() - startMs) / 1_000
    const ratio = fetchedBytes / sizeBytes
    const passed = ratio < FETCHED_RATIO_MAX
    const rows = [
      [
        'fetched',
        `${showBytes(fetchedBytes)}, ${(100 * ratio).toFixed(2)}%`,
        '< 1%',
        passed ? 'ok' : 'missed',
      ],
      ['sent', showBytes(sentBytes), '', ''],
      ['time', `${seconds.toFixed(1)} s`, '', ''],
    ]
    const text = [
      table(
        [
          `${missed} missed writes of a partition of ${showBytes(sizeBytes)}`,
          'measured',
          'bar',
          '',
        ],
        rows,
      ),
      table(
        ['listing an empty map', 'median'],
        Object.entries(listing).map(([when, ms]) => [when, `${ms.toFixed(1)} ms`]),
      ),
    ].join('\n')
    network.observe = () => undefined
    const check = await nodes[2].map.repair.verify()
    assert.deepEqual([check.checked, check.repaired, check.uncompared], [count, 0, 0])
    return { passed, text, report: { missed, fetchedBytes, sentBytes, seconds, listing } }
  } finally {
    for (const node of nodes) await node.close()
    rmSync(directory, { recursive: true })
  }
}

async function measureListing(space) {
  const list = async () => {
    const times = []
    for (let round = 0; round < 9; round++) {
      const startMs = performance.now()
      assert.deepEqual((await space.scan('p', '')).value.entries, [])
      times.push(performance.now() - startMs)
    }
    return times.sort((a, b) => a - b)[4]
  }
  const before = await list()
  await writeAll(space, DELETED_KEYS, (index) => put(index, 20))
  await writeAll(space, DELETED_KEYS, (index) => ({ kind: 'delete', sortKey: keyOf(index) }))
  await sleep(15_000)
  return { new: before, [`15 s after ${DELETED_KEYS} keys have come and gone`]: await list() }
}

async function openNode(self: string, directory: string, network: NetworkTwin) {
  const storage = await openStorage({ disk: localDisk, directory, openStore: openLevelStore })
  const cluster = {
    network: network.join(self),
    directory: {
      row: (number) => (number === PARTITION ? ROW : undefined),
      follow: (listener) => listener(),
    },
    relaysTo: () => [],
    expectsQuorum: () => true,
    isFirstDisk: true,
    setBehind: () => {},
  }
  const map = await openReplicatedMap({ ...storage, self, cluster })
  const close = async () => {
    network.kill(self)
    await map.close()
    await storage.close()
  }
  return { map, close }
}

async function caughtUp(node, primary): Promise<void> {
  const status = async ({ map }) => (await map.replicas.replica(PARTITION)).status()
  for (;;) {
    const [own, leading] = [await status(node), await status(primary)]
    if (own.isComplete && !own.isFetching && own.last.seq === leading.last.seq) return
    await sleep(20)
  }
}

function keyOf(index: number): string {
  return `com/acme/lib${index % 997}/${index}/lib-${index}.pom`
}

function put(index: number, valueBytes = VALUE_BYTES) {
  return { kind: 'put', sortKey: keyOf(index), value: randomBytes(valueBytes) }
}

function writeAll(space, count: number, operationOf: (index: number) => object): Promise<void> {
  const firsts = Array.from({ length: Math.ceil(count / 64) }, (_, batch) => 64 * batch)
  return concurrently(firsts, 8, (first) => {
    const length = Math.min(64, count - first)
    return write(
      space,
      Array.from({ length }, (_, at) => operationOf(first + at)),
    )
  })
}

async function write(space, operations: readonly object[]): Promise<void> {
  const written = await space.write('p', operations, { requestId: randomUUID() })
  assert(written.ok, JSON.stringify(written.error))
}
