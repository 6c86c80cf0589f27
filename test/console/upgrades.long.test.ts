import { afterAll, beforeAll, expect, test } from 'vitest'
import { unpackEntry } from '../../src/maven/compare/archive.ts'
import { propertiesOf } from '../maven/advisories/contents/fixture.ts'
import { clientOf, indexed } from '../maven/advisories/osv/fixture.ts'
import { affected, record } from '../maven/advisories/osv/osv.ts'
import { archiveOf } from '../maven/compare/fixture.ts'
import { buildMoney, deployReleases, MONEY } from '../maven/compare/money.ts'
import { pomOf, stemOf } from '../maven/search/on-nodes/fixture.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { type Server, startServer } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { follow, rows } from './admin-fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'

let server: Server
let upstream: Upstream
let releases: object

const open = (path) => openConsole(server.url, path, { token: server.token })
const deploy = (files) => deployReleases(server.url, server.token, files)

/** Returns a release that has the classes of `like`. */
async function copyOf(like, name, needs = []) {
  const { zip, entries } = await archiveOf(releases[like]['.jar'])
  const classes = []
  for (const [path, entry] of entries) {
    if (path.endsWith('.class')) classes.push([path, (await unpackEntry(zip, entry)).value])
  }
  return { '.jar': await jarOf([], [...classes, ['name', name]]), '.pom': pomOf(name, { needs }) }
}

beforeAll(async () => {
  server = await startServer()
  upstream = await Upstream.start()
  const client = clientOf(() => server.url, server.token)
  await client.json('repo', 'add', 'central', '--url', upstream.url)
  releases = await buildMoney(client.directory)
  const cash = 'org.far:cash:1.4'
  const proxied = [
    [`${MONEY}:1.4`, cash],
    [`${MONEY}:2.0`, 'org.far:cash:2.0'],
    ['org.payroll:salaries:5.0', 'org.far:framework:5.0', [cash]],
    ['com.acme:checkout:3.2', 'org.far:cart:1.4', [cash]],
    ['com.acme:catalog:1.8', 'org.far:cart:2.0', ['org.far:cash:2.0']],
  ]
  for (const [like, name, needs] of proxied) {
    for (const [ending, body] of Object.entries(await copyOf(like, name, needs))) {
      upstream.answer(stemOf(name) + ending, { body })
      await client.send('GET', `/repository/public/${stemOf(name)}${ending}`)
    }
  }
  const hosted = [
    ['com.acme:checkout:3.2', 'com.acme:checkout:3.2', [cash]],
    ['com.acme:catalog:1.8', 'com.acme:catalog:1.8', [cash]],
    ['com.acme:catalog:1.8', 'com.acme:portal:1', ['org.far:framework:5.0', 'org.far:lost:1']],
    ['com.acme:catalog:1.8', 'com.acme:kiosk:1', ['org.far:cart:1.4']],
  ]
  for (const [like, name, needs] of hosted)
    await deploy({ [name]: await copyOf(like, name, needs) })
  await client.load(
    record('X-cash', 'HIGH', [affected('org.far:cash', 'introduced 0', 'fixed 2.0')]),
    record('X-cash-2', 'LOW', [affected('org.far:cash', 'introduced 0', 'fixed 2.0')]),
    record('X-cart', 'LOW', [affected('org.far:cart', 'introduced 0', 'fixed 2.0')]),
  )
  await indexed(client)
})

afterAll(() => Promise.all([server.stop(), upstream.close()]))

