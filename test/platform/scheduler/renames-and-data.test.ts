/** What the model test leaves out: full nodes, lost nodes, and directories from old releases. */
import { expect, test } from 'vitest'
import { withDeleted, withDiskContents } from '../../../src/platform/data/directories.ts'
import { PlatformWorld, slice } from '../world.ts'

function settle(world, ...slices) {
  world.apply(...slices)
  expect(world.until(() => world.state === 'healthy')).toBe(true)
  return world.instances.map(({ id, node }) => `${id} ${node}`)
}

const store = (instances) => slice({ hasData: true, instances })

test.each([1, 3])(
  'on a full node, %i instances make room for a renamed slice one by one',
  (instances) => {
    const world = new PlatformWorld(1, 100 * instances)
    settle(world, slice({ instances }))
    world.apply(slice({ name: 'next', build: 'v2', instances }))
    world.until(() => {
      expect(world.serving() + world.serving('next')).toBeGreaterThanOrEqual(instances - 1)
      return world.state === 'healthy'
    })
    expect([world.serving(), world.serving('next')]).toEqual([0, instances])
  },
)

test.each(['isSingleton', 'hasData'])(
  'with %s, a slice waits for a removed slice to stop, even if an earlier build of it still runs',
  (option) => {
    const world = new PlatformWorld(3)
    const exclusive = (name, build) => slice({ name, build, instances: 1, [option]: true })
    settle(world, slice({ instances: 1 }))
    world.apply(exclusive('next', 'v2'), slice({ name: 'front', build: 'bad' }))
    expect(world.until(() => world.serving('next') === 1)).toBe(true)
    expect(world.serving()).toBe(1)

    world.apply(exclusive('web', 'v3'))
    const isHealthy = world.until(() => {
      const builds = world.instances.map(({ build }) => build)
      expect(builds).not.toEqual(expect.arrayContaining(['v2', 'v3']))
      return world.state === 'healthy'
    })
    expect(isHealthy).toBe(true)
  },
)

test('a renamed singleton cannot be a canary', () => {
  const world = new PlatformWorld(1)
  settle(world, slice({ instances: 1, isSingleton: true }))
  expect(() => world.tryOut(10, slice({ name: 'next', build: 'v2' }))).toThrow('is a singleton')
})

test('a slice whose directory is on a lost node starts empty only after the deletion', () => {
  const world = new PlatformWorld(2)
  expect(settle(world, store(1))).toEqual(['shop.web.1 n1'])
  settle(world, store(0))
  world.crash(0)
  world.until(() => false, 20)
  expect(settle(world, store(1))).toEqual([])
  expect(world.blueprint.record.failure.reason).toMatch(
    /on n1, but n1 is down.*delete-data shop.web.1/,
  )
  world.directories = withDeleted(world.directories, world.directories, ['n1', 'n2'])
  expect(settle(world, store(1))).toEqual(['shop.web.2 n2'])
})

test('a detached directory that has disappeared is remembered until it is deleted', () => {
  const found = withDiskContents([], [], 'n1', ['shop.web.1'])
  const missing = withDiskContents(found, [], 'n1', [])
  expect(missing).toMatchObject([{ id: 'shop.web.1', onDisk: 'missing' }])
  expect(withDiskContents(missing, [], 'n1', ['shop.web.1'])).toEqual(found)
  expect(withDiskContents(withDeleted(missing, missing, ['n1']), [], 'n1', [])).toEqual([])
})

test('directories that are found on disks are attached newest first, and their ids are not reused', () => {
  const world = new PlatformWorld(2)
  world.directories = withDiskContents([], [], 'n1', ['shop.web.1'])
  world.directories = withDiskContents(world.directories, [], 'n2', ['shop.web.4'])
  expect(settle(world, store(1))).toEqual(['shop.web.4 n2'])
  expect(settle(world, store(3))).toEqual(['shop.web.4 n2', 'shop.web.1 n1', 'shop.web.5 n1'])
})

test('a blueprint that is deleted and applied again gets its directories back', () => {
  const world = new PlatformWorld(3)
  const places = settle(world, store(2))
  world.delete()
  world.until(() => world.assignment === undefined)
  expect(settle(world, store(2))).toEqual(places)
})
