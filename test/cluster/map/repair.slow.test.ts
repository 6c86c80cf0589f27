import { expect, test } from 'vitest'
import { text, utf8 } from '../../../src/base/bytes.ts'
import { recordKey } from '../../../src/cluster/map/key.ts'
import { RECORDS_RETAINED } from '../../../src/cluster/map/replica/index.ts'
import { eventually } from './host-world.ts'
import { keyOf, NotesWorld, PARTITION, sleep } from './notes-world.ts'

const LARGE = 'x'.repeat(5_000)

/** The nodes have a damaged copy of the key `large`, and none in their caches. */
async function withDamage(...nodes: number[]): Promise<NotesWorld> {
  const world = await NotesWorld.open()
  await world.write({ large: LARGE })
  await world.converged()
  for (const node of nodes) await world.rot(node)
  return world
}

function verify(world: NotesWorld, node: number) {
  return world.nodes.map(node).repair.verify()
}

test('a read of a damaged entry is answered with the copy of another replica', async () => {
  const world = await withDamage(1, 2)
  expect(text((await world.space(3).get('p', 'large')).value.value)).toBe(LARGE)
  expect(world.stored(1, 'large')).toBe(LARGE)
  expect(world.nodes.map(1).repair.health()).toMatchObject({ repaired: 1, damaged: 0 })
})

test('so is a listing', async () => {
  const world = await withDamage(1)
  expect((await world.space().scan('p', '')).value.entries).toHaveLength(2)
})

test('an export starts again after a repair, and names what has no good copy', async () => {
  const world = await withDamage(1)
  const page = () => world.nodes.map(1).transfer.page(PARTITION, { spaces: [], isInverted: true })
  expect(await page()).toEqual({ ok: true, value: undefined })
  expect((await page()).value.entries).toHaveLength(2)
  await world.rot(1, 5_200)
  for (const node of [2, 3]) await world.rot(node)
  const damaged = [{ space: 'notes', partitionKey: 'p', sortKey: 'large' }]
  const remote = await world.nodes.map(2).transfer.page(PARTITION, { spaces: [], isInverted: true })
  expect(remote.value).toMatchObject({ entries: { length: 1 }, damaged })
})

test('an entry that a repair brings back is in the next incremental export', async () => {
  const world = await withDamage()
  const { transfer } = world.nodes.map(1)
  const page = (since) => transfer.page(PARTITION, { spaces: [], isInverted: true, since })
  await world.lose(1, keyOf('large'))
  const { cursor, entries } = (await page(undefined)).value
  expect(entries).toHaveLength(1)
  await verify(world, 1)
  expect((await transfer.cursor(PARTITION)).value).not.toBe(cursor)
  expect((await page(cursor)).value).toMatchObject({ isUpdate: false, entries: { length: 2 } })
})

test('a conditional write waits for the repair of its entry', async () => {
  const world = await withDamage(1)
  const put = { kind: 'put', sortKey: 'large', value: utf8('other'), condition: 'absent' }
  const written = await world.space(2).write('p', [put], { requestId: 'r' })
  expect(written).toMatchObject({ error: { kind: 'conflict' } })
})

test('a node whose own copy is damaged asks the primary, and repairs it', async () => {
  const world = await withDamage(2)
  expect(world.space(2).peek('p', 'large')).toBeUndefined()
  expect((await world.space(2).get('p', 'large')).ok).toBe(true)
  await eventually(() => expect(world.stored(2, 'large')).toBe(LARGE))
})

test('an entry without a good copy is named, never taken for absent, and can be overwritten', async () => {
  const world = await withDamage(1, 2, 3)
  const damagedKeys = [{ space: 'notes', partitionKey: 'p', sortKey: 'large' }]
  expect(await verify(world, 1)).toMatchObject({ checked: 2, repaired: 0, damaged: 1, damagedKeys })
  expect(world.nodes.map(1).repair.health().damaged).toBe(1)
  await expect(world.space().get('p', 'large')).rejects.toMatchObject({ code: 'data-damaged' })
  await world.write({ large: 'new' })
  expect(world.nodes.map(1).repair.health().damaged).toBe(0)
})

