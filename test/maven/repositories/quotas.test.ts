import { expect, test } from 'vitest'
import { Quotas } from '../../../src/maven/repositories/quotas.ts'
import { deployerNamed } from '../fixture.ts'
import { large, openLifecycle, unwrap } from '../lifecycle-fixture.ts'

const jar = (version) => `g/a/${version}/a-${version}.jar`

test('refuses an upload before its body, and says what to do', async () => {
  const { put, deployer, repository } = await openLifecycle({ quota: 1_000 })
  expect(await put(jar(1), 'a'.repeat(1_000))).toBe('created')
  const begun = await deployer.begin({
    repository,
    path: jar(2),
    sizeBytes: 1,
    actor: deployerNamed('ci'),
  })
  expect(begun.error.kind).toBe('quota')
  expect(begun.error.detail).toMatch(/^'r' uses 1000 B of its quota of 1000 B.*--quota/)
  expect(await put(jar(1), 'a'.repeat(1_000))).toBe('unchanged')
})

test('holds for uploads at the same time, and keeps no bytes of those it refuses', async () => {
  const { put, hasBlob } = await openLifecycle({ quota: 3 * 70_000 })
  const letters = [...'abcdefgh']
  const outcomes = await Promise.all(letters.map((it, index) => put(jar(index), large(it))))
  expect(outcomes.toSorted().join()).toBe('created,created,created,quota,quota,quota,quota,quota')
  for (const [index, letter] of letters.entries()) {
    expect(await hasBlob(large(letter))).toBe(outcomes[index] === 'created')
  }
})

test('is shared by all nodes', async () => {
  const { store, tree, repository, quotas } = await openLifecycle({ quota: 100 })
  await quotas.recount(repository)
  const nodes = [quotas, new Quotas({ store, tree }), new Quotas({ store, tree })]
  const charges = Array.from({ length: 30 }, (_, at) => nodes[at % 3].charge(repository, 10))
  expect((await Promise.all(charges)).filter(({ ok }) => ok)).toHaveLength(10)
})

test('a delete makes room, and a restore needs it', async () => {
  const { put, admin, quotas, repository } = await openLifecycle({ quota: 100 })
  await put(jar(1), 'a'.repeat(60))
  await admin('delete', { target: 'g:a:1' })
  expect(await put(jar(2), 'b'.repeat(90))).toBe('created')
  expect(await put(jar(2), 'b'.repeat(50))).toBe('replaced')
  expect((await admin('restore', { target: 'g:a:1' })).detail).toContain('quota')
  expect(unwrap(await quotas.usedBytes(repository))).toBe(50)
  expect(unwrap(await quotas.recount(repository)).bytes).toBe(50)
})

test('bytes that a crash left charged are given back soon after the first refusal', async () => {
  const { put, quotas, repository, pass } = await openLifecycle({ quota: 100 })
  await put(jar(1), 'a'.repeat(10))
  await quotas.charge(repository, 90)
  pass(11)
  expect(await put(jar(2), 'b')).toBe('quota')
  await expect.poll(() => put(jar(2), 'b')).toBe('created')
})
