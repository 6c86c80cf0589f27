import { afterEach, expect, test } from 'vitest'
import { eventually, HostWorld } from './host-world.ts'

const P = 7
/** The eventual partition that is placed by the same row. */
const EVENTUAL = 1_024 + P

let world: HostWorld

afterEach(() => world.close())

/** Both partitions of the row have data on all three nodes. */
async function filled(count: number): Promise<void> {
  world = await HostWorld.start([P])
  for (const partition of [P, EVENTUAL]) {
    for (let key = 0; key < count; key++) await write(partition, `k${key}`)
    await eventually(() => expect(world.node(3).shown(partition, `k${count - 1}`)).toBe('value'))
  }
}

function write(partition: number, key: string) {
  return eventually(async () => {
    expect(await world.node(1).write(partition, key, 'value')).toMatchObject({ ok: true })
  })
}

function deletedOnThird(): Promise<void> {
  return eventually(async () => {
    for (const partition of [P, EVENTUAL]) expect(await world.node(3).dump(partition)).toEqual([])
  })
}

test('a former replica keeps its copy until the move is complete, and then only its promise', async () => {
  await filled(5)
  const deleted: string[] = []
  world.node(3).host.onApplied((partition, entries) => {
    if (partition === P) deleted.push(...entries.map(({ sortKey }) => sortKey))
  })
  world.change(P, { replicas: ['n1', 'n2'], former: ['n3'], epoch: 2 })
  await write(P, 'later')
  expect([world.node(3).shown(P, 'k4'), world.node(3).shown(P, 'later')]).toEqual([
    'value',
    undefined,
  ])
  world.change(P, { former: undefined })
  await deletedOnThird()
  expect(deleted).toEqual(['k0', 'k1', 'k2', 'k3', 'k4'])

  world.kill(3)
  world.change(P, { replicas: ['n1', 'n2', 'n3'], epoch: 1 })
  const restarted = await world.open('n3')
  expect((await restarted.host.replica(P)).status().promised).toBe(2)
})

test('a node deletes what has moved away while it was down, and can get it again', async () => {
  await filled(140)
  world.kill(3)
  world.change(P, { replicas: ['n1', 'n2'], epoch: 2 })
  await write(P, 'later')
  await world.open('n3')
  await deletedOnThird()

  world.change(P, { learners: ['n3'], epoch: 3 })
  for (const partition of [P, EVENTUAL]) {
    await eventually(async () => {
      expect(await world.node(3).dump(partition)).toEqual(await world.node(1).dump(partition))
    })
  }
  await eventually(() => expect(world.node(3).host.opened(P).hasReachedEpoch).toBe(true))
  expect(world.node(3).behind.size).toBe(0)
})

test('a learner makes no quorum', async () => {
  await filled(1)
  world.change(P, { replicas: ['n1', 'n2'], learners: ['n3'], epoch: 2 })
  await write(P, 'first')
  world.kill(2)
  const outcome = await world.node(1).write(P, 'second', 'value')
  expect(outcome).toMatchObject({ ok: false, error: { kind: 'outcome-unknown' } })
  expect(world.node(3).shown(P, 'second')).toBe('value')
})
