import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { keyOf, NotesWorld, PARTITION, sleep } from './notes-world.ts'

/** Longer than a tombstone waits for its purge. */
const PURGED_MS = 6_000

function keys(from: number, count: number, value: string | undefined) {
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${from + i}`, value]))
}

test('keys that have come and gone leave nothing on any replica', async () => {
  const world = await NotesWorld.open()
  for (let from = 0; from < 1_280; from += 64) {
    await world.write(keys(from, 64, 'value'))
    await world.write(keys(from, 64, undefined), 2)
  }
  // Full batches do not wait.
  expect((await world.entries(1)).length).toBeLessThan(600)
  await sleep(PURGED_MS)
  for (const node of [1, 2, 3]) expect(await world.entries(node)).toHaveLength(1)
})

test('a key that is written again before its purge stays', async () => {
  const world = await NotesWorld.open()
  await world.write({ k: undefined })
  await world.write({ k: 'again' })
  await sleep(PURGED_MS)
  for (const node of [1, 2, 3]) expect(world.stored(node, 'k')).toBe('again')
})

test('a purge lets no condition hold that failed before it', async () => {
  const world = await NotesWorld.open()
  const versions = [await world.write({ k: 'old' }), await world.write({ k: undefined })]
  await sleep(PURGED_MS)
  expect(world.stored(1, 'k')).toBeUndefined()
  const put = (condition, requestId) =>
    world
      .space()
      .write('p', [{ kind: 'put', sortKey: 'k', value: utf8('new'), condition }], { requestId })
  const conflict = { error: { kind: 'conflict' } }
  for (const version of versions) expect(await put(version, 'late')).toMatchObject(conflict)
  expect(await put('absent', 'create')).toMatchObject({ ok: true })
  for (const version of versions) expect(await put(version, 'later')).toMatchObject(conflict)
})

test('a check finds the tombstones from before a restart', async () => {
  const world = await NotesWorld.open()
  await world.write({ k: undefined })
  await world.restart()
  await world.nodes.map(1).repair.verify()
  await sleep(PURGED_MS)
  for (const node of [1, 2, 3]) expect(world.stored(node, 'k')).toBeUndefined()
})

test.each([5, 200])(
  'a replica that misses a delete, its purge and %i writes drops the key',
  async (count) => {
    const world = await NotesWorld.open()
    await world.write({ k: 'deleted' })
    await world.converged()
    world.nodes.kill(3)
    await world.write({ k: undefined })
    await sleep(PURGED_MS)
    for (let i = 0; i < count; i++) await world.write({ other: `${i}` })
    await world.nodes.start()
    await world.converged()
    expect(world.stored(3, 'k')).toBeUndefined()
  },
)

test('a primary that has lost a write purges it on no other replica', async () => {
  const world = await NotesWorld.open()
  await world.write({ k: undefined })
  const tombstone = world.nodes.engine(1).get(keyOf('k'))
  await world.write({ k: 'again' })
  await world.lose(1, keyOf('k'), tombstone)
  await sleep(PURGED_MS)
  expect([1, 2, 3].map((node) => world.stored(node, 'k'))).toEqual([undefined, 'again', 'again'])
})

test('an incremental export after a purge is a whole one, and a purge alone changes no cursor', async () => {
  const world = await NotesWorld.open()
  const { transfer } = world.nodes.map(2)
  await world.write({ k: 'deleted' })
  const since = (await transfer.cursor(PARTITION)).value
  await world.write({ k: undefined })
  const cursor = (await transfer.cursor(PARTITION)).value
  await sleep(PURGED_MS)
  const page = await transfer.page(PARTITION, { spaces: [], isInverted: true, since })
  expect(page.value).toMatchObject({ cursor, isUpdate: false, entries: [{ sortKey: 'first' }] })
})