test('a finding leads to the applications that its fix would break', async () => {
  const page = await open('/findings')
  const comparisons = []
  page.on('request', (request) => request.url().endsWith('/compare') && comparisons.push(request))
  await see(page, 'Check upgrade')
  await checkPage(page, 'findings-upgrade')
  await follow(page, 'Check upgrade of cash to 2.0')
  await see(page, '1 of 4', 'would break', '2 may break', '1 links')
  expect((await page.locator('h2').allTextContents()).slice(0, 3)).toEqual([
    'Dependents',
    'Libraries that may break',
    'What else to change',
  ])
  await rows(page, 'What else to change', 'Also raise cart to 2.0', 'kiosk 1 then links').waitFor()
  await rows(page, 'Dependents', 'checkout', 'would break', 'times(int)').waitFor()
  await rows(page, 'Dependents', 'portal', 'through framework', 'may break').waitFor()
  await rows(page, 'Dependents', 'catalog', 'links').waitFor()
  await rows(
    page,
    'Libraries that may break',
    'framework',
    'portal',
    'com.acme.money.Money',
    'toDouble()',
  ).waitFor()
  await rows(page, 'Third-party jars that were not checked', 'lost', 'portal').waitFor()
  await see(page, 'changes', 'from 1.4')
  await rows(page, 'Breaking changes', 'toDouble()', 'format()', 'times(int)').waitFor()
  await checkPage(page, 'compare-upgrade')
  await follow(page, 'portal 1')
  await page.locator('h1', { hasText: 'portal' }).waitFor()
  await page.goBack()
  await see(page, '1 of 4 applications')
  expect(comparisons).toHaveLength(1)

  await page.goto(`${server.url}/console/advisories/X-cash`)
  await see(page, 'org.far:cash 1.4 → 2.0')
  await checkPage(page, 'advisory-upgrade')
  await page.getByRole('link', { name: 'Check upgrade' }).first().click()
  await see(page, '1 of 4 applications')
})

test('a family of findings is checked as one upgrade, whose limits are in the manual', async () => {
  const page = await open('/findings')
  await page.getByRole('link', { name: 'Check together' }).first().click()
  await see(page, 'together', 'org.far:cart:2.0')
  await rows(page, 'Dependents', 'kiosk', 'links').waitFor()
  await page.getByRole('link', { name: 'Limits of this check' }).click()
  await page.locator(':target', { hasText: 'What is not checked' }).waitFor()
})

test("the home page counts each severity, and a tab's count matches its rows", async () => {
  const page = await open('/')
  await see(page, /2 vulnerable libraries.*: 1 high 1 low/)
  await page.goto(`${server.url}/console/artifacts/com.acme/checkout?tab=findings`)
  await page.getByRole('link', { name: /^Findings\s*1$/ }).waitFor()
  expect(await rows(page, 'Findings in 3.2', 'X-cash').count()).toBe(1)
})

test("a fat jar's dependencies lead to its contents", async () => {
  const name = 'com.acme:fat:1'
  const nested = await jarOf([], Object.entries(propertiesOf('org.far:inner:1')))
  const jar = await jarOf([], [['BOOT-INF/lib/inner-1.jar', nested]])
  await deploy({ [name]: { '.jar': jar, '.pom': pomOf(name) } })
  const page = await open('/artifacts/com.acme/fat?tab=dependencies')
  await see(page, 'bundles', '1 library')
  await checkPage(page, 'tree-fat-jar')
  await follow(page, 'Show the contents')
  await rows(page, 'Libraries of 1', 'inner').waitFor()
})

test('a comparison shows progress until it ends', async () => {
  const name = 'org.far:cash:2.1'
  const files = await copyOf(`${MONEY}:2.0`, name)
  const seen = Promise.withResolvers()
  upstream.answer(`${stemOf(name)}.pom`, { body: files['.pom'] })
  upstream.stream(`${stemOf(name)}.jar`, async (_, response) => {
    await seen.promise
    response.end(files['.jar'])
  })
  const page = await open('/compare/org.far/cash?from=1.4&to=2.1')
  await page.getByRole('progressbar').waitFor()
  seen.resolve()
  await see(page, '3 breaking changes')
  expect(await page.getByRole('progressbar').count()).toBe(0)
})

test('two BOMs show their managed versions, and each leads to its comparison', async () => {
  const names = [...Array.from({ length: 12 }, (_, index) => `addon${index}`), 'cash']
  for (const version of ['1.4', '2.0']) {
    const managed = names.map(
      (name) =>
        `<dependency><groupId>org.far</groupId><artifactId>${name}</artifactId><version>${version}</version></dependency>`,
    )
    const more = `<packaging>pom</packaging>
      <dependencyManagement><dependencies>${managed.join('')}</dependencies></dependencyManagement>`
    const bom = `com.acme:bom:${version}`
    await deploy({ [bom]: { '.pom': pomOf(bom, { more }) } })
  }
  const page = await open('/compare/com.acme/bom')
  await see(page, '13 managed versions changed')
  await checkPage(page, 'compare-bom')
  await page.getByLabel('Filter: Managed versions').fill('cash')
  await rows(page, 'Managed versions', 'cash', '1.4 → 2.0').waitFor()
  await follow(page, 'Compare cash')
  await see(page, '3 breaking changes')
})
