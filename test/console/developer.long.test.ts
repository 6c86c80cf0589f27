import { hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { type Actor, startCompany } from '../node/access/fixture.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { press } from './admin-fixture.ts'
import { checkPage, openConsole, see, seeEmpty } from './fixture.ts'
import { deploy, deploySample, LEDGER, ledgerJar, pomOf, stemOf } from './sample.ts'

const LEDGER_PAGE = '/artifacts/com.acme.payments/ledger-client'

let admin: Actor
/** May deploy `com.acme`. */
let developer: Actor
/** May read `com.acme.shop`, and nothing else. */
let reader: Actor

beforeAll(async () => {
  const company = await startCompany('', { controlsJobs: true })
  admin = company.admin
  developer = await admin.createToken('builds --role deploy --group com.acme')
  reader = await admin.createToken('auditor --role read --group com.acme.shop')
  await deploySample(developer)
  await company.server.settle()
})

const open = ({ url, token }: Actor, path?: string, refusals?: number[]) =>
  openConsole(url, path, { token, refusals })
const clipboardOf = (page) => page.evaluate(() => navigator.clipboard.readText())
const firstColumnOf = (page, name: string) =>
  page.getByRole('table', { name }).locator('td:first-child a').allTextContents()

test('finds an artifact while it is typed, and opens it, by keyboard alone', {
  tags: ['ci'],
}, async () => {
  const page = await open(developer)
  await see(page, 'refunds')
  await page.keyboard.press('/')
  await page.keyboard.type('ledg')
  await see(page, '1 artifact found')
  await checkPage(page, 'search')
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'ledger-client 2.1.0' }).waitFor()
  expect(page.url()).toBe(`${admin.url}/console${LEDGER_PAGE}/2.1.0`)
  await page.goBack()
  await expect.poll(() => page.getByRole('searchbox').inputValue()).toBe('ledg')
})

test('finds by a pasted dependency, a checksum and a class', async () => {
  const page = await open(developer)
  const sha1 = await developer.get(`releases/${stemOf(`${LEDGER}:1.10.0`)}.jar.sha1`)
  const xml = `<dependency>\n  <groupId>com.acme.payments</groupId>\n  <artifactId>ledger-client</artifactId>\n  <version>1.9.3</version>\n</dependency>`
  for (const [text, found] of [
    [xml, 'ledger-client/1.9.3'],
    [`implementation("${LEDGER}:1.2.0")`, 'ledger-client/1.2.0'],
    [sha1.text, 'ledger-client/1.10.0'],
    ['com.acme.commons.Money', 'money/3.4.1'],
  ]) {
    await page.getByRole('searchbox').fill(text)
    await page.locator(`[data-result][href$="/${found}"]`).waitFor()
  }
  await page.getByRole('searchbox').fill('100% &unknown#')
  await seeEmpty(page, 'found')
  await page.reload()
  expect(await page.getByRole('searchbox').inputValue()).toBe('100% &unknown#')
})

test('shows a version with its snippets, files, origin and downloads', {
  tags: ['ci'],
}, async () => {
  await developer.get(`public/${stemOf(`${LEDGER}:2.1.0`)}.jar`)
  const page = await open(developer, LEDGER_PAGE)
  for (const text of ['Apache-2.0', 'Books payments', /^builds$/, /^\d+ downloads? in 30 days/])
    await see(page, text)
  await checkPage(page, 'artifact')

  await page.getByRole('tab', { name: 'Maven' }).press('ArrowRight')
  await page.getByRole('button', { name: 'Copy Gradle (Kotlin)' }).click()
  expect(await clipboardOf(page)).toBe(`implementation("${LEDGER}:2.1.0")`)

  const jar = await ledgerJar('2.1.0')
  const saving = page.waitForEvent('download')
  await page.getByRole('link', { name: 'ledger-client-2.1.0.jar' }).click()
  const saved = await buffer(await (await saving).createReadStream())
  expect(saved.includes('2.1.0') && saved.length).toBe(jar.length)
  await page.getByRole('button', { name: 'Copy the SHA-256 of ledger-client-2.1.0.jar' }).click()
  expect(await clipboardOf(page)).toBe(hash('sha256', saved))
})

test('lists versions in order, and follows dependencies both ways', async () => {
  const page = await open(developer, `${LEDGER_PAGE}?tab=versions`)
  await expect
    .poll(() => firstColumnOf(page, 'Versions'))
    .toEqual(['2.1.0', '2.0.0', '2.0.0-rc1', '1.10.0', '1.9.3', '1.2.0'])
  await see(page, 'administrator', 'allow', 'upstream')
  await page.getByRole('link', { name: '1.10.0' }).click()
  await see(page, 'latest is 2.1.0')
  await page.getByRole('link', { name: 'Used by' }).click()
  await expect.poll(() => firstColumnOf(page, 'Hosted')).toEqual(['com.acme.shop:refunds'])
  await checkPage(page, 'used-by')
  await page.getByRole('link', { name: 'Contents' }).click()
  await expect
    .poll(() => firstColumnOf(page, 'Libraries of 1.10.0'))
    .toContain('org.slf4j:slf4j-api')
  await checkPage(page, 'contents')
  const saving = page.waitForEvent('download')
  await page.getByRole('link', { name: 'Download the SBOM' }).click()
  const sbom = JSON.parse(await buffer(await (await saving).createReadStream()))
  expect(sbom.metadata.component.version).toBe('1.10.0')
  await page.getByRole('link', { name: 'Dependencies' }).click()
  await see(page, 'slf4j-api')
  await page.getByRole('link', { name: 'money' }).click()
  await see(page, 'Amounts, currencies and rounding.')
})

