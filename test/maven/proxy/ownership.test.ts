import { Readable } from 'node:stream'
import { afterAll, beforeEach, expect, test } from 'vitest'
import { exclusiveProposal } from '../../../src/maven/proxy/exclusive-proposal.ts'
import {
  proxySettings,
  type RepositorySettings,
} from '../../../src/maven/repositories/repository.ts'
import { deployerNamed } from '../fixture.ts'
import { file, metadataOf, openProxy } from './proxy-fixture.ts'

const OWN = 'com/acme/app'
const NEW = 'com/acme/new'
const EVIL = 'com/acmeevil/app'
const LIB = 'org/lib/lib'
const POM = '<project><packaging>pom</packaging></project>'

let proxy: Awaited<ReturnType<typeof openProxy>>
const opened: (typeof proxy)[] = []

async function open(settings?: RepositorySettings): Promise<void> {
  proxy = await openProxy(settings)
  opened.push(proxy)
}

beforeEach(() => open())
afterAll(async () => {
  for (const { close } of opened) await close()
})

function pomOf(artifactDirectory: string, version: string): string {
  return `${artifactDirectory}/${version}/${artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)}-${version}.pom`
}

test('a higher version that somebody publishes elsewhere gets into no build', async () => {
  await proxy.put(pomOf(OWN, '1.0'), POM)
  for (const artifactDirectory of [OWN, NEW, EVIL]) {
    proxy.remotes.answer(pomOf(artifactDirectory, '99.0'), file('evil'))
    proxy.remotes.answer(`${artifactDirectory}/maven-metadata.xml`, metadataOf('99.0'))
  }
  // Nothing of the group ever came from elsewhere, so its next artifact is ours too.
  for (const artifactDirectory of [OWN, NEW]) {
    expect(await proxy.get(pomOf(artifactDirectory, '99.0'))).toBe('not-found')
    expect(await proxy.get(pomOf(artifactDirectory, '99.0'), 'central')).toBe('withheld')
    expect(await proxy.get(`${artifactDirectory}/maven-metadata.xml`)).not.toContain('99.0')
  }
  expect(proxy.asked()).toEqual([])
  expect(await proxy.get(pomOf(EVIL, '99.0'))).toBe('evil')
})

test.each([{ deny: ['org.lib'] }, { allow: ['com.acmeevil'] }])(
  'a copy is not served while %j excludes it',
  async (rule) => {
    const [excluded, other] = [pomOf(LIB, '1'), pomOf(EVIL, '1')]
    for (const path of [excluded, other]) {
      proxy.remotes.answer(path, file(POM))
      expect(await proxy.get(path)).toBe(POM)
    }
    proxy.asked()
    proxy.restart({ central: proxySettings({ url: 'https://upstream.example/maven2', ...rule }) })
    expect(await proxy.get(excluded)).toBe('not-found')
    expect(await proxy.get(`${excluded}.sha1`)).toBe('not-found')
    expect(await proxy.get(excluded, 'central')).toBe('withheld')
    expect(await proxy.get(other)).toBe(POM)
    proxy.restart()
    expect(await proxy.get(excluded)).toBe(POM)
    expect(proxy.asked()).toEqual([])
  },
)

test('a group that was used before something was deployed to it is shared', async () => {
  proxy.remotes.answer(pomOf(LIB, '1.0'), file(POM))
  proxy.remotes.answer(pomOf('org/lib/other', '1.0'), file(POM))
  await proxy.get(pomOf(LIB, '1.0'))
  const repositories = { r: proxy.repository, central: proxySettings({ url: 'https://a.example' }) }
  const { deployer } = proxy.startCore({ configuration: { repositories } })
  const path = pomOf('org/lib/patched', '1.0')
  const upload = await deployer.begin({
    repository: proxy.repository,
    path,
    actor: deployerNamed('ci'),
  })
  await upload.value.receive(Readable.from([Buffer.from(POM)]))
  expect(await proxy.get(pomOf('org/lib/other', '1.0'))).toBe(POM)
  proxy.asked()
  expect(await proxy.get(pomOf('org/lib/patched', '2.0'))).toBe('not-found')
  expect(proxy.asked()).toEqual([])
})

test('no exclusive groupIds are proposed if the store cannot be read', async () => {
  const vendor = proxySettings({ url: 'https://vendor.example', allow: ['com.vendor'] })
  const core = proxy.startCore({ configuration: { repositories: { vendor, other: vendor } } })
  const { value } = core.repositories.find('vendor')
  expect(await exclusiveProposal(core, value)).toEqual({ ok: true, value: ['com.vendor'] })
  core.store.tree.get = async () => ({
    ok: false,
    error: { kind: 'unavailable', reason: 'no quorum' },
  })
  expect(await exclusiveProposal(core, value)).toMatchObject({ ok: false })
})

test.each([
  ['a groupId that Central has supplied too', '1.0', 'org/lib/core/other', ['com.vendor']],
  ['a groupId whose parent came from Central', '1.0', 'org/lib/parent', []],
  ['a patched library', '1.0-vendor', 'org/unrelated/other', []],
])('%s is not proposed as exclusive', async (_, version, fromCentral, expected) => {
  const repositories = {
    vendor: proxySettings({ url: 'https://vendor.example' }),
    central: proxySettings({ url: 'https://central.example' }),
  }
  proxy.restart(repositories)
  proxy.remotes.missing = file(POM)
  await proxy.get(pomOf('com/vendor/sdk', '1.0'), 'vendor')
  await proxy.get(pomOf('org/lib/core/lib', version), 'vendor')
  await proxy.get(pomOf(fromCentral, '1.0'), 'central')
  const core = proxy.startCore({ configuration: { repositories } })
  const proposal = await exclusiveProposal(core, core.repositories.find('vendor').value)
  expect(proposal.value).toEqual(expected)
})
