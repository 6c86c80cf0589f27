import { expect, test } from 'vitest'
import { clientsOf } from '../../../src/platform/services/service-view.ts'
import { bundledDescriptor } from '../../support/fixture/descriptor.ts'

const DAY_MS = 86_400_000

function revision(build, messaging) {
  const slices = [{ name: 'web', build, jar: { digest: build } }]
  return { requires: [{ service: 'messaging' }], slices, services: { messaging } }
}

function settingsAt(state, desired) {
  const good = revision('v1', { retention: '30d', quota: '1GB' })
  const records = {
    blueprints: new Map([['shop', { record: { state, desired, good } }]]),
    assignments: new Map(),
    clientKeys: new Map(),
    generations: new Map(),
    key: 'ab'.repeat(32),
  }
  return clientsOf('messaging', bundledDescriptor('messaging'), records).shop.settings
}

test('a lower retention applies only when its rollout has succeeded', () => {
  const desired = revision('v2', { retention: '1d', retention_bytes: '64MB' })
  expect(settingsAt('changing', desired)).toMatchObject({
    retention: 30 * DAY_MS,
    retentionBytes: undefined,
  })
  expect(settingsAt('healthy', desired)).toMatchObject({
    retention: DAY_MS,
    retentionBytes: 64 * 2 ** 20,
  })
})

test('a removed retention does not fall back to its default during the rollout', () => {
  expect(settingsAt('changing', revision('v2', {})).retention).toBe(30 * DAY_MS)
})

test('new instances start with their higher quota and their partition count', () => {
  const desired = revision('v2', { quota: '2GB', partitions: 6 })
  expect(settingsAt('changing', desired)).toMatchObject({ quota: 2 * 2 ** 30, partitions: 6 })
})

test('a lower retention applies immediately if no instance is replaced', () => {
  expect(settingsAt('changing', revision('v1', { retention: '1d' })).retention).toBe(DAY_MS)
})
