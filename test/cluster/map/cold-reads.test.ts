/** The map on a disk whose reads complete when the test says so. */
import { randomUUID } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { hex, text, utf8 } from '../../../src/base/bytes.ts'
import { readLocal } from '../../../src/base/peek.ts'
import { partitionOf } from '../../../src/cluster/map/partitioning.ts'
import { eventually } from './host-world.ts'
import { MapWorld } from './map-world.ts'

const PARTITION = partitionOf('s', 'p')

/** Too large for a write to leave it in the entry cache. */
const LARGE = 'x'.repeat(2_000)

let world: MapWorld

beforeEach(async () => {
  world = await MapWorld.open()
})

afterEach(() => world.stop())

const space = (place: number) => world.map(place).space('s')

function write(sortKey: string, value: string, condition?) {
  const operation = { kind: 'put', sortKey, value: utf8(value), ...(condition && { condition }) }
  return space(1).write('p', [operation], { requestId: randomUUID() })
}

/** Holds the node's next prefetch until the returned function is called. */
function holdNextPrefetch(place: number): () => void {
  const { promise, resolve } = Promise.withResolvers<void>()
  vi.spyOn(world.disk(place), 'prefetch').mockReturnValueOnce(promise)
  return resolve
}

/** Returns the keys that the node reads during `work` without having prefetched them. */
async function blockingReads(place: number, work: () => Promise<unknown>): Promise<string[]> {
  const engine = world.engine(place)
  const [get, prefetch] = [engine.get.bind(engine), engine.prefetch.bind(engine)]
  const loaded = new Set<string>()
  const blocking: string[] = []
  vi.spyOn(world.disk(place), 'prefetch').mockImplementation(() => nextTurn())
  vi.spyOn(engine, 'prefetch').mockImplementation((keys) =>
    prefetch(keys)?.then(() => {
      for (const key of keys) loaded.add(hex(key))
    }),
  )
  vi.spyOn(engine, 'get').mockImplementation((key) => {
    if (!loaded.has(hex(key))) blocking.push(hex(key))
    return get(key)
  })
  await work()
  return blocking
}

test('an isolated node finds its committed entries on a cold disk', async () => {
  await write('location', 'record')
  await write('record', LARGE)
  await write('later', 'tells the followers what is committed')
  const committed = () => world.map(2).replicas.opened(PARTITION).committed
  await eventually(() => expect(committed().seq).toBeGreaterThanOrEqual(3))
  world.kill(1)
  world.kill(3)
  const followLocation = () => {
    const location = space(2).peek('p', 'location')
    return location && space(2).peek('p', text(location.value))
  }
  const blocking = await blockingReads(2, async () => {
    expect(text((await space(2).withoutBlocking(followLocation)).value)).toBe(LARGE)
    expect(await readLocal(space(2), 'p', 'missing')).toBeUndefined()
  })
  expect(blocking).toEqual([])
})

test('a plain peek does not wait for a prefetch of the same entry', async () => {
  await write('k', LARGE)
  const release = holdNextPrefetch(1)
  const waiting = readLocal(space(1), 'p', 'k')
  expect(text(space(1).peek('p', 'k').value)).toBe(LARGE)
  release()
  expect(text((await waiting).value)).toBe(LARGE)
})

test('a read that waits for the disk returns what was written meanwhile', async () => {
  await write('k', LARGE)
  const release = holdNextPrefetch(1)
  const reading = readLocal(space(1), 'p', 'k')
  await space(1).write('p', [{ kind: 'delete', sortKey: 'k' }], { requestId: randomUUID() })
  release()
  expect(await reading).toBeUndefined()
})

test('a write does not overtake an earlier write that waits for the disk', async () => {
  await write('other', 'opens the partition')
  const release = holdNextPrefetch(1)
  const writes = [write('k', 'first', 'absent'), write('k', 'second')]
  await nextTurn()
  release()
  expect(await Promise.all(writes)).toMatchObject([{ ok: true }, { ok: true }])
  expect(text((await space(1).get('p', 'k')).value.value)).toBe('second')
})

test('reads, conditions and incremental exports prefetch all that they read', async () => {
  const query = { spaces: [], isInverted: true, since: undefined, after: undefined }
  const { transfer } = world.map(1)
  await write('a', LARGE)
  const since = (await transfer.cursor(PARTITION)).value
  for (const sortKey of ['b', 'c', 'd']) await write(sortKey, LARGE)
  const blocking = await blockingReads(1, async () => {
    expect(await space(1).get('p', 'a')).toMatchObject({ ok: true })
    expect(await write('b', '', 'absent')).toMatchObject({ error: { kind: 'conflict' } })
    const page = await transfer.page(PARTITION, { ...query, since })
    expect(page.value).toMatchObject({ isUpdate: true, entries: { length: 3 } })
  })
  expect(blocking).toEqual([])
})
