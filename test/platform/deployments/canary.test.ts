import { expect, test } from 'vitest'
import { withVersion } from '../../../src/platform/deployments/canary.ts'
import type { BlueprintRecord } from '../../../src/platform/state/records.ts'
import { PlatformWorld, slice } from '../world.ts'

const OLD = ['v1', 'v1', 'v1']

/** Three instances of `v1`, and a canary of `build` that has started unless it is bad. */
function trying(build: string, percent = 10, nodes = 3): PlatformWorld {
  const world = new PlatformWorld(nodes)
  world.apply(slice())
  expect(world.until(() => world.state === 'healthy')).toBe(true)
  world.tryOut(percent, slice({ build }))
  const isOver = () => world.blueprint?.record.canary?.hasStarted ?? true
  expect(world.until(isOver)).toBe(true)
  return world
}

test('a canary runs beside the version before, with as many instances as its share needs', () => {
  expect(trying('v2').builds()).toEqual([...OLD, 'v2'])
  expect(trying('v2', 50).builds()).toEqual([...OLD, 'v2', 'v2'])
})

test('its share grows and shrinks', () => {
  const world = trying('v2')
  world.tryOut(100, slice({ build: 'v2' }))
  expect(world.until(() => world.serving() === 6)).toBe(true)
  world.tryOut(10, slice({ build: 'v2' }))
  expect(world.until(() => world.running().length === 4)).toBe(true)
  expect(world.builds()).toEqual([...OLD, 'v2'])
})

test('it is promoted in steps, and its instances stay', () => {
  const world = trying('v2')
  const tried = world.instances.find(({ build }) => build === 'v2')
  world.promote()
  world.until(() => {
    expect(world.serving()).toBeGreaterThanOrEqual(3)
    return world.state === 'healthy'
  })
  expect(world.builds()).toEqual(['v2', 'v2', 'v2'])
  expect(world.instances).toContainEqual(tried)
})

test('it leaves when it is rolled back', () => {
  const world = trying('v2')
  world.rollback()
  expect(world.until(() => world.running().length === 3)).toBe(true)
  expect(world.builds()).toEqual(OLD)
  expect(world.blueprint?.record).toMatchObject({ state: 'healthy', failed: [2] })
})

test('it is the first to leave when another version is applied', () => {
  const world = trying('v2')
  world.apply(slice({ build: 'v3' }))
  world.tick()
  world.tick()
  expect(world.builds()).toEqual(OLD)
  expect(world.until(() => world.state === 'healthy')).toBe(true)
  expect(world.builds()).toEqual(['v3', 'v3', 'v3'])
})

test('another canary takes its place', () => {
  const world = trying('v2')
  world.tryOut(10, slice({ build: 'v3' }))
  expect(world.until(() => world.builds().join() === [...OLD, 'v3'].join())).toBe(true)
  expect(world.blueprint?.record.failed).toEqual([2])
})

test('one that crashes is taken back, whether it has ever started or not', () => {
  const world = trying('bad')
  expect(world.until(() => world.running().length === 3)).toBe(true)
  const failure = { revision: 2, slice: 'web', reason: 'ended with code 1' }
  expect(world.blueprint?.record).toMatchObject({ state: 'healthy', failure, failed: [2] })
  const later = trying('v2')
  later.spoil('v2')
  expect(later.until(() => later.running().length === 3)).toBe(true)
  expect(later.blueprint?.record).toMatchObject({ desired: { revision: 1 }, failure })
})

test('it is not blamed for what the version before suffers from too', () => {
  const world = trying('v2')
  world.spoil('v1')
  world.spoil('v2')
  for (let tick = 0; tick < 60; tick++) world.tick()
  world.mend('v1')
  world.mend('v2')
  expect(world.until(() => world.serving() === 4)).toBe(true)
  expect(world.blueprint?.record.canary?.percent).toBe(10)
})

test('it outlives nodes, also where no other has room for it', () => {
  const world = trying('v2', 10, 1)
  world.crash(0)
  for (let tick = 0; tick < 60; tick++) world.tick()
  world.start(0)
  expect(world.until(() => world.serving() === 4)).toBe(true)
  expect(world.builds()).toEqual([...OLD, 'v2'])
})

test('a slice that the canary adds runs until the canary ends', () => {
  const world = trying('v2')
  const added = slice({ name: 'cart', build: 'c1', instances: 1 })
  world.tryOut(10, slice({ build: 'v2' }), added)
  expect(world.until(() => world.serving('cart') === 1)).toBe(true)
  world.rollback()
  expect(world.until(() => world.running('cart').length === 0)).toBe(true)
})

test('what cannot run in two versions is refused', () => {
  const desired = { name: 'shop', requires: [], routes: [], revision: 1, appliedMs: 0, by: '' }
  const refusalOf = (old: object, next: object, state: BlueprintRecord['state'] = 'healthy') => {
    const record = { desired: { ...desired, slices: [slice(old)] }, state }
    const planned = withVersion(record, { ...desired, slices: [slice(next)] }, 10)
    return planned.ok ? undefined : planned.error.detail
  }
  expect(refusalOf({}, { build: 'v2' })).toBeUndefined()
  expect(refusalOf({}, { build: 'v2', hasData: true })).toMatch(/^web has data/)
  expect(refusalOf({ isSingleton: true }, { build: 'v2' })).toMatch(/^web is a singleton/)
  expect(refusalOf({}, { instances: 5 })).toMatch(/^no slice of shop has changed/)
  expect(refusalOf({}, { build: 'v2' }, 'changing')).toMatch(/^shop is not healthy/)
})

test('a canary that is applied again takes a changed min_healthy_time', () => {
  const { record } = trying('v2').blueprint
  const again = { ...record.canary.version, revision: 3 }
  expect(withVersion(record, again, 20).value.canary.version.revision).toBe(2)
  const changed = withVersion(record, { ...again, minHealthyMs: 90_000 }, 20).value
  expect(changed.canary.version).toMatchObject({ revision: 3, minHealthyMs: 90_000 })
  expect(changed.failed ?? []).toEqual([])
})
