import { expect, test } from 'vitest'
import type { BlobReference, Digest } from '../../../src/base/ids.ts'
import { err, ok } from '../../../src/base/result.ts'
import { systemJobs } from '../../../src/base/system-clock.driver.ts'
import { ReferenceReleaser } from '../../../src/cluster/blob/reference-releaser.driver.ts'

test('releases what was refused once there is room, and nothing twice', async () => {
  const released: string[] = []
  const jobs = systemJobs(() => {})
  let isFull = true
  let attempts = 0
  const releaser = new ReferenceReleaser(
    async (digest, references) => {
      attempts++
      if (isFull) return err({ kind: 'no-space' } as const)
      released.push(`${digest} ${references}`)
      return ok(undefined)
    },
    jobs,
    5,
  )
  const [a, b] = ['a', 'b'] as [BlobReference, BlobReference]
  expect(await releaser.release('x' as Digest, a)).toEqual({
    ok: false,
    error: { kind: 'no-space' },
  })
  await releaser.release('x' as Digest, b)
  await expect.poll(() => attempts).toBeGreaterThan(4)
  expect(released).toEqual([])
  expect(jobs.statuses()[0].lastError).toBe('could not free the space of 2 deleted files')
  isFull = false
  await expect.poll(() => released).toEqual(['x a', 'x b'])
  const done = attempts
  await new Promise((resolve) => setTimeout(resolve, 20))
  expect(attempts).toBe(done)
  expect(jobs.statuses()[0].consecutiveFailures).toBe(0)
})

test('releases in one write what goes together', async () => {
  const writes: string[] = []
  const releaser = new ReferenceReleaser(
    async (digest, references) => {
      writes.push(`${digest} ${references}`)
      return ok(undefined)
    },
    systemJobs(() => {}),
  )
  const names = ['x a', 'x b', 'y c', 'x d'].map(
    (name) => name.split(' ') as [Digest, BlobReference],
  )
  await Promise.all(names.map(([digest, reference]) => releaser.release(digest, reference)))
  await releaser.release('x' as Digest, 'e' as BlobReference)
  expect(writes).toEqual(['x a,b,d', 'y c', 'x e'])
})