test('a damaged key that no other replica has is removed, but not while one is away', async () => {
  const world = await withDamage(1)
  for (const node of [2, 3]) await world.lose(node, keyOf('large'))
  world.nodes.kill(3)
  expect(await verify(world, 1)).toMatchObject({ damaged: 1, uncompared: 1 })
  await world.nodes.start()
  await sleep(1_000)
  expect(await verify(world, 1)).toMatchObject({ damaged: 0, uncompared: 0 })
  expect(world.stored(1, 'large')).toBeUndefined()
})

test('a removed member that is still in the row is not waited for', async () => {
  const world = await withDamage(1)
  world.nodes.kill(3)
  world.nodes.removed.add('n3')
  expect(await verify(world, 1)).toMatchObject({ repaired: 1, damaged: 0, uncompared: 0 })
})

test('writes that two replicas have lost in silence, the primary too, come back from the third', async () => {
  const world = await NotesWorld.open()
  await world.write({ changed: 'old', deleted: 'old' })
  const earlier = (sortKey: string) => world.nodes.engine(1).get(keyOf(sortKey))
  const before = { changed: earlier('changed'), deleted: earlier('deleted'), added: undefined }
  await world.write({ changed: 'new', deleted: undefined, added: 'new' })
  await world.converged()
  const good = await world.entries(3)
  for (const node of [1, 2]) {
    for (const [sortKey, bytes] of Object.entries(before))
      await world.lose(node, keyOf(sortKey), bytes)
  }
  await world.restart()
  expect(text((await world.space().get('p', 'changed')).value.value)).toBe('old')
  expect(await verify(world, 3)).toMatchObject({ repaired: 0, uncompared: 0 })
  for (const node of [1, 2]) expect(await verify(world, node)).toMatchObject({ repaired: 3 })
  for (const node of [1, 2, 3]) expect(await world.entries(node)).toEqual(good)
  expect(text((await world.space().get('p', 'changed')).value.value)).toBe('new')
})

test('a replica that has not got a delete and its purge yet does not bring the key back', async () => {
  const world = await NotesWorld.open()
  await world.write({ k: 'deleted' })
  await world.converged()
  const { promise, resolve } = Promise.withResolvers<void>()
  const engine = world.nodes.engine(3)
  const commit = engine.commit.bind(engine)
  engine.commit = (operations) => promise.then(() => commit(operations))
  await world.write({ k: undefined })
  await sleep(6_000)
  expect([1, 3].map((node) => world.stored(node, 'k'))).toEqual([undefined, 'deleted'])
  expect(await verify(world, 1)).toMatchObject({ repaired: 0, uncompared: 0 })
  resolve()
})

test('the background comparison repairs a partition of several windows without any read', async () => {
  const world = await NotesWorld.open()
  for (let i = 0; i < 40; i++) {
    await world.write(Object.fromEntries(Array.from({ length: 64 }, (_, j) => [`k${j}/${i}`, 'v'])))
  }
  await world.converged()
  const lost = ['k0/0', 'k33/7', 'k9/9'].map(keyOf)
  for (const key of lost) await world.lose(2, key)
  await sleep(11 * 60_000)
  await world.converged()
  expect(world.nodes.map(2).repair.health()).toEqual({
    repaired: 3,
    damaged: 0,
    comparedAtMs: expect.any(Number),
  })
})

test.each([1, 3])(
  'node %i has lost recent writes with their records, and catches up',
  async (node) => {
    const world = await NotesWorld.open()
    const { seq } = await world.write({ lost: 'acknowledged' })
    await world.write({ later: 'acknowledged' })
    await world.converged()
    await world.lose(node, keyOf('lost'))
    await world.lose(node, recordKey(PARTITION, seq, RECORDS_RETAINED))
    await world.restart()
    expect(text((await world.space(node).get('p', 'lost')).value.value)).toBe('acknowledged')
    await world.converged()
  },
)

test('a damaged entry at the primary does not keep a returning replica behind', async () => {
  const world = await NotesWorld.open()
  world.nodes.kill(3)
  await world.write({ large: LARGE })
  await world.rot(1)
  await world.nodes.start()
  await world.converged()
  expect(world.stored(3, 'large')).toBe(LARGE)
})
