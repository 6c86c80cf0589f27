import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { clientOf, indexed } from '../maven/advisories/osv/fixture.ts'
import { buildMoney, deployReleases, releaseOf, SOURCE } from '../maven/compare/money.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { follow, rows } from './admin-fixture.ts'
import { checkPage, openConsole, see, seeEmpty } from './fixture.ts'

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

test('a long trace is read whole, shows its cause, and stays in the browser', async () => {
  const page = await open('/')
  const sent = []
  page.on('request', (request) => sent.push(request.url(), request.postData()))
  const library = Array.from(
    { length: 80 },
    (_, line) => `\tat org.beans.Factory.create(Factory.java:${line + 1}) ~[beans-6.1.jar!/:6.1]`,
  )
  const trace = `org.beans.CreationException: the password is <b>hunter2</b>
${library.join('\n')}
Caused by: java.lang.NoClassDefFoundError: com/acme/money/Rounding
\tat app.Cart.use(Cart.java:2)
\t... 80 more`
  await page.getByLabel('Search artifacts').click()
  await page.evaluate((text) => navigator.clipboard.writeText(text), trace)
  await page.keyboard.press('ControlOrMeta+V')
  await see(page, 'Root cause: java.lang.NoClassDefFoundError')
  await see(page, 'the password is <b>hunter2</b>')
  await page.locator('.own', { hasText: 'app.Cart.use:2' }).waitFor()
  await see(page, 'closest', 'Cart.use')
  await checkPage(page, 'stack-trace-causes')
  await page.getByRole('button', { name: 'Show 77 more lines' }).click()
  await see(page, 'Factory.create:80')
  expect(await page.locator('.own').count()).toBe(1)
  const state = await page.evaluate(() => history.state)
  expect(JSON.stringify([page.url(), state, sent])).not.toContain('hunter2')

  await follow(page, 'Find the missing class')
  await see(page, 'class Rounding')
  await page.goBack()
  await see(page, 'Root cause')
  await page.reload()
  await page.getByLabel('Stack trace or log').fill(trace)
  await checkPage(page, 'stack-trace-form')
  await page.getByRole('button', { name: 'Read' }).click()
  await see(page, 'Root cause')
})

test('a frame in a link offers every jar that has its class, with the source first', async () => {
  const classes = [['org/text/Parser.class', '']]
  const sources = { 'org/text/Parser.java': 'class Parser {}' }
  await deployReleases(server.url, server.token, {
    'com.acme:batch:1': await releaseOf('com.acme:batch:1', 'g:a:1', classes),
    'org.text:parser:1': await releaseOf('org.text:parser:1', 'g:a:1', classes, sources),
  })
  await indexed(clientOf(() => server.url, server.token))
  const page = await open('/search?q=at org.text.Parser.read(Parser.java:1) ~[batch-1.jar]')
  await follow(page, 'org.text.Parser.read:1')
  await see(page, 'Libraries with this class')
  expect(await page.locator('.hits li').allTextContents()).toEqual([
    expect.stringMatching(/parser.*has the source/),
    expect.stringMatching(/batch.*named in the frame.*no source/),
  ])
  await checkPage(page, 'class-holders')
  await follow(page, 'org.text:parser')
  await marked(page, 'class Parser')
})

test("the viewer keeps the file's name and the tree in view", async () => {
  const sources = {
    'org/deep/Long.java': '// line\n'.repeat(200),
    'org/deep/io/Short.java': 'brief',
  }
  const name = 'org.deep:tree:1'
  await deployReleases(server.url, server.token, {
    [name]: await releaseOf(name, 'g:a:1', [], sources),
  })
  const page = await open('/sources/org.deep/tree/1/org/deep/Long.java#L150')
  await page.waitForFunction(() => scrollY > 1_000)
  const tree = page.getByRole('navigation', { name: 'Files' })
  for (const part of [tree, page.locator('.file-head', { hasText: /Long.java.*tree 1/ })]) {
    expect((await part.boundingBox()).y).toBeGreaterThan(0)
  }
  await tree.getByText('io', { exact: true }).click()
  await follow(page, 'Short.java')
  await see(page, 'brief')
  await page.setViewportSize({ width: 390, height: 800 })
  await tree.getByRole('button', { name: 'Show files' }).click()
  await tree.getByLabel('Find a file').fill('long')
  await expect.poll(() => tree.getByRole('link').allTextContents()).toEqual(['Long.java'])
  await checkPage(page, 'source-tree')
})

test('a comparison shows who would break, and the changed lines', async () => {
  const page = await open('/compare/com.acme/money')
  await see(page, '2 of 3 dependents would break')
  await rows(page, 'Dependents', 'checkout', 'Cart', 'times(int)').waitFor()
  const added = page.locator('.line-added', { hasText: 'long factor' })
  await added.waitFor()
  await checkPage(page, 'compare')
  await added.getByRole('link').click()
  await marked(page, 'long factor')
  await page.goBack()
  await page.getByLabel('From', { exact: true }).selectOption('2.0')
  await see(page, 'No breaking changes')
  await see(page, 'sources', 'identical')
})

test('the oldest version is compared with the newest', async () => {
  const page = await open('/compare/com.acme/money?to=1.4', [404])
  await see(page, '2 of 3 dependents would break')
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
  await seeEmpty(page, 'class')
  await checkPage(page, 'class-not-found')
  await page.goto(`${server.url}/console/sources/com.acme/money/0.1`)
  await see(page, 'maven-source-plugin')
  await checkPage(page, 'sources-not-found')
})
