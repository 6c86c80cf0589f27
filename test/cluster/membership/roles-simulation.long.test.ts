/** @module-tag full-size */
import { describe, expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'
import { RolesWorld } from './roles-world.ts'

const n1 = 'n1' as NodeId
const n2 = 'n2' as NodeId

const MIB = 1_024 * 1_024

/** What is free on a disk that is full, on one that was and has hardly any room, and on one that has some. */
const [FULL, HARDLY_ANY, ROOM] = [300 * MIB, 450 * MIB, 1_000 * MIB]

/** So many histories a scenario, from `SEED` on. */
const SEEDS = rounds(1, 3)

/** What happens in a world, and to `victim`, any of its nodes. */
type Scenario = (world: RolesWorld, victim: NodeId) => Promise<void>

/** Each seed with each number of nodes, after it has run for long enough that all are steady. */
async function each(scenario: Scenario, counts: readonly number[] = [3, 5]): Promise<void> {
  for (let i = 0; i < SEEDS; i++) {
    for (const count of counts) {
      const world = new RolesWorld(SEED + i, count)
      try {
        expect(await versionAfter(world, 5)).toBe(1)
        await scenario(world, world.random.pick(world.ids))
      } catch (cause) {
        throw new Error(`SEED=${SEED + i} (${count} nodes): ${(cause as Error).message}`, {
          cause,
        })
      }
    }
  }
}

/** Which table there is some seconds later. */
async function versionAfter(world: RolesWorld, seconds: number): Promise<number> {
  await world.run(seconds)
  return world.version
}

/** Runs until nobody of `gone` leads anything, and says how long that took. */
async function replaced(world: RolesWorld, ...gone: readonly NodeId[]): Promise<number> {
  const startMs = world.nowMs
  await world.run(5, () => gone.every((id) => !world.leads(id)))
  expect(gone.filter((id) => world.leads(id))).toEqual([])
  return world.nowMs - startMs
}

describe('nothing moves', () => {
  test('when nodes stall for two seconds, one after the other or all at once', () =>
    each(async (world) => {
      for (let round = 0; round < 6; round++) {
        world.stall(world.random.pick(world.ids), 2)
        await world.run(2.3 + world.random.next())
      }
      for (const id of world.ids) world.stall(id, 2)
      expect(await versionAfter(world, 10)).toBe(1)
    }))

  test('when two nodes stall for two seconds with an overlap', () =>
    each(async (world) => {
      for (let round = 0; round < 4; round++) {
        const [a, b] = world.random.shuffled(world.ids) as [NodeId, NodeId]
        world.stall(a, 2)
        await world.run(world.random.next() * 2)
        world.stall(b, 2)
        await world.run(5)
      }
      expect(world.version).toBe(1)
    }))

  test('when a node stalls, and all others before it is back', () =>
    each(async (world) => {
      const first = world.random.pick(world.ids)
      world.stall(first, 2)
      await world.run(1.2 + world.random.next() * 0.7)
      for (const id of world.ids) if (id !== first) world.stall(id, 2)
      expect(await versionAfter(world, 5)).toBe(1)
    }))

  test('when a node stalls again and again, with hardly a tick in between', () =>
    each(async (world, victim) => {
      for (let round = 0; round < 4; round++) {
        world.stall(victim, 2)
        await world.run(2.03)
      }
      expect(await versionAfter(world, 5)).toBe(1)
    }))

  test('when the network delays by up to half a second', () =>
    each(async (world) => {
      world.delayMs = [0, 500]
      await world.run(20)
      world.stall(world.random.pick(world.ids), 1.5)
      expect(await versionAfter(world, 10)).toBe(1)
    }))

  test('when one link loses one direction, or both, and others see both ends', () =>
    each(async (world) => {
      const [a, b] = world.random.shuffled(world.ids) as [NodeId, NodeId]
      if (world.random.chance(0.5)) world.cut(a, b)
      else world.lose(a, b)
      await world.run(20)
      world.heal()
      expect(await versionAfter(world, 5)).toBe(1)
    }))

  test('when links fail and heal, each for less than two seconds', () =>
    each(async (world) => {
      for (let round = 0; round < 10; round++) {
        world.isolate(world.random.pick(world.ids))
        await world.run(0.2 + world.random.next() * 1.6)
        world.heal()
        await world.run(0.3 + world.random.next())
      }
      expect(world.version).toBe(1)
    }))
})

describe('a dead node', () => {
  test('is replaced within three seconds, and leads again some time after it is back', () =>
    each(async (world, victim) => {
      world.delayMs = [0, 100]
      world.kill(victim, false)
      expect(await replaced(world, victim)).toBeLessThan(3_000)
      expect(await versionAfter(world, 5)).toBe(2)
      world.restart(victim)
      expect(await versionAfter(world, 4)).toBe(2)
      expect(await versionAfter(world, 6)).toBe(3)
      expect(world.leads(victim)).toBe(true)
    }))

  test('whose machine refuses connections is replaced within a second', () =>
    each(async (world, victim) => {
      world.kill(victim, true)
      expect(await replaced(world, victim)).toBeLessThan(1_000)
    }))

  test('that is started again at once loses nothing', () =>
    each(async (world, victim) => {
      world.kill(victim, true)
      await world.run(0.4)
      world.restart(victim)
      expect(await versionAfter(world, 15)).toBe(1)
    }))

  test('is replaced also when the one that would do it dies meanwhile', () =>
    each(
      async (world) => {
        world.kill(n2, false)
        await world.run(1)
        world.kill(n1, false)
        expect(await replaced(world, n1, n2)).toBeLessThan(3_000)
      },
      [5],
    ))
})

describe('a node without contact', () => {
  test.each(['deaf', 'mute', 'isolated'] as const)(
    'that is %s is replaced, and acts on nothing',
    (kind) =>
      each(async (world, victim) => {
        const others = world.ids.filter((id) => id !== victim)
        for (const other of others) {
          if (kind !== 'mute') world.lose(other, victim)
          if (kind !== 'deaf') world.lose(victim, other)
        }
        expect(await replaced(world, victim)).toBeLessThan(3_000)
        await world.run(10)
        expect(world.tables.length).toBe(2)
        expect(world.tables[1]?.by).not.toBe(victim)
        world.heal()
        expect(await versionAfter(world, 3)).toBe(2)
        expect(await versionAfter(world, 6)).toBe(3)
      }),
  )

  test('that was paused for half a minute finds itself replaced', () =>
    each(async (world, victim) => {
      world.stall(victim, 30)
      expect(await replaced(world, victim)).toBeLessThan(3_000)
      expect(await versionAfter(world, 27.5)).toBe(2)
      expect(await versionAfter(world, 4)).toBe(2)
      expect(await versionAfter(world, 6)).toBe(3)
    }))

  test('that is back at the moment of its replacement does not lead again at once', () =>
    each(async (world, victim) => {
      world.isolate(victim)
      await replaced(world, victim)
      world.heal()
      expect(await versionAfter(world, 2)).toBe(2)
      expect(await versionAfter(world, 10)).toBe(3)
    }))

  test('that comes and goes is entrusted with less and less', () =>
    each(async (world, victim) => {
      for (let second = 0; second < 120; second += 10) {
        world.isolate(victim)
        await world.run(3)
        world.heal()
        await world.run(7)
      }
      expect(world.version).toBeGreaterThan(1)
      // Six seconds of patience, then twelve: longer than it ever stays.
      expect(world.version).toBeLessThanOrEqual(4)
    }))

  test('in a minority replaces nobody', () =>
    each(async (world) => {
      for (const id of world.ids.slice(0, world.ids.length === 3 ? 2 : 3)) world.kill(id, false)
      expect(await versionAfter(world, 10)).toBe(1)
    }))
})

test('who says goodbye is replaced at once', () =>
  each(async (world, victim) => {
    world.leave(victim)
    expect(await replaced(world, victim)).toBeLessThan(300)
    world.kill(victim, true)
    await world.run(2)
    world.restart(victim)
    expect(await versionAfter(world, 6)).toBe(3)
  }))

describe('a node whose disk is full', () => {
  test('leads nothing until it has room, also when the space hovers at the limit', () =>
    each(async (world, victim) => {
      world.setFree(victim, FULL)
      expect(await versionAfter(world, 7)).toBe(2)
      expect(world.leads(victim)).toBe(false)
      for (let second = 0; second < 20; second++) {
        world.setFree(victim, second % 2 === 0 ? HARDLY_ANY : FULL)
        await world.run(1)
      }
      expect(world.version).toBe(2)
      world.setFree(victim, ROOM)
      expect(await versionAfter(world, 5)).toBe(3)
      expect(world.leads(victim)).toBe(true)
    }))

  test('gets its roles back less and less often when its space comes and goes', () =>
    each(async (world, victim) => {
      for (let round = 0; round < 12; round++) {
        world.setFree(victim, FULL)
        await world.run(8)
        world.setFree(victim, ROOM)
        await world.run(3)
      }
      expect(world.version).toBeGreaterThan(1)
      // It would be 25 if each time counted alike.
      expect(world.version).toBeLessThanOrEqual(12)
    }))

  test('leads on when all are, is replaced when it dies, and gets nothing back before there is room', () =>
    each(async (world, victim) => {
      for (const id of world.random.shuffled(world.ids)) {
        world.setFree(id, FULL)
        await world.run(world.random.next())
      }
      expect(await versionAfter(world, 15)).toBe(1)
      world.kill(victim, false)
      expect(await replaced(world, victim)).toBeLessThan(3_000)
      world.restart(victim)
      expect(await versionAfter(world, 15)).toBe(2)
      for (const id of world.ids) world.setFree(id, ROOM)
      await world.run(15)
      const { rows } = world.tables.at(-1)!.table
      expect(rows.filter(({ primary, replicas }) => primary !== replicas[0])).toEqual([])
      // Each partition has gone away and come back once.
      expect(Math.max(...rows.map(({ epoch }) => epoch))).toBe(3)
    }))

  test('leads on when nobody can write without it', () =>
    each(
      async (world, victim) => {
        world.setFree(victim, FULL)
        expect(await versionAfter(world, 15)).toBe(1)
      },
      [2],
    ))
})

describe('a node that is behind', () => {
  test('leads again as soon as it has everything, and not before', () =>
    each(async (world, victim) => {
      world.kill(victim, false)
      await replaced(world, victim)
      world.setBehind(victim, true)
      world.restart(victim)
      expect(await versionAfter(world, 20)).toBe(2)
      world.setBehind(victim, false)
      expect(await versionAfter(world, 2)).toBe(3)
      expect(world.leads(victim)).toBe(true)
    }))

  test('takes nothing over from one that says goodbye', () =>
    each(async (world) => {
      const [victim, ...others] = world.random.shuffled(world.ids) as [NodeId, ...NodeId[]]
      for (const id of others) world.setBehind(id, true)
      await world.run(1)
      world.leave(victim)
      expect(await versionAfter(world, 5)).toBe(1)
      for (const id of others) world.setBehind(id, false)
      await replaced(world, victim)
    }))
})

test('when all nodes were down at once, each leads what it led', () =>
  each(async (world) => {
    for (const id of world.ids) world.kill(id, true)
    await world.run(2)
    for (const id of world.ids) {
      world.restart(id)
      await world.run(world.random.next() * 0.3)
    }
    expect(await versionAfter(world, 10)).toBe(1)
  }))

test('when all nodes were down and one stays away, the others lead everything', () =>
  each(async (world) => {
    const [gone, ...others] = world.random.shuffled(world.ids) as [NodeId, ...NodeId[]]
    for (const id of world.ids) world.kill(id, false)
    await world.run(2)
    for (const id of others) world.restart(id)
    expect(await replaced(world, gone)).toBeLessThan(3_200)
    expect(await versionAfter(world, 10)).toBe(2)
  }))

test('a seed is a history', async () => {
  const run = async (seed: number) => {
    const world = new RolesWorld(seed, 5)
    await world.run(3)
    world.kill(n1, true)
    await world.run(5)
    world.restart(n1)
    await world.run(10)
    return world.trace
  }
  expect(await run(7)).toBe(await run(7))
  expect(await run(7)).not.toBe(await run(8))
})

test(
  'random cuts, stalls, deaths and returns come to rest, with every role where it belongs',
  { timeout: 30_000 },
  () =>
    each(async (world) => {
      const dead = new Set<NodeId>()
      for (let round = 0; round < 25; round++) {
        harm(world, dead)
        await world.run(world.random.next() * 3)
      }
      world.heal()
      for (const id of dead) world.restart(id)
      await world.run(90)
      const { version } = world
      expect(await versionAfter(world, 20)).toBe(version)
      const { rows } = world.tables.at(-1)!.table
      expect(rows.filter(({ primary, replicas }) => primary !== replicas[0])).toEqual([])
    }),
)

/** One fault, or the end of some. Fewer than half of the nodes are dead at a time. */
function harm(world: RolesWorld, dead: Set<NodeId>): void {
  const { random, ids } = world
  const [id, other] = random.shuffled(ids) as [NodeId, NodeId]
  const chance = random.next()
  if (chance < 0.2 && 2 * (dead.size + 1) < ids.length) {
    dead.add(id)
    world.kill(id, random.chance(0.5))
  } else if (chance < 0.4) {
    for (const each of dead) world.restart(each)
    dead.clear()
  } else if (chance < 0.6) world.stall(id, random.next() * 3)
  else if (chance < 0.7) world.cut(id, other)
  else if (chance < 0.8) world.lose(id, other)
  else if (chance < 0.85) world.isolate(id)
  else world.heal()
}

describe('a disk that stalls', () => {
  test('costs its node all partitions, also the lowest voter, until it is fast again', () =>
    each(async (world) => {
      world.setDiskWait(n1, 7)
      expect(await replaced(world, n1)).toBeLessThan(1_000)
      expect(world.tables.at(-1)?.by).not.toBe(n1)
      world.setDiskWait(n1, 3)
      expect(await versionAfter(world, 30)).toBe(2)
      world.setDiskWait(n1, 0)
      await world.run(15)
      expect(world.leads(n1)).toBe(true)
    }))

  test('costs them only after some seconds when it is merely slow', () =>
    each(async (world, victim) => {
      world.setDiskWait(victim, 6)
      expect(await versionAfter(world, 6)).toBe(1)
      expect(await replaced(world, victim)).toBeLessThan(4_000)
    }))

  test('moves nothing when all disks are slow, or stall', () =>
    each(async (world) => {
      for (const id of world.ids) world.setDiskWait(id, 4)
      expect(await versionAfter(world, 20)).toBe(1)
      for (const id of world.ids) {
        world.setDiskWait(id, 8)
        expect(await versionAfter(world, 1)).toBe(1)
      }
    }))
})
