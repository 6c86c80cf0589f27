import { expect, onTestFinished, test } from 'vitest'
import { err } from '../../../src/base/result.ts'
import { Mirror } from '../../../src/maven/bundles/mirror.ts'
import { selectAbsentPaths } from '../../../src/maven/bundles/site-answers.ts'
import { recordDownloads } from '../../../src/maven/http/mirror-recorder.http.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { openRepository } from '../fixture.ts'
import { file, openProxy } from '../proxy/proxy-fixture.ts'

const METADATA = parseLayout('com/acme/app/maven-metadata.xml')

test('recording a version list fails if it is unavailable, but not if it is missing', async () => {
  const { startCore, close } = await openRepository('release')
  onTestFinished(close)
  expect(await new Mirror(startCore()).noteVersions('site', 'r', METADATA)).toMatchObject({
    ok: true,
  })
  const fail = async () => err({ kind: 'unavailable', reason: 'too few replicas' })
  const unavailableSpace = { get: fail, scan: fail, version: fail, peek: () => undefined }
  const mirror = new Mirror(startCore({ map: { space: () => unavailableSpace } }))
  const noted = await mirror.noteVersions('site', 'r', METADATA)
  expect(noted).toMatchObject({ error: { kind: 'unavailable' } })
})

test('a request with a Nexus repository name is recorded under the name in Aether', async () => {
  const { startCore, close } = await openRepository('release')
  onTestFinished(close)
  const mirror = new Mirror(startCore())
  await mirror.sites.open('site')
  await recordDownloads(mirror)(async () => {})({
    request: { method: 'GET', url: '/repository/Maven.Public/g/a/1/a-1.jar' },
    response: { statusCode: 200 },
    principal: { name: 'recording', records: 'site' },
  })
  expect((await mirror.sites.read('site')).value.wanted).toEqual(['maven-public/g/a/1/a-1.jar'])
})

test("a part omits the path of an upstream's URL, also if a redirect has led there", async () => {
  const url = 'https://vendor.example/k7Qm2xVb9TzR'
  const { core, remotes, get, close } = await openProxy({ vendor: proxySettings({ url }) })
  onTestFinished(close)
  const [direct, moved] = ['g/direct/1/direct-1.pom', 'g/moved/1/moved-1.pom']
  remotes.answer(`${url}/${direct}`, file('<project/>'))
  remotes.answer(moved, { status: 302, headers: { Location: `${url}/${direct}` } })
  const mirror = new Mirror(core)
  await mirror.sites.open('site')
  for (const [repository, path] of [
    ['vendor', direct],
    ['central', moved],
  ]) {
    expect(await get(path, repository)).toBe('<project/>')
    await mirror.sites.note('site', 'recording', `${repository}/${path}`)
  }
  const { manifest, sbom } = (await mirror.export.next('site', false)).value
  expect(manifest + sbom).not.toContain('k7Qm2xVb9TzR')
  expect(JSON.parse(manifest).files.map(({ origin }) => origin.url)).toEqual([
    'https://upstream.example/maven2',
    'https://vendor.example/...',
  ])
  expect(JSON.parse(sbom).components.map((it) => it.externalReferences?.[0].url)).toEqual([
    `https://upstream.example/maven2/${moved}`,
    undefined,
  ])
})

test('a full manifest keeps the statement that a jar has no POM', () => {
  const others = Array.from({ length: 5_000 }, (_, at) => `a/${'a'.repeat(1_000)}/${at}/a.pom`)
  const selected = selectAbsentPaths([...others, 'g/a/1/a-1.pom'], [{ path: 'g/a/1/a-1.jar' }])
  expect(selected.length).toBeLessThan(others.length)
  expect(selected[0]).toBe('g/a/1/a-1.pom')
})