test('offers a badge only if a README could load it', { tags: ['ci'] }, async () => {
  const page = await open(developer, LEDGER_PAGE)
  await see(page, 'Books payments')
  await page.waitForLoadState('networkidle')
  expect(await page.getByText('Badge for a README').count()).toBe(0)
  await admin.ok('grant anonymous read --group com.acme.payments')
  onTestFinished(() => admin.ok('access revoke anonymous read --group com.acme.payments'))
  await page.reload()
  await page.getByRole('img', { name: 'Latest version: 2.1.0' }).evaluate((it) => it.decode())
})

test('an anonymous reader browses, and must sign in to see the cluster', async () => {
  await admin.ok('grant anonymous read')
  onTestFinished(() => admin.ok('access revoke anonymous read'))
  const page = await openConsole(admin.url, '/')
  await see(page, 'refunds')
  expect(await page.getByRole('link', { name: 'Cluster' }).count()).toBe(0)
  await page.goto(`${admin.url}/console${LEDGER_PAGE}`)
  await see(page, 'Books payments')
  await page.goto(`${admin.url}/console/cluster`)
  await page.getByRole('heading', { name: 'Sign in' }).waitFor()
})

test('opens Javadoc where it cannot reach the token, and sources in the viewer', {
  tags: ['ci'],
}, async () => {
  const page = await open(developer, LEDGER_PAGE)
  const opening = page.context().waitForEvent('page')
  await page.getByRole('link', { name: 'Javadoc', exact: true }).click()
  const opened = await opening
  await see(opened, 'Class LedgerClient')
  const reach = () => {
    const frame = document.body.appendChild(document.createElement('iframe'))
    return frame.contentWindow.localStorage.length
  }
  await expect(opened.evaluate(reach)).rejects.toThrow('SecurityError')
  expect(await opened.evaluate(() => origin)).toBe('null')
  await page.getByRole('link', { name: 'Sources', exact: true }).click()
  await see(page, 'LedgerClient')
})

test('promotes a version and deletes it, for those who may', async () => {
  const TOOL = 'org.staged:tool:1.0'
  await admin.ok('repo add staging --type hosted')
  await deploy(admin, TOOL, { '.pom': pomOf(TOOL), '.jar': 'tool' })
  await admin.ok(`promote ${TOOL} --from releases --to staging`)
  const page = await open(admin, '/artifacts/org.staged/tool/1.0', [404])
  await press(page, 'Delete')
  await page.getByLabel('From the repository').selectOption('releases')
  await checkPage(page, 'delete-version')
  // The promote dialog opens before the page has reloaded the version, so its first preview gets 404.
  const opened = Promise.withResolvers<void>()
  await page.route('**/artifact-repo/version', (route) =>
    opened.promise.then(() => route.continue()),
  )
  await press(page.getByRole('dialog'), 'Delete')
  await see(page, `${TOOL} of releases is in the trash`)

  await press(page, 'Promote')
  opened.resolve()
  await page.getByRole('list', { name: 'What is promoted' }).getByText(TOOL).waitFor()
  await checkPage(page, 'promote-version')
  await press(page.getByRole('dialog'), 'Promote')
  await see(page, 'Promoted 1 artifact to releases')
  expect((await admin.get(`releases/${stemOf(TOOL)}.jar`)).text).toBe('tool')

  const own = await open(developer, LEDGER_PAGE)
  await own.getByRole('button', { name: 'Promote' }).waitFor()
  expect(await own.getByRole('button', { name: 'Delete' }).count()).toBe(0)
})

test('a block leads to what it blocks', async () => {
  onTestFinished(() => admin.ok(`unblock ${LEDGER}:[1.2,1.9]`))
  await admin.ok(`block ${LEDGER}:[1.2,1.9] --reason broken`)
  const page = await open(admin, '/blocks')
  await page.getByRole('link', { name: LEDGER }).click()
  await page.getByRole('row').filter({ hasText: '1.2.0' }).getByText('blocked').waitFor()
})

