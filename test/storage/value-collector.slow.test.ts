import { expect, test } from 'vitest'
import { utf8 } from '../../src/base/bytes.ts'
import { IDLE_CHECK_MS } from '../../src/storage/value-collector.ts'
import { SEED } from '../support/fixture/seed.ts'
import { VirtualClock } from '../support/twin/clock.ts'
import { DiskTwin } from '../support/twin/disk.ts'
import { openEngineTwin } from '../support/twin/engine.ts'
import { openLevelTwin } from '../support/twin/level.ts'
import { seededRandom } from '../support/twin/random.ts'

const VALUE_BYTES = 20_000
const keyOf = (number: number) => utf8(`key ${number}`)
const bytesOf = (number: number) => new Uint8Array(VALUE_BYTES).fill(number)
const put = (number: number) => ({ kind: 'put', key: keyOf(number), value: bytesOf(number) })
const remove = (number: number) => ({ kind: 'delete', key: keyOf(number) })
const upTo = (count: number) => Array.from({ length: count }, (_, number) => number)

/** An engine with 40 values in one file. */
async function open() {
  const clock = new VirtualClock()
  const { engine, disk } = await openEngineTwin(new DiskTwin(), { clock })
  await engine.commit(upTo(40).map(put))
  return { engine, disk, clock }
}

async function valuesOnDisk(disk: DiskTwin): Promise<number> {
  let sizeBytes = 0
  for (const name of await disk.list('/values')) {
    const file = await disk.open(`/values/${name}`, 'read')
    sizeBytes += await file.size()
    await file.close()
  }
  return sizeBytes / VALUE_BYTES
}

test.each([40, 15])('an idle engine gives back the space of %i deleted values', async (count) => {
  const { engine, disk, clock } = await open()
  await engine.commit(upTo(count).map(remove))
  await clock.advance(IDLE_CHECK_MS)
  await expect.poll(() => valuesOnDisk(disk)).toBe(40 - count)
  const { engine: again } = await openEngineTwin(disk.crash())
  for (const number of upTo(40).slice(count))
    expect(again.get(keyOf(number))).toEqual(bytesOf(number))
})

test('small values that are moved share their syncs', async () => {
  const clock = new VirtualClock()
  const { engine, disk } = await openEngineTwin(new DiskTwin(), { clock })
  const small = (number: number) => ({ ...put(number), value: bytesOf(number).subarray(0, 2_000) })
  await engine.commit(upTo(1_000).map(small))
  await engine.commit(upTo(500).map(remove))
  const stepsBefore = disk.steps
  await clock.advance(IDLE_CHECK_MS)
  await expect.poll(() => valuesOnDisk(disk)).toBe(50)
  expect(disk.steps - stepsBefore).toBeLessThan(100)
  const { engine: again } = await openEngineTwin(disk.crash())
  for (const number of upTo(1_000).slice(500)) {
    expect(again.get(keyOf(number))).toEqual(small(number).value)
  }
})

test('space is given back after a restart too', async () => {
  const { engine, disk } = await open()
  await engine.commit(upTo(40).map(remove))
  await engine.close()
  const clock = new VirtualClock()
  await openEngineTwin(disk, { clock })
  await clock.advance(IDLE_CHECK_MS)
  await expect.poll(() => valuesOnDisk(disk)).toBe(0)
})

test('a large engine does not read all keys right after a restart, but later', async () => {
  const { engine, disk } = await open()
  const value = new Uint8Array(10 * 1_024 * 1_024)
  for (const number of upTo(4)) await engine.commit([{ ...put(number), value }])
  await engine.commit(upTo(40).map(remove))
  await engine.close()
  const clock = new VirtualClock()
  await openEngineTwin(disk, { clock })
  await clock.advance(2 * IDLE_CHECK_MS)
  expect(await disk.list('/values')).toEqual(['1-0'])
  await clock.advance(10 * IDLE_CHECK_MS)
  await expect.poll(() => valuesOnDisk(disk)).toBe(0)
})

test('a busy engine waits, and a little garbage is not worth rewriting a file', async () => {
  const { engine, disk, clock } = await open()
  await engine.commit(upTo(2).map(remove))
  await clock.advance(3 * IDLE_CHECK_MS)
  for (let round = 0; round < 60; round++) await engine.commit([remove(round % 30)])
  await clock.advance(IDLE_CHECK_MS)
  expect(await disk.list('/values')).toEqual(['1-0'])
  await clock.advance(IDLE_CHECK_MS)
  await expect.poll(() => valuesOnDisk(disk)).toBe(10)
})

test('values that are written while the newest file is freed stay', async () => {
  const { engine, disk, clock } = await open()
  await engine.commit(upTo(40).map(remove))
  const later = upTo(20).map((number) => 100 + number)
  const writing = Promise.withResolvers()
  clock.after(IDLE_CHECK_MS, async () => {
    for (const number of later) await engine.commit([put(number)])
    writing.resolve()
  })
  await clock.advance(IDLE_CHECK_MS)
  await writing.promise
  await expect.poll(() => disk.list('/values')).not.toContain('1-0')
  for (const number of later) expect(engine.get(keyOf(number))).toEqual(bytesOf(number))
})

