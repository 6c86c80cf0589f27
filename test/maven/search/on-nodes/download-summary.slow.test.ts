import { expect, onTestFinished, test } from 'vitest'
import { deploy, pomOf, stemOf } from '../../../console/sample.ts'
import { startCompany } from '../../../node/access/fixture.ts'
import { jarOf } from '../../../support/fixture/jar.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'

test('sums up the downloads that each caller may see, as of the last scan', async () => {
  const { server, admin } = await startCompany('', { controlsJobs: true })
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  const jar = await jarOf([], [])
  upstream.answer(`${stemOf('org.other:lib:1')}.jar`, { body: jar })
  await admin.ok(`repo add partner --url ${upstream.url}`)
  await admin.get(`public/${stemOf('org.other:lib:1')}.jar`)
  for (const name of ['com.open:api:1', 'com.secret:core:1', 'com.secret:core:2']) {
    await deploy(admin, name, { '.jar': jar, '.pom': pomOf(name) })
    for (const ending of ['.pom', '.jar', '.jar.sha1'])
      await admin.get(`public/${stemOf(name)}${ending}`)
  }
  const seenBy = async (actor) => {
    const { text } = await actor.get('/api/v1/services/artifact-repo/download-summary')
    const { hosted, proxied } = JSON.parse(text).summary
    return [hosted, proxied].map(({ daily, mostUsed }) => [
      daily.reduce((a, b) => a + b),
      ...mostUsed.map((it) => `${it.artifactId} ${it.downloads}`),
    ])
  }
  await server.runJob('download-counts')
  await expect
    .poll(() => server.runJob('popularity').then(() => seenBy(admin)), { timeout: 30_000 })
    .toEqual([
      [3, 'core 2', 'api 1'],
      [1, 'lib 1'],
    ])
  const guest = await admin.createToken('guest --role read --group com.open')
  expect(await seenBy(guest)).toEqual([[1, 'api 1'], [0]])

  for (const version of [1, 2]) await admin.ok(`delete com.secret:core:${version}`)
  await server.settle()
  expect((await seenBy(admin))[0]).toEqual([3, 'api 1'])
})
