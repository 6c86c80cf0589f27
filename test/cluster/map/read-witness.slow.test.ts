import { expect, onTestFinished, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { MapWorld } from './map-world.ts'

const put = (value: string) => [{ kind: 'put', sortKey: 'k', value: utf8(value) }]

async function openWorld(options = {}) {
  const world = await MapWorld.open(options)
  onTestFinished(() => world.stop())
  await world.map(2).space('s').write('p', put('old'), { requestId: 'old' })
  return world
}

/** Returns the witnesses with which the reads of a node reach the primary. */
async function witnessesOf(world: MapWorld, place: number) {
  const { replicas } = world.map(1)
  const read = replicas.read.bind(replicas)
  const witnesses = []
  replicas.read = (partition, replica, target) => {
    witnesses.push(target.witness?.node)
    return read(partition, replica, target)
  }
  const space = world.map(place).space('s')
  await Promise.all([space.get('p', 'k'), space.scan('p', ''), space.version('p')])
  return witnesses
}

test('a replica confirms the primary with each of its reads', async () => {
  expect(await witnessesOf(await openWorld(), 2)).toEqual(['n2', 'n2', 'n2'])
})

test('a node without a replica is no witness', async () => {
  const world = await openWorld({ replicas: [1, 2] })
  expect(world.map(3).space('s').hasReplica('p')).toBe(false)
  expect(await witnessesOf(world, 3)).toEqual([undefined, undefined, undefined])
})

test('a relayed read has no witness, since the primary cannot check the disk of its sender', async () => {
  const world = await openWorld()
  world.network.cut(world.id(1), world.id(2))
  await expect.poll(() => world.relays(2, 1)).toEqual([world.id(3)])
  expect(await witnessesOf(world, 2)).toEqual([undefined, undefined, undefined])
})
