import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { clientOf } from '../maven/advisories/osv/fixture.ts'
import { buildMoney, deployReleases, SOURCE } from '../maven/compare/money.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { follow, rows } from './admin-fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'

let server: Server
let releases: object

beforeAll(async () => {
  server = await startServer()
  releases = await buildMoney(temporaryDirectory())
  await deployReleases(server.url, server.token, releases)
})

afterAll(() => server.stop())

const open = (path, refusals = []) =>
  openConsole(server.url, path, { token: server.token, refusals })
const marked = (page, text) => page.locator('.marked', { hasText: text }).waitFor()

test('a pasted stack frame leads to its line, and the source stays text', async () => {
  const page = await open('/search')
  await page.getByLabel('Search artifacts').fill(`java.lang.ArithmeticException: overflow
    at java.base/java.lang.Math.multiplyExact(Math.java:1004)
    at com.acme.money.Money.times(Money.java:14) ~[money-1.4.jar:1.4]`)
  await see(page, 'Select a frame')
  await checkPage(page, 'stack-trace')
  const loaded = await page.evaluate(() =>
    performance.getEntriesByType('resource').map((it) => it.name),
  )
  expect(loaded.join()).not.toContain('code-pages')
  await follow(page, 'com.acme.money.Money.times:14')
  await marked(page, 'cents * factor')
  expect(page.url()).toBe(`${server.url}/console/sources/com.acme/money/1.4/${SOURCE}#L14`)
  await page.locator('.hljs-comment', { hasText: '<img src="x"' }).waitFor()
  await page.locator('#L13 a').click({ modifiers: ['Shift'] })
  await marked(page, 'int factor')
  await checkPage(page, 'source')
  await page.getByLabel('Version').selectOption('2.0')
  await marked(page, 'long factor')
  expect(page.url()).toContain('#L13-L14')
})

test('a comparison shows who would break, and the changed lines', async () => {
  const page = await open('/compare/com.acme/money')
  await see(page, '2 of 3 checked dependents would break')
  await rows(page, 'Dependents', 'checkout', 'Cart', 'times(int)').waitFor()
  const added = page.locator('.line-added', { hasText: 'long factor' })
  await added.waitFor()
  await checkPage(page, 'compare')
  await added.getByRole('link').click()
  await marked(page, 'long factor')
  await page.goBack()
  await page.getByLabel('From', { exact: true }).selectOption('2.0')
  await see(page, 'No breaking changes')
  await see(page, 'The sources are identical')
})

test('the oldest version is compared with the newest', async () => {
  const page = await open('/compare/com.acme/money?to=1.4', [404])
  await see(page, '2 of 3 checked dependents would break')
})

test("a class hit and a jar's entries lead to the viewer", async () => {
  const page = await open('/search?q=Rounding')
  await follow(page, 'com.acme.money.Rounding')
  await see(page, 'class Rounding')
  await follow(page, 'Sources')
  await rows(page, 'Files', SOURCE).waitFor()
  await checkPage(page, 'source-files')
  await page.goto(`${server.url}/console/files/releases/com/acme/money/1.4/money-1.4.jar`)
  await follow(page, 'com/acme/money/Money.class')
  await see(page, 'toDouble')
  await page.goBack()
  await follow(page, 'META-INF/MANIFEST.MF')
  await see(page, 'Manifest-Version')
  await checkPage(page, 'archive-entry')
})

test('a link keeps its line through the sign-in, and resolves latest', async () => {
  const closed = await startServer()
  onTestFinished(() => closed.stop())
  await clientOf(() => closed.url, closed.token).json('access', 'require-tokens')
  await deployReleases(closed.url, closed.token, releases)
  const page = await openConsole(closed.url, `/sources/com.acme/money/latest/${SOURCE}#L13`, {
    refusals: [401],
  })
  await page.getByLabel('Token').fill(closed.token)
  await page.keyboard.press('Enter')
  await marked(page, 'long factor')
  expect(page.url()).toBe(`${closed.url}/console/sources/com.acme/money/2.0/${SOURCE}#L13`)
})

test('a missing class and missing sources are explained', async () => {
  const page = await open('/search?q=org.nowhere.Thing', [404])
  await follow(page, 'Look for this class in cached libraries')
  await see(page, 'This class was not found')
  await checkPage(page, 'class-not-found')
  await page.goto(`${server.url}/console/sources/com.acme/money/0.1`)
  await see(page, 'maven-source-plugin')
  await checkPage(page, 'sources-not-found')
})
