/** The common jobs of developers, in a browser behind nginx. See also `admin-jobs`. */
import { createHash } from 'node:crypto'
import { beforeAll, expect, test } from 'vitest'
import { Actor, pomPath } from '../node/access/fixture.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { chooseFiles, fill, follow, press, rows, signIn, submit } from './admin-fixture.ts'
import { checkPage, see } from './fixture.ts'
import { downloadBy, shownSecret, startProxiedCompany } from './proxied-company.ts'
import { deploy, LEDGER, pomOf, stemOf } from './sample.ts'

const LEDGER_PAGE = '/artifacts/com.acme.payments/ledger-client'
const JAR = `releases/${stemOf(`${LEDGER}:2.1.0`)}.jar`

let company: Awaited<ReturnType<typeof startProxiedCompany>>
let admin: Actor

beforeAll(async () => {
  company = await startProxiedCompany()
  admin = company.admin
  await admin.ok('repo add staging --type hosted --no-public')
})

test('searches by name, wildcard, class and checksum', async () => {
  const page = await company.open('/browse')
  for (const [query, found] of [
    ['LedgerClient', 'ledger-client'],
    ['money', 'money'],
    ['ledger-*', 'ledger-client'],
    ['com.acme.shop:*out', 'checkout'],
    [(await admin.get(`${JAR}.sha1`)).text, 'ledger-client'],
  ]) {
    await page.getByRole('searchbox').fill(query)
    await expect.poll(() => page.locator('[data-result] strong').allInnerTexts()).toEqual([found])
  }
})

test('gets build settings, copies a dependency and downloads a file', async () => {
  const page = await company.open('/')
  await see(page, `${company.url}/repository/public`)
  await page.goto(`${company.url}/console${LEDGER_PAGE}`)
  await press(page, 'Copy Maven')
  expect(await page.evaluate(() => navigator.clipboard.readText())).toContain('<version>2.1.0<')
  const saved = await downloadBy(page, () => follow(page, 'ledger-client-2.1.0.jar'))
  expect(createHash('sha1').update(saved).digest('hex')).toBe((await admin.get(`${JAR}.sha1`)).text)
})

test('reads versions, deployer, downloads, Javadoc, sources, dependencies and users', async () => {
  const page = await company.open(LEDGER_PAGE)
  await see(page, /in (the last )?30 days/)
  await checkPage(page, 'artifact-proxied')
  const [javadoc] = await Promise.all([
    page.context().waitForEvent('page'),
    follow(page, 'Javadoc'),
  ])
  await see(javadoc, 'Class LedgerClient')
  expect(await javadoc.evaluate(() => origin)).toBe('null')
  await javadoc.close()
  await follow(page, 'Sources')
  await see(page, 'LedgerClient')
  await page.goBack()
  for (const [tab, table, text] of [
    ['Versions', 'Versions', /1\.9\.3.*admin/],
    ['Used by', 'Hosted', 'checkout'],
  ]) {
    await page.getByRole('link', { name: tab }).click()
    await rows(page, table, text).waitFor()
  }
  await page.getByRole('link', { name: 'Dependencies' }).click()
  await page.getByRole('list', { name: 'Dependency tree' }).getByText('money').waitFor()
})

test("reads a POM and a jar's entries", async () => {
  const page = await company.open(LEDGER_PAGE)
  await page.getByTitle('View ledger-client-2.1.0.pom').click()
  await see(page, '<name>Ledger client</name>')
  await checkPage(page, 'file-pom')
  await page.goBack()
  await page.getByTitle('View ledger-client-2.1.0.jar').click()
  await rows(page, 'Entries', 'LedgerClient.class').waitFor()
  await checkPage(page, 'file-jar')
})

