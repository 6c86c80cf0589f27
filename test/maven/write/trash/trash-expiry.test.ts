import { hash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { newRemovalCause } from '../../../../src/maven/write/removal.ts'
import { TrashExpiry } from '../../../../src/maven/write/trash/trash-expiry.ts'
import { DAY_MINUTES, large, openLifecycle } from '../../lifecycle-fixture.ts'

const GiB = 2 ** 30
const ALL = ['g:a:3', 'g:a:2', 'g:a:1']

/** A trash with three versions of 68 KB, which were removed on three days. */
async function open(entryPoints = ['cleanup', 'cleanup', 'cleanup']) {
  const opened = await openLifecycle()
  const { store } = opened
  const space = { freeBytes: 50 * GiB, totalBytes: 100 * GiB }
  const cluster = { behindMs: 0, isAllowed: true, shared: [] }
  const audited = []
  const warnings = []
  const expiry = new TrashExpiry({
    trash: opened.trash,
    clock: { nowMs: () => store.nowMs(), reachedMs: () => store.nowMs() - cluster.behindMs },
    hosting: {
      freeSpace: async () => space,
      reclaim: {
        isAllowed: async () => cluster.isAllowed,
        freesDisk: async (digest) => !cluster.shared.includes(digest),
      },
    },
    audit: async (subject, { detail }) => audited.push(`${subject}: ${detail}`),
    log: { warn: (_, message) => warnings.push(message) },
  })
  for (const [at, entryPoint] of entryPoints.entries()) {
    const version = `${at + 1}`
    await opened.deploy(`g:a:${version}`, { jar: large(version) })
    const cause = newRemovalCause(store, { entryPoint, name: 'alice' })
    await opened.remover.remove(opened.repository, `g/a/${version}`, { cause })
    opened.pass(DAY_MINUTES)
  }
  const left = async () => {
    await expiry.poll(() => false)
    return (await opened.admin('trash', {})).items.map(({ name }) => name)
  }
  return { ...opened, expiry, space, cluster, left, audited, warnings }
}

describe('by age', () => {
  test('the trash empties itself after 14 days', async () => {
    const { left, pass, audited, hasBlob } = await open()
    pass(10.5 * DAY_MINUTES)
    expect(await left()).toEqual(ALL)
    pass(DAY_MINUTES)
    expect(await left()).toEqual(['g:a:3', 'g:a:2'])
    expect(await hasBlob(large('1'))).toBe(false)
    expect(audited).toEqual(['trash: 2 files, 68 KB, expired: g:a:1'])
  })

  test('what the build limit has removed leaves after 24 hours, before older items', async () => {
    const { left, pass, deploy, admin, store, remover, repository } = await open()
    await deploy('g:b:1')
    const cause = newRemovalCause(store, { entryPoint: 'buildLimit', name: 'aether' })
    await remover.remove(repository, 'g/b/1', { cause })
    const [{ deletedMs, expiresMs }] = (await admin('trash', {})).items
    expect(expiresMs - deletedMs).toBe(DAY_MINUTES * 60_000)
    pass(DAY_MINUTES - 60)
    expect(await left()).toEqual(['g:b:1', ...ALL])
    pass(60)
    expect(await left()).toEqual(ALL)
  })

  test('a refused purge counts as a failure until it is repeated, a minute later', async () => {
    const { expiry, left, pass, store } = await open()
    pass(30 * DAY_MINUTES)
    const { write } = store
    store.write = async () => ({ ok: false, error: { kind: 'unavailable', reason: 'no quorum' } })
    expect((await expiry.poll(() => false)).ok).toBe(false)
    store.write = write
    expect((await expiry.poll(() => false)).ok).toBe(false)
    pass(1)
    expect(await expiry.poll(() => false)).toBeUndefined()
    expect(await left()).toEqual([])
  })

  test('the trash stays until the cluster has reached that time', async () => {
    const { left, pass, cluster } = await open()
    pass(30 * DAY_MINUTES)
    cluster.behindMs = 30 * DAY_MINUTES * 60_000
    expect(await left()).toEqual(ALL)
  })
})

describe('when disk space is short', () => {
  test('the oldest items go, as far as that is needed', async () => {
    const { left, space, pass, audited } = await open()
    space.freeBytes = 5 * GiB - 100_000
    expect(await left()).toEqual(['g:a:3'])
    expect(audited).toEqual(['trash: 4 files, 137 KB, because disk space is low: g:a:1, g:a:2'])
    // The chunks have not left the disk yet.
    pass(1)
    space.freeBytes -= 10_000
    expect(await left()).toEqual(['g:a:3'])
  })

  test.each([
    { totalBytes: 100 * GiB, freeBytes: 5 * GiB - 50_000 },
    // Uploads are rejected below 2 MB.
    { totalBytes: 8_000_000, freeBytes: 2_900_000 },
    { totalBytes: 8_000_000, freeBytes: 1_990_000 },
  ])("a person's deletion stays, with $freeBytes bytes free", async (measured) => {
    const { left, space, pass } = await open(['delete', 'cleanup', 'withdrawal', 'cleanup'])
    Object.assign(space, measured)
    await left()
    pass(5)
    expect(await left()).toEqual(['g:a:3', 'g:a:1'])
  })

  test('what a repeated deploy has replaced goes, unlike a deletion', async () => {
    const { left, space, put } = await open(['delete'])
    await put('g/b/1/b-1.jar', large('x'))
    await put('g/b/1/b-1.jar', large('y'))
    expect(await left()).toEqual(['g/b/1/b-1.jar', 'g:a:1'])
    space.freeBytes = 5 * GiB - 50_000
    expect(await left()).toEqual(['g:a:1'])
  })

  test.each([
    ['delete', 'no-space', 'jar of g:a:1'],
    ['withdrawal', 'no-space', 'jar of g:a:1'],
    ['purge', undefined, 'not-found'],
    ['cleanup', undefined, 'not-found'],
  ])('on a full disk, a removal by %s has the error %s', async (entryPoint, kind, served) => {
    const { deploy, store, disk, repository, jar, startCore } = await openLifecycle()
    const { remover } = startCore({ hosting: { freeSpace: () => disk.freeSpace() } })
    // A full disk still takes small values.
    await deploy('g:a:1', { pom: `<description>${'x'.repeat(2_000)}</description>` })
    const cause = newRemovalCause(store, { entryPoint, name: 'alice' })
    disk.freeSpace = async () => ({ freeBytes: 230 * 2 ** 20, totalBytes: 100 * GiB })
    const removed = await remover.remove(repository, 'g/a/1', { cause })
    expect([removed.error?.kind, await jar('g:a:1')]).toEqual([kind, served])
  })

  test.each([0, 4 * GiB])('a trash that cannot help stays, with %d bytes free', async (free) => {
    const { left, space, pass, warnings } = await open()
    space.freeBytes = free
    expect(await left()).toEqual(ALL)
    pass(2)
    expect(await left()).toEqual(ALL)
    expect(warnings).toEqual([expect.stringContaining('would not free enough')])
  })

  test('a trash that lets uploads go on goes, although the shortage stays', async () => {
    const { left, space } = await open()
    Object.assign(space, { totalBytes: 8_000_000, freeBytes: 1_900_000 })
    expect(await left()).toEqual([])
  })

  test('small items stay, and those whose bytes other files share', async () => {
    const { left, space, cluster, deploy, store, remover, repository } = await open()
    await deploy('g:small:1')
    const cause = newRemovalCause(store, { entryPoint: 'cleanup', name: 'aether' })
    await remover.remove(repository, 'g/small/1', { cause })
    cluster.shared.push(hash('sha256', large('1')))
    Object.assign(space, { totalBytes: 8_000_000, freeBytes: 1_900_000 })
    expect(await left()).toEqual(['g:small:1', 'g:a:1'])
  })

  test('a node that is not allowed to leaves the trash alone', async () => {
    const { left, space, cluster } = await open()
    cluster.isAllowed = false
    space.freeBytes = 5 * GiB - 100_000
    expect(await left()).toEqual(ALL)
  })

  test('a delete is refused rather than final while only one node is full', async () => {
    const { deploy, store, disk, repository, jar, startCore } = await openLifecycle()
    await deploy('g:a:1')
    const freeSpace = async () => ({ freeBytes: 50 * GiB, totalBytes: 100 * GiB })
    const { remover } = startCore({ hosting: { freeSpace } })
    const cause = newRemovalCause(store, { entryPoint: 'delete', name: 'alice' })
    disk.capacityBytes = 1
    const removed = await remover.remove(repository, 'g/a/1', { cause })
    disk.capacityBytes = GiB
    expect(removed.error.kind).toBe('no-space')
    expect(await jar('g:a:1')).toBe('jar of g:a:1')
  })
})
