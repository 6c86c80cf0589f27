import { expect, test } from 'vitest'
import { withRestart, withScale } from '../../../src/platform/deployments/operations.ts'
import { withSoleNodes } from '../../../src/platform/scheduler/sole-node.ts'
import { PlatformWorld, type SliceOptions, slice } from '../world.ts'

/** Starts a slice on n1, while the two other nodes are absent. */
function onOneServer(options: SliceOptions = {}) {
  const world = new PlatformWorld(3)
  for (const at of [1, 2]) world.crash(at)
  world.tick()
  world.apply(slice(options))
  settle(world)
  return world
}

function grown(options: SliceOptions = {}) {
  const world = onOneServer(options)
  for (const at of [1, 2]) world.start(at)
  settle(world)
  return world
}

function settle(world: PlatformWorld) {
  for (let tick = 0; tick < 100; tick++) world.tick()
  expect(world.state).toBe('healthy')
}

function soleNodeOf(world: PlatformWorld, view = world.view()) {
  return withSoleNodes({ name: 'shop', slices: [{ name: 'web' }] }, view)[0].soleNode
}

function change(world: PlatformWorld, changed) {
  world.blueprint = { record: changed.value, revision: world.blueprint.revision }
}

const nodesOf = (world: PlatformWorld) => new Set(world.instances.map(({ node }) => node))

test.each([2, 3, 5])('%i instances stay on the first node until the named restart', (instances) => {
  const world = grown({ instances })
  expect(nodesOf(world).size).toBe(1)
  expect(soleNodeOf(world)).toEqual({
    node: 'n1',
    advice: 'spread them: aether blueprint restart shop web',
  })
  change(world, withRestart(world.blueprint.record, 'web'))
  expect(soleNodeOf(world)).toBeUndefined()
  settle(world)
  expect([nodesOf(world).size, soleNodeOf(world)]).toEqual([Math.min(instances, 3), undefined])
})

test('there is no warning without another node, or for one instance', () => {
  expect(soleNodeOf(onOneServer())).toBeUndefined()
  expect(soleNodeOf(grown({ instances: 1 }))).toBeUndefined()
})

test.each([3, 2])('%i instances with three directories get a count that spreads', (instances) => {
  const world = grown({ hasData: true })
  change(world, withScale(world.blueprint.record, 'web', instances))
  settle(world)
  expect(soleNodeOf(world).advice).toMatch(/^add an .*: aether blueprint scale shop web 4$/)
  change(world, withScale(world.blueprint.record, 'web', 4))
  settle(world)
  expect([nodesOf(world).size, soleNodeOf(world)]).toEqual([2, undefined])
})

test.each([
  [{ memoryBytes: 0 }, 'n2 has 0 MB of memory left'],
  [{ javas: [] }, 'n2 has no Java 17'],
])('other nodes with %j must be prepared first', (lack, reason) => {
  for (const hasData of [false, true]) {
    const world = grown({ javaLeast: 17, hasData })
    const view = world.view()
    const hosts = view.hosts.map((host) => (host.id === 'n1' ? host : { ...host, ...lack }))
    const { advice } = soleNodeOf(world, { ...view, hosts })
    expect(advice).toContain(`prepare another node for it (${reason}`)
  }
})

test('a canary, which prevents the restart, must end first', () => {
  const world = grown()
  world.tryOut(10, slice({ build: 'v2' }))
  settle(world)
  expect(soleNodeOf(world).advice).toMatch(/^promote or roll back the canary, then spread/)
})
