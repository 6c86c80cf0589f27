import { expect, test } from 'vitest'
import { formatUtcDate } from '../../../../src/base/timestamp.ts'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { DownloadCounter } from '../../../../src/maven/policy/usage/download-counter.ts'
import { mergeDownloads, NO_DOWNLOADS } from '../../../../src/maven/policy/usage/downloads.ts'
import { DAY_MINUTES, openLifecycle } from '../../lifecycle-fixture.ts'

test('counts files and POMs by version and by day, with the most recent user first', async () => {
  const { download, admin, pass, ...core } = await openLifecycle()
  for (const ending of ['.pom', '.module', '.jar', '.jar.asc']) download('g:a:1', 'bob', ending)
  await core.flushDownloads()
  pass(DAY_MINUTES)
  for (const name of ['g:a:1', 'g:a:1', 'g:a:10', 'g:other:1']) download(name, 'carol')
  expect(await admin('usage', { artifact: 'g:a:1' })).toMatchObject({
    entries: [
      { version: '1', downloads: 3, pomDownloads: 1, users: [{ name: 'carol' }, { name: 'bob' }] },
    ],
    days: [
      { day: '2024-01-02', downloads: 1, pomDownloads: 1 },
      { day: '2024-01-03', downloads: 2, pomDownloads: 0 },
    ],
  })
  const { entries } = await admin('usage', { artifact: 'g:a' })
  expect(entries.map(({ version }) => version)).toEqual(['10', '1'])
  expect((await admin('usage', {})).entries).toMatchObject([{ repository: 'r', downloads: 5 }])
})

test('nodes that write at the same time lose no count', async () => {
  const { admin, store, ...core } = await openLifecycle()
  const nodes = [1, 2, 3].map(() => new DownloadCounter(core.downloads, store, core.gaps))
  for (let version = 0; version < 100; version++) {
    const layout = parseLayout(`g/a/${version}/a-${version}.jar`)
    for (const [index, node] of nodes.entries()) node.count('r/g/a', layout, `ci${index}`, true)
  }
  await Promise.all(nodes.map((node) => node.flush()))
  const { entries } = await admin('usage', { artifact: 'g:a' })
  expect(entries.filter((it) => it.downloads === 3 && it.users.length === 3)).toHaveLength(100)
})

test('counts that a full disk refuses are written later, once', async () => {
  const { download, admin, disk, ...core } = await openLifecycle()
  const { capacityBytes } = disk
  disk.capacityBytes = 0
  download('g:a:1')
  await core.flushDownloads()
  disk.capacityBytes = capacityBytes
  download('g:a:1')
  expect((await admin('usage', { artifact: 'g:a:1' })).entries).toMatchObject([{ downloads: 2 }])
})

test('a record stays bounded over years and many users', () => {
  let record = NO_DOWNLOADS
  for (let day = 0; day < 410; day++) {
    const lastMs = day * 86_400_000
    const users = [{ name: `user${day}`, lastMs }]
    const days = { [formatUtcDate(lastMs)]: [1, 0] }
    record = mergeDownloads(record, { downloads: 1, pomDownloads: 0, lastMs, users, days })
  }
  expect([record.downloads, record.users.length, record.users[0].name]).toEqual([
    410,
    50,
    'user409',
  ])
  expect(Object.keys(record.days)).toHaveLength(400)
  expect(Object.keys(record.days)[0]).toBe('1970-01-11')
})

test('readers see the counts, deployers the users too, and others nothing', async () => {
  const { download, admin } = await openLifecycle()
  download('g:a:1')
  const seenBy = async (permission, input = { artifact: 'g:a:1' }) =>
    (await admin('usage', input, [permission])).entries
  expect(await seenBy({ action: 'read' })).toMatchObject([{ downloads: 1, users: undefined }])
  expect(await seenBy({ action: 'deploy', groupId: 'g' })).toMatchObject([
    { users: [{ name: 'bob' }] },
  ])
  expect(await seenBy({ action: 'read', groupId: 'h' })).toEqual([])
  expect(await seenBy({ action: 'read', groupId: 'h' }, {})).toEqual([])
})
