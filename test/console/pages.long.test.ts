/** Every page of developers with no data and with much: accessible, and no wider than the screen. */
import { expect, test } from 'vitest'
import { Actor } from '../node/access/fixture.ts'
import { startServer } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { checkPage, mention, openConsole, see } from './fixture.ts'
import { deploy, deploySample, pomOf, stemOf } from './sample.ts'

async function visit(page, url: string, pages: Record<string, readonly [string, string | RegExp]>) {
  for (const [name, [path, text]] of Object.entries(pages)) {
    await page.goto(`${url}/console${path}`)
    await see(page, text)
    await checkPage(page, name)
  }
}

test('an empty node says on each page what to do next', async () => {
  const { url } = await startServer()
  await visit(await openConsole(url, '/', { refusals: [404] }), url, {
    'home-empty': ['/', 'No artifacts'],
    'search-empty': ['/search?q=app', 'Nothing found'],
    'browse-empty': ['/browse', 'Nothing is here'],
    'upload-empty': ['/upload', 'Drop a jar here'],
    'artifact-missing': ['/artifacts/com.acme/app', mention('artifact', 'not found')],
    'not-found': ['/nowhere/at/all', mention('page', 'not exist')],
    api: ['/api?filter=blueprint', '/api/v1/blueprints'],
  })
})

const LONG_GROUP = 'com.acme.platform.integration.enterprise.messaging'
const LONG_NAME = 'spring_boot_starter_with_an_unreasonably_long_name_that_has_no_place_to_break'

test('long names and long lists fit, and come page by page', async () => {
  const server = await startServer()
  const admin = new Actor(server.url, server.token)
  await deploySample(admin)
  const many = Array.from({ length: 120 }, (_, at) => at)
  const long = `${LONG_GROUP}:${LONG_NAME}`
  const needed = many.slice(0, 25).map((at) => `com.acme.modules:module-${at}:1.0`)
  const about = `<description>${'It does a great many things. '.repeat(60)}</description>`
  for (const at of many) {
    const [version, module] = [`${long}:1.${at}.0`, `com.acme.modules:module-${at}:1.0`]
    await Promise.all([
      deploy(admin, version, { '.pom': pomOf(version, about, needed) }),
      deploy(admin, module, { '.pom': pomOf(module, '', [version]) }),
    ])
  }
  await admin.ok(`block ${long}:1.118.0 --reason CVE-2026-0001`)

  const page = await openConsole(server.url, '/', { token: server.token })
  const path = `/artifacts/${LONG_GROUP}/${LONG_NAME}`
  await visit(page, server.url, {
    home: ['/', 'module-119'],
    'search-much': ['/search?q=acme', 'More than 30'],
    'artifact-long': [`${path}/1.118.0`, 'CVE-2026-0001'],
    dependencies: [`${path}?tab=dependencies`, 'module-24'],
    'used-by': [`${path}?tab=used-by`, 'module-0'],
    browse: ['/browse/com/acme', 'payments'],
    'tokens-of-token': ['/tokens', mention('signed in', 'token')],
  })
  for (const [name, list] of [
    ['versions', `${path}?tab=versions`],
    ['browse-much', '/browse/com/acme/modules'],
  ]) {
    await visit(page, server.url, { [name]: [list, 'Show more'] })
    await page.getByRole('button', { name: 'Show more' }).click()
    await expect.poll(() => page.locator('tbody tr').count()).toBe(many.length)
  }
})

test('an artifact of an upstream says where it came from', async () => {
  const [server, upstream] = await Promise.all([startServer(), Upstream.start()])
  const admin = new Actor(server.url, server.token)
  const path = `${stemOf('org.other:lib:2.0')}.pom`
  upstream.answer(path, { body: pomOf('org.other:lib:2.0') })
  await admin.ok(`repo add partner --url ${upstream.url}`)
  expect(await admin.status(`public/${path}`)).toBe(200)
  const { host } = new URL(upstream.url)
  await upstream.close()
  const page = await openConsole(server.url, '/artifacts/org.other/lib')
  await see(page, host)
  await see(page, 'Fetched')
  await checkPage(page, 'artifact-fetched')
})
