/** What a rollback keeps, and what the status and the history tell, in virtual time. */
import { expect, test } from 'vitest'
import { showHealthy } from '../../../src/api-types/blueprints-text.ts'
import { outcomeOf, rollbackRevisionOf } from '../../../src/platform/index.ts'
import { SimulatedPlatform } from './simulated-platform.ts'

/** Applies a version for each of these settings of the slice. */
async function applied(...versions) {
  const start = (_, { env }) => env.VERSION === 'broken'
  const platform = new SimulatedPlatform({ start, onRecords: () => {} })
  await platform.open()
  await platform.stores.publish('com.acme:web:1')
  for (const [version, settings] of versions.entries()) {
    await platform.applyFile(fileOf(version, settings))
    await platform.settle()
  }
  return platform
}

function fileOf(version, settings = '') {
  return `[blueprint]
    name = "shop"
    min_healthy_time = 0
    [slices."com.acme:web:1"]
    env = { VERSION = "${version}" }
    ${settings.includes('memory') ? '' : 'memory = "128MB"'}
    ${settings}`
}

async function historyOf(platform) {
  const history = await platform.history()
  const record = platform.cluster.blueprint()
  const outcomes = history.map((version) => outcomeOf(version, history, record))
  return { outcomes, rollbackRevision: rollbackRevisionOf(history, record, new Map()) }
}

test.each([
  [4, '', 4, 'web keeps the 4 instances that it was scaled to'],
  [0, '', 0, 'web stays paused'],
  [0, 'singleton = true', 0, 'web stays paused'],
  [4, 'singleton = true', 1, 'is a singleton'],
  [0, 'instances = { min = 2, max = 3 }', 2, 'is autoscaled'],
  [4, 'memory = "5GB"', 1, 'cannot be placed'],
])('scaled to %i, a rollback to [%s] runs %i', async (scale, settings, wanted, note) => {
  const platform = await applied(settings, '')
  await platform.scale('web', scale)
  await platform.settle()
  expect((await platform.rollBack()).notes).toEqual([expect.stringContaining(note)])
  await platform.settle()
  expect(platform.status().slices).toMatchObject([{ wanted, healthy: wanted }])
})

test('an apply ends the scale, also for a later rollback to a scaled revision', async () => {
  const platform = await applied('instances = 2', '')
  await platform.scale('web', 4)
  const { revision } = await platform.rollBack()
  await platform.settle()
  await platform.applyFile(fileOf('next'))
  await platform.settle()
  expect((await platform.rollBack(revision)).slices).toMatchObject([{ instances: 2 }])
})

test.each([
  ['scale', (platform) => platform.scale('web', 2)],
  ['restart', (platform) => platform.restart()],
  ['apply', (platform) => platform.applyFile(fileOf('next'))],
  ['rollback', (platform) => platform.rollBack(1)],
])('the history keeps why a release has failed, after %s', async (_, change) => {
  const platform = await applied('', '')
  await platform.applyFile(fileOf('broken'))
  await platform.sleep(200)
  expect(showHealthy(...platform.status().slices)).toBe('0 of 1, and 1 of another revision')
  await platform.settle()
  const { failure } = platform.status()
  const failed = { hasFailed: true, failure: { revision: 3, reason: failure.reason } }
  const before = await historyOf(platform)
  expect([before.outcomes[2], before.rollbackRevision]).toMatchObject([failed, undefined])
  await change(platform)
  await platform.settle()
  expect(platform.status().failure).toBeUndefined()
  expect((await historyOf(platform)).outcomes[2]).toMatchObject(failed)
})

test.each([
  ['stopped', undefined],
  ['ended by a rollback', 1],
])('a canary that is %s has not failed', async (_, revision) => {
  const platform = await applied('', '')
  expect((await historyOf(platform)).rollbackRevision).toBe(1)
  await platform.applyFile(fileOf('canary'), 50)
  await platform.settle()
  await platform.rollBack(revision)
  const { outcomes } = await historyOf(platform)
  expect(outcomes[2]).toEqual({ hasFailed: false, isEndedCanary: true })
})