test('a link to a private file opens for a colleague, and HTML does not run', async () => {
  const path = 'releases/com/acme/site/r%C3%A9sum%C3%A9.html'
  const html = '<script>document.title = "ran"</script>'
  expect((await admin.send('PUT', path, html)).status).toBe(201)
  await company.addUser('colleague')
  const page = await company.openSignedOut('/')
  await page.goto(`${company.url}/repository/${path}`)
  await signIn(page, 'colleague')
  await see(page, html)
  expect(page.url()).toBe(`${company.url}/console/files/${path}`)
  expect(await page.context().cookies()).toEqual([])
  expect(`${await downloadBy(page, () => follow(page, 'Download'))}`).toBe(html)
  await page.goto(`${company.url}/repository/releases/com/acme/`)
  await rows(page, 'Contents', 'payments').waitFor()
})

test("uploads a third party's jar that is larger than nginx's default limit", async () => {
  const page = await company.open('/upload')
  await chooseFiles(page, {
    'driver-4.2.jar': await jarOf([], [['data', Buffer.alloc(2_000_000)]]),
  })
  await fill(page, { Group: 'com.vendor' })
  await press(page, 'Upload')
  await see(page, 'Stored 1 file in releases')
  expect(await admin.status(`public/${pomPath('com.vendor:driver:4.2')}`)).toBe(200)
})

test('creates a personal token and changes the password', async () => {
  const user = await company.addUser('dev')
  const page = await company.openSignedOut('/tokens')
  await checkPage(page, 'sign-in-proxied')
  await signIn(page, 'dev')
  await submit(page, 'New token', { Name: 'laptop' })
  expect(await new Actor(admin.url, await shownSecret(page)).status(JAR)).toBe(200)
  await press(page, 'Done')
  await submit(page, 'Change password', {
    'Old password': 'a password',
    'New password': 'a better one',
    'Confirm password': 'a better one',
  })
  await user.ok('login --user dev', 'a better one')
})

test('browses staging, promotes a version, deletes it there and restores it', async () => {
  await admin.deploy('org.team:lib:1', 'staging')
  await admin.deploy('org.team:lib:2', 'releases')
  const statuses = () =>
    Promise.all(
      ['staging', 'releases'].map((name) => admin.status(`${name}/${pomPath('org.team:lib:1')}`)),
    )
  const page = await company.open('/browse/org/team?repository=staging', { refusals: [404] })
  await follow(page, 'lib')
  await submit(page, 'Promote')
  await see(page, 'releases, staging')
  await submit(page, 'Delete')
  expect(await statuses()).toEqual([404, 200])
  await follow(page, 'Storage')
  await follow(page, 'Trash')
  await press(page, 'Restore org.team:lib:1')
  await expect.poll(statuses).toEqual([200, 200])
})

test('deletes a release, an artifact and a folder, each after its preview', async () => {
  const parent =
    '<parent><groupId>org.old</groupId><artifactId>root</artifactId><version>1</version></parent>'
  for (const name of ['root:1', 'root:2', 'root:3', 'other:4'])
    await admin.deploy(`org.old:${name}`)
  await deploy(admin, 'org.old:module:1', {
    '.jar': 'x',
    '.pom': pomOf('org.old:module:1', parent),
  })
  for (const [path, fields, names] of [
    [
      '/artifacts/org.old/root/1',
      { 'What to delete': 'Release 1 with its modules' },
      ['module:1', 'root:1'],
    ],
    ['/artifacts/org.old/root', { 'What to delete': 'All versions' }, ['root:2', 'root:3']],
    ['/browse/org/old', {}, ['other:4']],
  ]) {
    const versions = names.map((name) => `org.old:${name}`)
    const page = await company.open(path)
    await press(page, 'Delete')
    await fill(page, fields)
    await expect.poll(() => page.locator('dialog li').allInnerTexts()).toEqual(versions)
    await checkPage(page, `delete-${names[0].split(':')[0]}`)
    await press(page.getByRole('dialog'), 'Delete')
    await see(page, 'is in the trash')
    for (const version of versions)
      expect(await admin.status(`releases/${pomPath(version)}`)).toBe(404)
  }
})
