import { describe, expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import type { Instance } from '../../../src/platform/blueprint/index.ts'
import { decide, type NodeStatuses } from '../../../src/platform/scheduler/scheduler.ts'
import type { Assignment } from '../../../src/platform/state/records.ts'
import { Random } from '../../system/sim/random.ts'
import { PlatformWorld, slice } from '../world.ts'

function healthyWorld(nodes: number, ...slices: ReturnType<typeof slice>[]): PlatformWorld {
  const world = new PlatformWorld(nodes)
  world.apply(...slices)
  expect(world.until(() => world.state === 'healthy')).toBe(true)
  return world
}

describe('placement', () => {
  test('spreads instances over the nodes', () => {
    const world = healthyWorld(3, slice())
    expect(world.instances.map(({ node }) => node).sort()).toEqual(['n1', 'n2', 'n3'])
  })

  test('goes back to nothing when the first version fits nowhere', () => {
    const world = new PlatformWorld(1, 250)
    world.apply(slice({ instances: 3 }))
    expect(world.until(() => world.state === 'failed')).toBe(true)
    expect(world.blueprint?.record.failure?.reason).toMatch(/needs 100 MB.*n1 50 MB/)
  })

  test('what has failed is healthy after all when its instances are', () => {
    const world = new PlatformWorld(1)
    world.apply(slice({ build: 'bad' }))
    expect(world.until(() => world.state === 'failed')).toBe(true)
    world.mend('bad')
    expect(world.until(() => world.state === 'healthy')).toBe(true)
    expect(world.blueprint?.record).toMatchObject({ good: { revision: 1 }, failure: undefined })
  })

  test('starts what a lost node ran elsewhere, within ten seconds', () => {
    const world = healthyWorld(3, slice())
    world.crash(0)
    const ticks = 20
    expect(world.until(() => world.running().length === 3, ticks)).toBe(true)
    expect(world.instances.every(({ node }) => node !== 'n1')).toBe(true)
  })

  test('moves nothing when a node restarts', () => {
    const world = healthyWorld(3, slice())
    const before = world.instances
    world.restart(1)
    for (let tick = 0; tick < 10; tick++) world.tick()
    world.start(1)
    for (let tick = 0; tick < 10; tick++) world.tick()
    expect(world.instances).toEqual(before)
  })

  test('keeps data on its node, and starts nothing with empty data elsewhere', () => {
    const world = healthyWorld(2, slice({ instances: 1, hasData: true }))
    const home = world.machines.findIndex(({ processes }) => processes.size > 0)
    const assigned = world.instances
    world.crash(home)
    for (let tick = 0; tick < 60; tick++) world.tick()
    expect(world.running()).toEqual([])
    expect(world.instances).toEqual(assigned)
    world.start(home)
    expect(world.until(() => world.serving() === 1)).toBe(true)
  })

  test('ends all that a deleted blueprint has left', () => {
    const world = healthyWorld(3, slice())
    world.delete()
    expect(world.until(() => world.assignment === undefined)).toBe(true)
    expect(world.running()).toEqual([])
  })
})

test('a singleton that is wanted again waits until the one before has ended', () => {
  const job = { name: 'job', instances: 1, isSingleton: true }
  const world = healthyWorld(3, slice(job))
  world.apply(slice({ ...job, instances: 0 }))
  world.tick()
  world.apply(slice(job))
  world.until(() => {
    expect(world.running('job').length).toBeLessThanOrEqual(1)
    return world.state === 'healthy'
  })
  expect(world.serving('job')).toBe(1)
})

test('an instance that leaves is waited for until its node has heard of it', () => {
  const world = new PlatformWorld(1)
  world.apply(slice({ instances: 1 }))
  world.tick()
  const [given] = world.instances
  const leaving = { next: 2, instances: [{ ...given!, isLeaving: true }] }
  const decide = (seen: number) =>
    decideOnce(leaving, { seen: new Map([['shop', seen]]), statuses: new Map() })
  // What it has said so far is of the time before the instance was given to it.
  expect(decide(4)).toEqual(leaving.instances)
  expect(decide(5)).toEqual([])
})

/** What becomes of an assignment of revision 5 without its blueprint. */
function decideOnce(assignment: Assignment, published: NodeStatuses): readonly Instance[] {
  const host = { id: 'n1' as NodeId, downMs: 0, isReserved: false, memoryBytes: 1e9, javas: [] }
  const [decision] = decide({
    blueprints: new Map(),
    assignments: new Map([['shop', { record: assignment, revision: 5 }]]),
    directories: new Map(),
    tasks: new Map(),
    hosts: [host],
    nodes: new Map([[host.id, published]]),
    isActive: () => true,
  })
  return decision?.assignment?.instances ?? []
}

describe('a rolling change', () => {
  test('never serves with fewer instances than were wanted', () => {
    const world = healthyWorld(3, slice())
    world.apply(slice({ build: 'v2' }))
    world.until(() => {
      expect(world.serving()).toBeGreaterThanOrEqual(3)
      return world.state === 'healthy'
    })
    expect(world.state).toBe('healthy')
    expect(world.running().map(({ build }) => build)).toEqual(['v2', 'v2', 'v2'])
  })

  test('goes back by itself when the new version does not become healthy', () => {
    const world = healthyWorld(3, slice())
    world.apply(slice({ build: 'bad' }))
    world.until(() => {
      expect(world.serving()).toBeGreaterThanOrEqual(3)
      return world.state === 'healthy' && world.running().length === 3
    })
    const { desired, failure, failed } = world.blueprint!.record
    expect(desired).toMatchObject({ revision: 3, slices: [{ build: 'v1' }] })
    expect(failure).toMatchObject({ revision: 2, reason: 'ended with code 1' })
    expect(failed).toEqual([2])
  })

  test('makes room where the new ones do not fit beside the old', () => {
    const world = new PlatformWorld(1, 300)
    world.apply(slice())
    world.until(() => world.state === 'healthy')
    world.apply(slice({ build: 'v2' }))
    world.until(() => {
      expect(world.serving()).toBeGreaterThanOrEqual(2)
      return world.state === 'healthy'
    })
    expect(world.running().map(({ build }) => build)).toEqual(['v2', 'v2', 'v2'])
  })

  test('replaces instances with data in their place, one at a time', () => {
    const world = healthyWorld(3, slice({ hasData: true }))
    const places = world.instances.map(({ id, node }) => `${id} ${node}`)
    world.apply(slice({ hasData: true, build: 'v2' }))
    world.until(() => {
      expect(world.serving()).toBeGreaterThanOrEqual(2)
      return world.state === 'healthy'
    })
    expect(world.instances.map(({ id, node }) => `${id} ${node}`)).toEqual(places)
    expect(world.running().map(({ build }) => build)).toEqual(['v2', 'v2', 'v2'])
  })
})

describe.each(['brief', 'sick'])('a version that is healthy only for a second (%s)', (build) => {
  const isRolledBack = (world: PlatformWorld) =>
    world.state === 'healthy' && world.blueprint?.record.failure?.revision === 2

  test('replaces no instance, and is rolled back', () => {
    const world = healthyWorld(3, slice())
    const before = world.instances
    world.apply(slice({ build }))
    expect(world.until(() => isRolledBack(world))).toBe(true)
    expect(world.instances).toEqual(before)
  })

  test('takes the place of only one instance with data', () => {
    const world = healthyWorld(3, slice({ hasData: true }))
    world.apply(slice({ hasData: true, build }))
    world.until(() => {
      expect(world.builds().filter((it) => it === 'v1').length).toBeGreaterThanOrEqual(2)
      return isRolledBack(world)
    })
    expect(world.builds()).toEqual(['v1', 'v1', 'v1'])
  })

  test('is rolled back as a singleton', () => {
    const world = healthyWorld(1, slice({ instances: 1, isSingleton: true }))
    world.apply(slice({ instances: 1, isSingleton: true, build }))
    expect(world.until(() => isRolledBack(world))).toBe(true)
    expect(world.builds()).toEqual(['v1'])
  })

  test('fails as a first version, and stays failed', () => {
    const world = new PlatformWorld(1)
    world.apply(slice({ build }))
    expect(world.until(() => world.state === 'healthy', 100)).toBe(false)
    expect(world.state).toBe('failed')
  })

  test('never counts as started as a canary', () => {
    const world = healthyWorld(3, slice())
    world.tryOut(10, slice({ build }))
    expect(world.until(() => world.blueprint?.record.canary?.hasStarted === true, 100)).toBe(false)
    expect(isRolledBack(world)).toBe(true)
  })
})

describe('whatever happens', () => {
  const seeds = Array.from({ length: 60 }, (_, at) => at + 1)

  test.each(seeds)('seed %i: a singleton is alone, and all is healthy in the end', (seed) => {
    const random = new Random(seed)
    const world = new PlatformWorld(3)
    const single = { name: 'job', instances: 1, isSingleton: true }
    world.apply(slice(), slice(single))
    for (let tick = 0; tick < 300; tick++) {
      const at = random.int(0, 2)
      const up = world.machines.filter(({ isUp }) => isUp).length
      if (random.chance(0.02) && up === 3) world.crash(at)
      if (random.chance(0.05)) world.start(at)
      if (random.chance(0.02)) {
        const build = `${['bad', 'brief', 'sick'][random.int(0, 7)] ?? 'v'}${tick}`
        world.apply(slice({ build, instances: random.int(1, 4) }), slice({ ...single, build }))
      }
      world.tick()
      expect(world.running('job').length, `tick ${tick}`).toBeLessThanOrEqual(1)
    }
    for (const at of [0, 1, 2]) world.start(at)
    world.apply(slice({ build: 'last' }), slice({ ...single, build: 'last' }))
    expect(world.until(() => world.state === 'healthy')).toBe(true)
    expect([world.serving(), world.serving('job')]).toEqual([3, 1])
  })
})
