import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { ArtifactService } from '../../../src/maven/service.ts'
import { createPrincipal } from '../../../src/slice/index.ts'
import { openLifecycle } from '../lifecycle-fixture.ts'
import { file, openProxy } from '../proxy/proxy-fixture.ts'

test("a slice's resolve counts as a download, and its question only as a use", async () => {
  const opened = await openLifecycle()
  await opened.deploy('g:a:1')
  const service = new ArtifactService(opened)
  const slice = createPrincipal({
    name: 'shop',
    isAnonymous: false,
    permissions: [{ action: 'read' }],
  })
  await service.resolve('r', 'g:a:1', slice)
  await service.exists('r', 'g:a:1', slice)
  await opened.flushDownloads()
  const counts = await opened.downloads.of({
    repository: 'r',
    artifactDirectory: 'g/a',
    version: '1',
  })
  expect(counts.value).toMatchObject({ downloads: 1, users: [{ name: 'shop' }] })
})

test.each(['g:a:1-20240101.000000-2', hash('sha1', 'jar 2')])(
  'a SNAPSHOT means the build before one that is blocked as %s',
  async (target) => {
    const { put, get, block } = await openLifecycle()
    for (const build of [1, 2]) {
      await put(`g/a/1-SNAPSHOT/a-1-20240101.000000-${build}.jar`, `jar ${build}`)
      await put(`g/a/1-SNAPSHOT/a-1-20240101.000000-${build}.pom`, '<project/>')
    }
    block(target)
    expect(await get('g/a/1-SNAPSHOT/maven-metadata.xml')).toContain('<buildNumber>1<')
    expect(await get('g/a/1-SNAPSHOT/a-1-SNAPSHOT.jar')).toBe('jar 1')
  },
)

test('the minimum age holds for an sbt plugin', async () => {
  const central = proxySettings({ url: 'https://upstream.example/maven2', minAge: '7d' })
  const { remotes, get, pass, close } = await openProxy({ central })
  const path = 'org/lib/plugin_2.12_1.0/1.0/plugin-1.0.jar'
  remotes.answer(path, file('jar'))
  expect(await get(path)).toBe('blocked')
  pass(8 * 24 * 60)
  expect(await get(path)).toBe('jar')
  await close()
})
