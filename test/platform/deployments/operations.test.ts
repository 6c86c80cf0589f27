import { expect, test } from 'vitest'
import { isEquivalent } from '../../../src/platform/deployments/canary.ts'
import { withRestart, withScale } from '../../../src/platform/deployments/operations.ts'
import { isPaused } from '../../../src/platform/state/revisions.ts'
import { PlatformWorld, slice } from '../world.ts'

function running(...slices) {
  const world = new PlatformWorld(3)
  world.apply(...slices)
  world.until(() => world.state !== 'changing')
  return world
}

function change(world, operation, ...args) {
  const changed = operation(world.blueprint.record, ...args)
  if (changed.ok) world.blueprint = { ...world.blueprint, record: changed.value }
  return changed.error?.detail
}

const job = slice({ name: 'job', build: 'j1', instances: 1 })

test('a restart replaces the instances of one slice while all of them keep serving', () => {
  const world = running(slice(), job)
  const before = world.blueprint.record.desired
  change(world, withRestart, 'web')
  const isDone = world.until(() => {
    expect(world.serving()).toBeGreaterThanOrEqual(3)
    return world.state === 'healthy'
  })
  expect(isDone).toBe(true)
  expect(world.builds()).not.toContain('v1')
  expect(world.builds('job')).toEqual(['j1'])
  expect(isEquivalent(before, world.blueprint.record.desired)).toBe(true)
})

test.each([
  ['sticky', { slices: [slice({ isSticky: true })] }],
  ['singleton', { slices: [slice({ isSingleton: true })] }],
  ['metrics', { slices: [slice({ metrics: { path: '/metrics' } })] }],
  ['services', { services: { messaging: { replicas: 1 } } }],
])('a rollback does not skip a revision that differs only in %s', (_, difference) => {
  const before = { ...running(slice()).blueprint.record.desired, slices: [slice()] }
  expect(isEquivalent(before, { ...before })).toBe(true)
  expect(isEquivalent(before, { ...before, ...difference })).toBe(false)
})

test('a restart whose instances crash leaves the old instances running', () => {
  const world = running(slice())
  const before = world.instances
  change(world, withRestart, undefined)
  world.spoil(world.blueprint.record.desired.slices[0].build)
  expect(world.until(() => world.state === 'healthy')).toBe(true)
  expect(world.instances).toEqual(before)
})

test('a scaled count survives a crashing neighbor and a failed rollout', () => {
  const world = running(slice(), job)
  world.spoil('j1')
  change(world, withScale, 'web', 5)
  world.until(() => false, 60)
  expect(world.serving()).toBe(5)
  world.mend('j1')
  world.apply(slice({ build: 'bad' }))
  world.until(() => world.state === 'healthy')
  expect(world.builds()).toEqual(Array(5).fill('v1'))
})

test('a blueprint that never became healthy can be paused', () => {
  const world = running(slice({ build: 'bad' }))
  change(world, withScale, 'web', 0)
  expect(world.until(() => world.instances.length === 0)).toBe(true)
})

test.each(['web', 'renamed'])('a pause includes the canary %s, until it ends', (name) => {
  const world = running(slice())
  const builds = () => world.instances.map(({ build }) => build).sort()
  world.tryOut(10, slice({ name, build: 'v2' }))
  world.until(() => world.blueprint.record.canary.hasStarted)
  for (const instances of [0, 1, 0]) {
    expect(change(world, withScale, 'web', instances)).toBeUndefined()
    world.until(() => false, 60)
    expect(builds()).toEqual(instances === 0 ? [] : ['v1', 'v2'])
    expect(isPaused(world.blueprint.record, name)).toBe(instances === 0)
  }
  world.promote()
  world.until(() => world.state === 'healthy')
  expect(builds()).toEqual(['v2', 'v2', 'v2'])
})

test('a canary cannot be paused while it starts', () => {
  const world = running(slice(), job)
  world.tryOut(10, slice({ build: 'v2' }), job)
  expect(change(world, withScale, 'web', 0)).toContain('is rolling out')
  world.until(() => world.blueprint.record.canary.hasStarted)
  expect(change(world, withScale, 'job', 0)).toBeUndefined()
})

test('an operation that cannot take effect says why', () => {
  const web = slice({ autoscaling: { min: 1, max: 4 } })
  const singleton = { ...job, isSingleton: true, instances: 0 }
  const world = running(web, singleton)
  expect(change(world, withScale, 'web', 2)).toContain('is managed by the autoscaler')
  expect(change(world, withScale, 'job', 2)).toContain('is a singleton')
  expect(change(world, withRestart, 'job')).toBe('job has no instances to restart')
  expect(change(world, withRestart, 'wbe')).toBe('shop has no slice "wbe"; available: web, job')
  world.tryOut(10, { ...web, build: 'v2' }, singleton)
  expect(change(world, withRestart, undefined)).toContain('has a canary')
  world.promote()
  expect(change(world, withScale, 'job', 1)).toContain('is rolling out')
})