test('an engine that stays busy gives back space after two minutes', async () => {
  const { engine, disk, clock } = await open()
  await engine.commit(upTo(15).map(remove))
  for (let check = 0; check < 12; check++) {
    expect(await valuesOnDisk(disk)).toBe(40)
    for (const _ of upTo(60)) await engine.commit([{ ...put(99), value: utf8('small') }])
    await clock.advance(IDLE_CHECK_MS)
  }
  await expect.poll(() => valuesOnDisk(disk)).toBe(25)
})

/** An engine with 60,000 small entries, which has freed a file once and so knows its key count. */
async function openWithManyKeys() {
  const [clock, disk] = [new VirtualClock(), new DiskTwin()]
  const scanned = { entries: 0 }
  const openStore = async (directory: string) => {
    const store = await openLevelTwin(disk, directory)
    const scan = store.scan.bind(store)
    store.scan = async (range) => {
      const entries = await scan(range)
      scanned.entries += entries.length
      return entries
    }
    return store
  }
  const { engine } = await openEngineTwin(disk, { clock, openStore })
  const small = (number: number) => ({ ...put(1e6 + number), value: utf8('small') })
  await engine.commit(upTo(60_000).map(small))
  await engine.commit(upTo(120).map(put))
  await engine.commit(upTo(20).map((number) => remove(100 + number)))
  await clock.advance(IDLE_CHECK_MS)
  await expect.poll(() => valuesOnDisk(disk)).toBe(100)
  return { engine, disk, clock, scanned }
}

test('a busy engine with many keys frees space in two minutes, and reads each key once', async () => {
  const { engine, disk, clock, scanned } = await openWithManyKeys()
  scanned.entries = 0
  // The map deletes an entry by replacing it with a small tombstone.
  await engine.commit(upTo(50).map((number) => ({ ...put(number), value: utf8('tombstone') })))
  for (let check = 0; check < 12; check++) {
    for (const _ of upTo(60)) await engine.commit([{ ...put(999), value: utf8('small') }])
    await clock.advance(IDLE_CHECK_MS)
  }
  await expect.poll(() => valuesOnDisk(disk)).toBe(50)
  expect(scanned.entries).toBe(60_101)
})

test('writes that leave no garbage cause no scan', async () => {
  const { engine, clock, scanned } = await openWithManyKeys()
  scanned.entries = 0
  await engine.commit(upTo(40).map((number) => put(200 + number)))
  await clock.advance(100 * IDLE_CHECK_MS)
  await engine.close()
  expect(scanned.entries).toBe(0)
})

test('random writes, deletes, collections and crashes lose no value', async () => {
  const random = seededRandom(SEED)
  const below = (count: number) => Math.floor(random() * count)
  const model = new Map<number, number>()
  let disk = new DiskTwin({ seed: SEED })
  for (let life = 0; life < 6; life++) {
    const clock = new VirtualClock()
    const { engine } = await openEngineTwin(disk, { clock, valueFileBytes: 30 * VALUE_BYTES })
    const write = async () => {
      const [key, content] = [below(60), below(256)]
      const isDelete = random() < 0.3
      await engine.commit([isDelete ? remove(key) : { ...put(key), value: bytesOf(content) }])
      if (isDelete) model.delete(key)
      else model.set(key, content)
    }
    for (let round = 0; round < 20; round++) {
      await Promise.all([clock.advance(IDLE_CHECK_MS), ...upTo(below(12)).map(write)])
    }
    const stored = upTo(60).map((key) => engine.get(keyOf(key))?.[0])
    expect(stored, `seed ${SEED}`).toEqual(upTo(60).map((key) => model.get(key)))
    disk = disk.crash()
  }
})

test('a nearly full disk frees a file that is larger than the free space', async () => {
  const { engine, disk, clock } = await open()
  await engine.commit(upTo(38).map(remove))
  const { freeBytes, totalBytes } = await disk.freeSpace()
  disk.capacityBytes = Math.ceil(((totalBytes - freeBytes + 10 * VALUE_BYTES) * 8) / 7)
  await clock.advance(IDLE_CHECK_MS)
  await expect.poll(() => valuesOnDisk(disk)).toBe(2)
})

test('a damaged entry does not make every collection copy values in vain', async () => {
  const [clock, disk] = [new VirtualClock(), new DiskTwin()]
  const openStore = async (directory: string) => {
    const store = await openLevelTwin(disk, directory)
    await store.write([{ kind: 'put', key: utf8('last'), value: utf8('damaged') }], { sync: true })
    return store
  }
  const { engine } = await openEngineTwin(disk, { clock, openStore })
  const growth: number[] = []
  for (const round of upTo(3)) {
    const numbers = upTo(60).map((number) => 100 * round + number)
    await engine.commit(numbers.map(put))
    await engine.commit(numbers.slice(30).map(remove))
    const before = await valuesOnDisk(disk)
    await clock.advance(2 * IDLE_CHECK_MS)
    growth.push((await valuesOnDisk(disk)) - before)
  }
  expect(growth.slice(1)).toEqual([0, 0])
})
