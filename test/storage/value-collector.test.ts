import { expect, test } from 'vitest'
import { utf8 } from '../../src/base/bytes.ts'
import { IDLE_CHECK_MS } from '../../src/storage/value-collector.ts'
import { VirtualClock } from '../support/twin/clock.ts'
import { DiskTwin } from '../support/twin/disk.ts'
import { openEngineTwin } from '../support/twin/engine.ts'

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
