import { randomUUID } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { text, utf8 } from '../../../src/base/bytes.ts'
import type { PartitionId, RequestId } from '../../../src/base/ids.ts'
import type { ExportQuery } from '../../../src/cluster/map/export-call.ts'
import { partitionOf } from '../../../src/cluster/map/partitioning.ts'
import { MapWorld } from './map-world.ts'

const PARTITION = partitionOf('notes', 'p')
const ALL: ExportQuery = { spaces: [], isInverted: true, since: undefined, after: undefined }

let world: MapWorld

beforeEach(async () => {
  world = await MapWorld.open()
})

afterEach(() => world.stop())

/** Undefined deletes. */
async function write(values: Record<string, string | undefined>) {
  const operations = Object.entries(values).map(([sortKey, value]) =>
    value === undefined
      ? ({ kind: 'delete', sortKey } as const)
      : ({ kind: 'put', sortKey, value: utf8(value) } as const),
  )
  const requestId = randomUUID() as RequestId
  expect((await world.map(2).space('notes').write('p', operations, { requestId })).ok).toBe(true)
}

/** Asked at a node that is not the primary. */
async function page(query: Partial<ExportQuery> = {}, partition = PARTITION) {
  const read = await world.map(3).transfer.page(partition, { ...ALL, ...query })
  if (!read.ok) throw new Error(read.error.kind)
  const entries = read.value?.entries.map(({ sortKey, value }) => [sortKey, text(value)])
  return read.value && { ...read.value, values: Object.fromEntries(entries ?? []) }
}

async function cursor(partition = PARTITION) {
  const read = await world.map(3).transfer.cursor(partition)
  return read.ok ? read.value : read.error
}

function keyInPartition(space: string): string {
  for (let key = 0; ; key++) if (partitionOf(space, `${key}`) === PARTITION) return `${key}`
}

/** More than a page. */
function largeValues(letter: string) {
  return Object.fromEntries([...'abcdefgh'].map((key) => [key, letter.repeat(200_000)]))
}

test('all pages show one state, whatever is written between them', async () => {
  await write(largeValues('1'))
  const first = await page()
  expect(first?.next).toBeDefined()
  await write({ ...largeValues('2'), h: undefined, z: 'new' })
  const second = await page({ after: first?.next })
  expect(second).toMatchObject({ cursor: first?.cursor, next: undefined })
  expect({ ...first?.values, ...second?.values }).toEqual(largeValues('1'))
})

test('the rest of a space that is not wanted is not read', async () => {
  await write(largeValues('1'))
  await write({ i: 'i'.repeat(200_000), j: 'j'.repeat(200_000), k: 'k'.repeat(200_000) })
  await write({ l: 'l'.repeat(200_000), m: 'm'.repeat(200_000) })
  const later = keyInPartition('reports')
  const put = { kind: 'put', sortKey: 'kept', value: utf8('yes') } as const
  const requestId = randomUUID() as RequestId
  await world.map(2).space('reports').write(later, [put], { requestId })
  const first = await page({ spaces: ['notes'] })
  const second = await page({ spaces: ['notes'], after: first?.next })
  expect(second).toMatchObject({ values: { kept: 'yes' }, next: undefined })
})

test('a new primary asks to start over, and has another cursor, since its entries may differ', async () => {
  await write(largeValues('1'))
  const first = await page()
  world.elect(2)
  expect(await page({ after: first?.next })).toBeUndefined()
  expect(await cursor()).not.toBe(first?.cursor)
  expect(await page({ since: first?.cursor })).toMatchObject({ isUpdate: false })
})

test('gives only the changes since a cursor, unless an entry was deleted', async () => {
  await write({ a: '1', b: '1' })
  const since = (await page())?.cursor
  await write({ b: '2' })
  await write({ b: '3', c: '3' })
  expect(await cursor()).not.toBe(since)
  expect(await page({ since })).toMatchObject({ isUpdate: true, entries: { length: 2 } })
  expect((await page({ since }))?.values).toEqual({ b: '3', c: '3' })
  await write({ c: undefined })
  const whole = await page({ since })
  expect([whole?.isUpdate, whole?.values]).toEqual([false, { a: '1', b: '3' }])
})

test('names the deleted entries in an update, if the query allows it', async () => {
  await write({ a: '1', b: '1', c: '1' })
  const since = (await page())?.cursor
  await write({ a: undefined, b: undefined, d: '2' })
  await write({ b: '3', d: undefined })
  const update = await page({ since, listsDeleted: true })
  expect([update?.isUpdate, update?.values]).toEqual([true, { b: '3' }])
  expect(update?.deleted?.map(({ sortKey }) => sortKey).sort()).toEqual(['a', 'd'])
})

test('gives everything for a cursor that its records do not reach', async () => {
  await write({ a: '1' })
  const since = (await page())?.cursor
  await Promise.all(Array.from({ length: 130 }, () => write({ b: '2' })))
  const whole = await page({ since })
  expect([whole?.isUpdate, whole?.values]).toEqual([false, { a: '1', b: '2' }])
})

test('selects spaces', async () => {
  await write({ a: '1' })
  expect((await page({ spaces: ['notes'], isInverted: false }))?.values).toEqual({ a: '1' })
  expect((await page({ spaces: ['notes'], isInverted: true }))?.values).toEqual({})
  expect((await page({ spaces: ['note'], isInverted: false }))?.values).toEqual({})
})

test('a primary that has been cut off and replaced exports nothing outdated', async () => {
  await write({ a: '1' })
  world.freeze(1)
  world.elect(2)
  await write({ a: '2' })
  const read = await world.map(1).transfer.page(PARTITION, ALL)
  expect(read.ok && read.value?.entries.map(({ value }) => text(value))).toEqual(['2'])
})

test('copies entries of eventual spaces, and leaves unused partitions of them closed', async () => {
  const partition = partitionOf('hits', 'p', 'eventual')
  const unused = (partition ^ 1) as PartitionId
  expect(await cursor(unused)).toBe('')
  expect(world.map(1).replicas.opened(unused)).toBeUndefined()
  const entry = { space: 'hits', isEventual: true, partitionKey: 'p', sortKey: 'a' }
  const version = { epoch: 9, seq: 9 }
  await world.map(2).transfer.write([{ ...entry, version, value: utf8('1') }])
  expect(await cursor(partition)).not.toBe('')
  expect(await page({}, partition)).toMatchObject({ entries: [entry], values: { a: '1' } })
})