test('shows markup in a POM as text', { tags: ['ci'] }, async () => {
  const markup = '<img src=x onerror="document.title=1"><script>document.title=1</script>'
  const text = `<![CDATA[${markup}]]>`
  const script = 'javascript:document.title=1'
  const inner = `<name>${text}</name><description>${text}</description><url>${script}</url>
    <licenses><license><name>${text}</name><url>${script}</url></license></licenses>`
  const coordinates = 'com.acme.odd:markup:1.0+a'
  await deploy(developer, coordinates, { '.pom': pomOf(coordinates, inner, [`a:${text}:1`]) })
  const page = await open(admin, '/search?q=markup')
  for (const link of [/markup/, /Dependencies/, /Overview/]) {
    await see(page, markup)
    expect(await page.locator('main :is(script, img[src=x], [href^=javascript])').count()).toBe(0)
    await page.getByRole('link', { name: link }).first().click()
  }
  expect(await page.title()).toBe('markup 1.0+a – Aether')
})

test('browses by group down to an artifact', async () => {
  const page = await open(developer, '/browse', [404])
  for (const name of ['com', 'acme', 'payments']) {
    await page.getByRole('table').getByRole('link', { name, exact: true }).click()
  }
  await page.getByRole('row', { name: /ledger-client 2\.1\.0 releases 24 \d+ KB/ }).waitFor()
  await page.getByLabel('Repository').selectOption('snapshots')
  await see(page, /Nothing is here/)
  await page.goto(`${admin.url}/console/browse/com/acme/payments`)
  await page.getByRole('link', { name: 'ledger-client' }).click()
  await see(page, 'Books payments')
})

test('shows and offers a reader only what the token allows', { tags: ['ci'] }, async () => {
  const page = await open(reader, '/', [404])
  await see(page, 'refunds')
  expect(await page.locator('main').textContent()).not.toContain('ledger')
  const links = await page
    .getByRole('navigation', { name: 'Pages' })
    .getByRole('link')
    .allTextContents()
  expect(links).toEqual(['Home', 'Browse', 'Findings', 'Build errors', 'My tokens', 'Manual'])
  await page.goto(`${admin.url}/console${LEDGER_PAGE}`)
  await seeEmpty(page, 'artifact')
  await page.goto(`${admin.url}/console/upload`)
  await seeEmpty(page, 'auditor', 'permission')
})

async function drop(page, files: Record<string, Buffer | string>): Promise<void> {
  const contents = Object.entries(files).map(([name, body]) => [name, [...Buffer.from(body)]])
  const dataTransfer = await page.evaluateHandle((contents) => {
    const transfer = new DataTransfer()
    for (const [name, bytes] of contents)
      transfer.items.add(new File([new Uint8Array(bytes)], name))
    return transfer
  }, contents)
  await page.getByRole('button', { name: 'Choose files' }).dispatchEvent('drop', { dataTransfer })
}

test('uploads a dropped jar with the coordinates and the POM that are in it', async () => {
  const folder = 'META-INF/maven/com.acme.tools/report'
  const jar = await jarOf(
    [],
    [
      [
        `${folder}/pom.properties`,
        'artifactId=report\r\ngroupId=com.acme.tools\r\nversion=7-SNAPSHOT\r\n',
      ],
      [
        `${folder}/pom.xml`,
        pomOf('com.acme.tools:report:7-SNAPSHOT', '<description>Prints.</description>'),
      ],
    ],
  )
  const page = await open(developer, '/upload')
  await drop(page, { 'app.jar': jar, 'report-7-SNAPSHOT-linux.tar.gz': 'tar' })
  await see(page, 'Add the POM that is in the jar')
  await checkPage(page, 'upload')
  await page.getByRole('button', { name: 'Upload' }).click()
  for (const text of ['Stored 2 files in snapshots', 'Prints.', /-1-linux\.tar\.gz/])
    await see(page, text)
})

test('says why an upload is refused, and keeps the form', async () => {
  const page = await open(developer, '/upload', [403])
  const pom = Buffer.from(`\ufeff${pomOf(`${LEDGER}:2.1.0`)}`, 'utf16le')
  await drop(page, { 'pom.xml': pom })
  await expect.poll(() => page.getByLabel('Group').inputValue()).toBe('com.acme.payments')
  await page.getByRole('button', { name: 'Remove pom.xml' }).click()
  await see(page, 'Drop a jar here')

  await drop(page, { 'tool-1.0.jar': await jarOf([], []) })
  await expect.poll(() => page.getByLabel('Repository').inputValue()).toBe('releases')
  await page.getByLabel('Group').fill('org.other')
  await page.keyboard.press('Enter')
  await page
    .getByRole('alert')
    .getByText(/org\.other/)
    .waitFor()
  await page.getByLabel('Group').fill('com.acme.tools')
  await page.keyboard.press('Enter')
  await see(page, 'tool-1.0.pom')
})

test('describes the API', async () => {
  const page = await open(reader, '/api')
  await page.getByLabel('Filter requests').fill('post me/tokens')
  await page.getByText('Create a personal token').click()
  await see(page, `curl -X POST ${admin.url}/api/v1/me/tokens`)
  await see(page, 'role: "read" | "deploy" | "release" | "admin"')
  await checkPage(page, 'api-request')
})
