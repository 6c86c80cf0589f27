import { expect, test } from 'vitest'
import { pinConditions } from '../../../src/platform/deployments/secret-versions.ts'
import { slice } from '../world.ts'

const pinning = (db) => ({ desired: { slices: [slice({ secretVersions: { db } })] } })
const secrets = new Map([['db', { revision: 7, record: { changedMs: 2 } }]])

test('a revision can keep an old secret value, but no change can bring one back', () => {
  expect(pinConditions(pinning(1), pinning(1), secrets).value).toEqual([])
  expect(pinConditions(pinning(1), pinning(2), secrets).value).toEqual([
    { key: 'platform/secret/db', revision: 7 },
  ])
  expect(pinConditions(pinning(2), pinning(1), secrets).error.kind).toBe('conflict')
})
