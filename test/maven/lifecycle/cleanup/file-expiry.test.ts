import { expect, onTestFinished, test } from 'vitest'
import { runCleanup } from '../../../../src/maven/lifecycle/cleanup/run-cleanup.ts'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { recordKeyOf } from '../../../../src/maven/store/partition-key.ts'
import { newRemovalCause } from '../../../../src/maven/write/removal.ts'
import { pace } from '../../idle-pace.ts'
import { DAY_MINUTES, openLifecycle, unwrap } from '../../lifecycle-fixture.ts'
import { file, openProxy } from '../../proxy/proxy-fixture.ts'

const pathsIn = (report) => report.expired.listed.map(({ artifact }) => artifact).sort()

async function openHosted(...paths: string[]) {
  const core = await openLifecycle()
  for (const path of paths) await core.put(path, path)
  await core.flushDownloads()
  const expire = async (rules, options?) => pathsIn(unwrap(await core.runCleanup(rules, options)))
  return { ...core, expire }
}

test('old raw files go to the trash, but not the files within a version', async () => {
  const core = await openHosted('top.txt', 'site/docs/1.0/index.html', 'g/a/1/site/index.html')
  await core.deploy('g:a:1')
  core.pass(31 * DAY_MINUTES)
  await core.put('site/new.txt', 'new')
  const expired = ['site/docs/1.0/index.html', 'top.txt']
  expect(await core.expire({ keepFilesAge: '30d' }, { isDryRun: true })).toEqual(expired)
  expect(await core.get('top.txt')).toBe('top.txt')
  expect(await core.expire({ keepFilesAge: '30d' })).toEqual(expired)
  expect(await core.get('top.txt')).toBe('not-found')
  await core.admin('restore', { target: 'site/docs/1.0/index.html' })
  expect(await core.expire({ keepFilesAge: '30d' })).toEqual([])
})

test('a download keeps a raw file', async () => {
  const { expire, pass, reader, repository, proxies } = await openHosted('d/used', 'd/unused')
  pass(20 * DAY_MINUTES)
  proxies.recordServed(unwrap(await reader.file(repository, parseLayout('d/used'))))
  expect(await expire({ keepFilesUsed: '30d' })).toEqual([])
  pass(20 * DAY_MINUTES)
  expect(await expire({ keepFilesUsed: '30d' })).toEqual(['d/unused'])
})

test('a raw file is not unused before downloads have been recorded for the whole time', async () => {
  const { put, pass, runCleanup, downloads, store } = await openLifecycle()
  await put('d/old', 'old')
  pass(90 * DAY_MINUTES)
  await downloads.begin(store.nowMs())
  expect(unwrap(await runCleanup({ keepFilesUsed: '30d' }, { isDryRun: true })).kept).toEqual([
    { artifact: 'd/old', reason: 'downloads not yet counted for 30d' },
  ])
})

test('patterns and scopes exempt raw files, also those that look like versions', async () => {
  const zips = ['1', '2', '3'].map((version) => `tools/cli/${version}/cli-${version}.zip`)
  const { pass, runCleanup } = await openHosted('a/x.pdf', 'a/x.txt', 'legal/deep/x.txt', ...zips)
  pass(31 * DAY_MINUTES)
  const exemptions = { keepMatching: ['*.pdf', 'tools/*-1.zip'], cleanupExclude: ['legal'] }
  const report = unwrap(await runCleanup({ raw: true, keepFilesAge: '30d', ...exemptions }))
  expect(report).toMatchObject({ listed: [{ artifact: 'tools:cli:2' }], warnings: [] })
  expect(pathsIn(report)).toEqual(['a/x.txt'])
})

test('rules for versions say that they do not apply to raw files', async () => {
  const { runCleanup } = await openHosted('a/x.txt')
  expect(unwrap(await runCleanup({ keepAge: '1d' })).warnings[0]).toContain('keep-files-age')
})

test("a proxy's unused files expire, unless they were imported or it is offline", async () => {
  const proxy = await openProxy()
  onTestFinished(() => proxy.close())
  const [used, unused, imported] = ['a', 'b', 'c'].map((it) => `org/lib/${it}/1/${it}-1.jar`)
  for (const path of [used, unused, imported]) {
    proxy.remotes.answer(path, file(path))
    await proxy.get(path)
  }
  const place = recordKeyOf('central', parseLayout(imported))
  await proxy.store.changeFile(place, (record) => ({ ...record, isBrought: true }))
  const expire = async (rules) => {
    const parts = { ...proxy.core, pace, artifactsInUse: async () => ({ ok: true, value: [] }) }
    const repository = { ...parts.repositories.proxies()[0], ...rules }
    const cause = newRemovalCause(proxy.store, { entryPoint: 'cleanup', name: 'alice' })
    return pathsIn(unwrap(await runCleanup(parts, { repository, cause, isCancelled: () => false })))
  }
  proxy.pass(31 * DAY_MINUTES)
  await proxy.get(used)
  expect(await expire({ keepFilesUsed: '30d', offline: true })).toEqual([])
  expect(await expire({ keepFilesUsed: '30d' })).toEqual([unused])
  expect(await expire({ keepFilesAge: '30d' })).toEqual([used])
  expect(await proxy.stored(imported)).toBeDefined()
  proxy.remotes.answer(unused, file('changed upstream'))
  expect(await proxy.get(unused)).toBe('withheld')
})
