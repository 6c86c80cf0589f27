/** Files outside Maven's layout: catalogs, and the distributions that wrappers download. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { file, openProxy } from './proxy-fixture.ts'

const CENTRAL = 'https://upstream.example/maven2'
const LATER = 'https://later.example'

let proxy: Awaited<ReturnType<typeof openProxy>>

beforeAll(async () => {
  proxy = await openProxy({
    later: proxySettings({ url: LATER }),
    public: { type: 'group', members: ['r', 'central', 'later'] },
  })
  const deployed = [
    'com/acme/app/1.0/app-1.0.pom',
    'com/plugins/tool_2.12_1.0/1.3/tool-1.3.jar',
    'com.acme/module/1.0/ivys/ivy.xml',
    'tools/own/setup.sh',
    'v18.0.0/patched.txt',
  ]
  for (const path of deployed) await proxy.put(path, '<project></project>')
})
afterAll(() => proxy.close())

test.each([
  'archetype-catalog.xml',
  'gradle-8.5-bin.zip',
  'distributions/gradle-8.5-all.zip',
  'v20.1.0/node-v20.1.0-linux-x64.tar.xz',
  'v20.1.0/win-x64/node.exe',
  'v18.0.0/SHASUMS256.txt',
  'npm/-/npm-10.2.0.tgz',
  'p2.index',
  'releases/2024-03/content.xml.xz',
  'release/v1.29.0/bin/linux/amd64/kubectl',
  'KEYS',
  'com/readme.txt',
  'com/other/site.zip',
  'tools/theirs/setup.sh',
  'com.acme/theirs/1.0/ivys/ivy.xml',
])('%s is fetched, whatever was deployed beside it', async (path) => {
  proxy.remotes.answer(path, file('theirs'))
  expect(await proxy.get(path)).toBe('theirs')
})

test.each([
  'com/acme/app/notes.txt',
  'com/acme/app/9.0/ivy.xml',
  'com/acme/new/9.0/ivy.xml',
  'com/acme/new_2.12_1.0/9.0/new-9.0.jar',
  'com/plugins/tool_2.12_1.0/9.0/tool-9.0.jar',
  'com.acme/module/9.0/ivy.xml',
  'com.acme/module/9.0/jars/module.jar',
  'com/own/file.zip',
])('%s belongs to an artifact or a group of ours, so nobody is asked', async (path) => {
  proxy.remotes.answer(path, file('theirs'))
  proxy.asked()
  expect(await proxy.get(path)).toBe('not-found')
  expect(proxy.asked()).toEqual([])
})

test('a directory is no file', async () => {
  proxy.remotes.answer('org/lib/lib/1.0/lib-1.0.pom', file('<project/>'))
  await proxy.get('org/lib/lib/1.0/lib-1.0.pom')
  proxy.asked()
  for (const path of ['org', 'org/lib/lib', 'org/lib/lib/1.0', 'org/lib/index.html']) {
    expect(await proxy.get(path)).toBe('not-found')
  }
  expect(proxy.asked()).toEqual([])
  const headers = { Location: `${CENTRAL}/org/new/` }
  proxy.remotes.answer(`${CENTRAL}/org/new`, { status: 302, headers })
  proxy.remotes.answer('org/new/', { body: '<html>Index of /org/new/</html>' })
  expect(await proxy.get('org/new')).toBe('not-found')
})

test('an old copy is refreshed where it came from, and stays when that fails', async () => {
  const source = `${LATER}/index.json`
  proxy.remotes.answer(source, file('[1]', { ETag: '"1"' }))
  expect(await proxy.get('index.json')).toBe('[1]')
  proxy.remotes.answer(`${CENTRAL}/index.json`, { status: 500 })
  proxy.remotes.answer(source, file('[1,2]'))
  expect(await proxy.get('index.json')).toBe('[1]')
  proxy.pass(61)
  proxy.asked()
  expect(await proxy.get('index.json')).toBe('[1,2]')
  expect(proxy.remotes.requests).toMatchObject([
    { url: LATER, headers: { 'if-none-match': '"1"' } },
  ])
  for (const status of [404, 404, 500]) {
    proxy.pass(61)
    proxy.remotes.answer(source, { status })
    expect(await proxy.get('index.json')).toBe('[1,2]')
  }
})
