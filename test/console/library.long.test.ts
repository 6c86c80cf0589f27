import { afterAll, beforeAll, expect, test } from 'vitest'
import { proxyLibraries } from '../maven/advisories/library/fixture.ts'
import { clientOf } from '../maven/advisories/osv/fixture.ts'
import { type Server, startServer } from '../support/fixture/server.ts'
import type { Upstream } from '../support/fixture/upstream.ts'
import { follow, rows } from './admin-fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'

let server: Server
let upstream: Upstream

beforeAll(async () => {
  server = await startServer()
  upstream = await proxyLibraries(clientOf(() => server.url, server.token))
})

afterAll(() => Promise.all([server.stop(), upstream.close()]))

const open = (path) => openConsole(server.url, path, { token: server.token })

test('a search leads to the newest version, and shows the cached and used ones', async () => {
  const page = await open('/search?q=text')
  await follow(page, 'org.lib:text')
  await see(page, '<version>2.1</version>')
  const table = 'Newest, cached and used versions'
  await rows(page, table, '2.0', 'yes', 'shop', 'moderate').waitFor()
  await rows(page, table, '1.0', 'POM only').waitFor()
  await checkPage(page, 'library')
  await follow(page, 'All versions')
  await rows(page, 'Versions', '3.0-beta1').waitFor()
  await checkPage(page, 'library-versions')
  await follow(page, '3.0-beta1')
  await see(page, '<version>3.0-beta1</version>')
})

test('a cached version names the newest, and has only its own findings', async () => {
  const page = await open('/artifacts/org.lib/text/2.0?tab=findings')
  await see(page, 'newest is 2.1')
  await rows(page, 'Findings in 2.0', '2.0 → 2.1', 'X-own').waitFor()
  expect(await page.locator('main').innerText()).not.toContain('X-optional')
  expect(await page.locator('.caveats strong').count()).toBe(0)
  await checkPage(page, 'library-findings')
})

test('the page of a BOM is complete while the upstream hangs', async () => {
  const { promise: failure, resolve: fail } = Promise.withResolvers<void>()
  upstream.stream('org/lib/lib-bom/maven-metadata.xml', async (_, response) => {
    await failure
    response.writeHead(503).end()
  })
  const page = await open('/artifacts/org.lib/lib-bom')
  await see(page, '<scope>import</scope>')
  await see(page, 'looking', 'newer')
  await rows(page, 'Newest, cached and used versions', 'yes').waitFor()
  fail()
  await see(page, 'newer', 'may exist')
  await checkPage(page, 'library-unreachable')
})
