import { expect, test } from 'vitest'
import { Caches } from '../../../src/cache/caches.ts'
import { Copies } from '../../../src/cache/replication/copies.driver.ts'

test('a replica that was never reached is not waited for once it is not wanted', () => {
  const caches = new Caches({ bytesMax: 1_024 ** 2, nowMs: 1_000, seed: [1, 2] })
  const copies = new Copies(caches.open('shop/0'), caches)
  copies.setReplicas(1, new Map([['n2', undefined]]))
  expect(copies.areCompleteIn(1)).toBe(false)
  copies.setReplicas(2, new Map())
  expect(copies.areCompleteIn(2)).toBe(true)
})
