import { beforeAll, expect, test } from 'vitest'
import { clientOf, deploySlice, indexed } from '../maven/advisories/osv/fixture.ts'
import { LOG4J, LOG4SHELL } from '../maven/advisories/osv/osv.ts'
import { Actor, addLocalUser, startCompany } from '../node/access/fixture.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { fill, follow, press, rows, signIn, submit } from './admin-fixture.ts'
import { checkPage, mention, openConsole, see } from './fixture.ts'
import { deploy, pomOf, stemOf } from './sample.ts'

let admin: Actor
let dana: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
  await admin.ok('grant group:devs deploy --group com.acme')
  await admin.ok('grant group:others read --group org.other')
  dana = await addLocalUser(admin, 'dana --member-of devs')
})

const open = (path: string, { token } = admin) =>
  openConsole(admin.url, path, { token, refusals: [404] })
const textOf = (page) => page.locator('main').innerText()

test('releasing the fix clears a finding, and an unchecked jar never looks clean', async () => {
  const node = clientOf(() => admin.url, admin.token)
  await deploySlice(node, 'releases', 'com.acme:shop:1.0', `${LOG4J}:2.14.1`)
  await indexed(node)
  const page = await open('/')
  await see(page, 'no advisories', 'loaded')
  await node.load(LOG4SHELL)
  await page.reload()
  await follow(page, '1 vulnerable library')
  await rows(page, 'Findings', 'critical').getByTitle('com.acme:shop').waitFor()

  await deploySlice(node, 'releases', 'com.acme:shop:1.1', `${LOG4J}:2.17.1`)
  await deploy(admin, 'com.acme:cut:1', { '.jar': (await jarOf([], [])).subarray(0, 40) })
  await indexed(node)
  await page.reload()
  await see(page, 'no open', 'findings')
  await page.locator('.caveats strong').first().waitFor()
  expect(await page.locator('.card, .notice').count()).toBe(0)
  await checkPage(page, 'findings-cleared')
  await follow(page, 'All versions')
  await follow(page, 'CVE-2021-44228')
  await see(page, '1 hosted artifact')
  await page.locator('.caveats strong').first().waitFor()
  expect(await page.locator('.empty').count()).toBe(0)
})

test('the sidebar has 13 entries, and the other pages keep their URLs', async () => {
  const page = await open('/trash')
  const sidebar = page.getByRole('navigation', { name: 'Pages', exact: true })
  for (const [title, entry] of [
    ['Trash', 'Storage'],
    ['Backups', 'Storage'],
    ['Blocks', 'Findings'],
    ['Services', 'Applications'],
    ['Stages', 'Upload'],
  ]) {
    await follow(page, entry)
    await follow(page, title)
    await page.getByRole('heading', { name: title, level: 1 }).waitFor()
    expect(page.url()).toBe(`${admin.url}/console/${title.toLowerCase()}`)
    expect(await sidebar.locator('[aria-current]').textContent()).toBe(entry)
  }
  expect(await sidebar.getByRole('link').count()).toBe(13)
})

test("a service is not described as its parent, and the parent's licence is marked", async () => {
  const about = `<description>Manages plugins</description><url>https://framework.test</url>
    <scm><url>https://framework.test/code</url></scm>
    <licenses><license><name>Apache-2.0</name></license></licenses>`
  const parent =
    '<parent><groupId>org.fw</groupId><artifactId>base</artifactId><version>3</version></parent>'
  for (const [name, inner] of [
    ['org.fw:base:3', `<packaging>pom</packaging>${about}`],
    ['com.acme:payroll:1', parent],
    [
      'com.acme:payroll:2',
      `${parent}<description>Pays wages</description><licenses><license/></licenses>`,
    ],
  ]) {
    await deploy(admin, name, { '.pom': pomOf(name, inner) })
  }
  const page = await open('/artifacts/com.acme/payroll/1')
  await see(page, 'Apache-2.0 (inherited)')
  expect(await textOf(page)).not.toMatch(/Manages plugins|framework.test/)
  await follow(page, '2')
  await see(page, 'Pays wages')
  await see(page, 'none declared')
})

test('Javadoc links open after the sign-in, with their page and anchor', async () => {
  const root = `${admin.url}/javadoc/com.acme/money`
  const expired = `${root}/1.0/~1.${'0'.repeat(32)}.releases/index.html?q=1`
  const javadoc = await jarOf(
    [],
    [
      ['index.html', '<!doctype html><p>All classes'],
      ['a b/Money.html', `<!doctype html><a href="${expired}">Overview</a>`],
    ],
  )
  await deploy(admin, 'com.acme:money:1.0', {
    '.pom': pomOf('com.acme:money:1.0'),
    '.jar': await jarOf([], []),
    '-javadoc.jar': javadoc,
  })
  const page = await openConsole(admin.url, '/', { refusals: [403, 404] })
  await page.goto(`${root}/latest/a%20b/Money.html#plus(int)`)
  await signIn(page, 'dana')
  await page.waitForURL(/money\/1\.0\/~[^/]+\/a%20b\/Money\.html#plus\(int\)$/)
  await follow(page, 'Overview')
  await see(page, 'All classes')
  expect(page.url()).toMatch(/index\.html\?q=1$/)
  await page.goto(`${root}/9`)
  await see(page, 'has no javadoc jar')
  await page.goto(`${admin.url}/javadoc/org.other/lib/1/`)
  await see(page, 'Forbidden')
  expect(await new Actor(admin.url).status('/javadoc/com.acme/money/1.0/')).toBe(401)
})

test("a user's page has her grants, tokens and activity", async () => {
  await dana.createToken('laptop --role read')
  const page = await open('/access/users')
  await follow(page, 'dana')
  await rows(page, 'Personal tokens', 'laptop').waitFor()
  await rows(page, 'Activity', 'personal token laptop').waitFor()
  await submit(page, 'Add grant', { 'Maven group or artifact': 'org.fw' })
  await rows(page, 'Grants', 'user:dana', 'org.fw').waitFor()
  await rows(page, 'Grants', 'group:devs').waitFor()
  expect(await textOf(page)).not.toContain('group:others')
  expect(await rows(page, 'Grants', 'group:devs').getByRole('button').count()).toBe(0)
  await checkPage(page, 'user')
})

test('the first grant of a new group clears the warning that it has none', async () => {
  const page = await open('/access/users')
  await submit(page, 'Add user', { Name: 'eve', 'Member of': 'testers' })
  const ungranted = mention('no permissions', 'to testers')
  await see(page, ungranted)
  await press(page, 'Done')
  await press(page, 'Grant')
  await see(page, 'group:testers may now')
  await checkPage(page, 'users-granted')
  expect(await textOf(page)).not.toMatch(ungranted)
})

test('a rotation shows the new secret', async () => {
  const before = await admin.createToken('nightly --role read')
  const page = await open('/access/tokens')
  await submit(page, 'Rotate token nightly')
  const after = new Actor(admin.url, await page.getByRole('dialog').locator('pre').innerText())
  expect([await before.status('/api/v1/me'), await after.status('/api/v1/me')]).toEqual([401, 200])
})

test('Home names a token that expires, whose rotation can keep the old secret', async () => {
  const weekly = await admin.createToken('weekly --role read --expires 7d')
  const travel = await dana.createToken('travel --expires 7d')
  for (const each of [weekly, travel]) await each.get('/api/v1/me')
  await see(await open('/', travel), 'token travel', 'expires')
  const home = await open('/')
  await see(home, 'token weekly', 'expires')
  await checkPage(home, 'home-expiring-token')
  const page = await open('/access/tokens')
  await submit(page, 'Rotate token weekly', { 'The old secret stops working': 'In an hour' })
  await press(page, 'Done')
  await see(page, 'old secret')
  expect(await weekly.status('/api/v1/me')).toBe(200)
})

/** Deploys a jar, and returns Maven's error with the server's real status line. */
async function failedDeploy({ token }: Actor, coordinates: string): Promise<string> {
  const repository = `${admin.url}/repository/releases`
  const { status, statusText } = await fetch(`${repository}/${stemOf(coordinates)}.jar`, {
    method: 'PUT',
    headers: { Authorization: `Bearer ${token}` },
    body: 'other content',
  })
  const artifact = coordinates.replace(/:(?=\d)/, ':jar:')
  return `Failed to deploy artifacts: Could not transfer artifact ${artifact} from/to aether (${repository}): status code: ${status}, reason phrase: ${statusText} (${status})`
}

async function explain(page, text: string) {
  await fill(page, { 'Error message, URL or coordinates': text })
  await press(page, 'Explain')
}

test('a 403 is explained for the denied token, whose permissions other users do not see', async () => {
  const ci = await admin.createToken('ci --role deploy --group com.hidden')
  const ide = await dana.createToken('ide --role read')
  const error = await failedDeploy(ci, 'org.partner:sdk:1')
  const [page, hers] = [await open('/why'), await open('/why', ide)]
  for (const each of [page, hers]) {
    await explain(each, error)
    await see(each, 'token ci', 'not allowed', 'deploy org.partner:sdk', 'releases')
  }
  await see(page, 'permissions', 'deploy com.hidden')
  await checkPage(page, 'why-denied')
  expect(await textOf(hers)).not.toContain('com.hidden')
  await admin.ok('grant token:ci deploy --group org.partner')
  await explain(page, error)
  await see(page, 'now allowed', 'token:ci')
  const unlimited = await dana.createToken('desktop --role deploy')
  await explain(page, await failedDeploy(unlimited, 'org.partner:sdk:1'))
  await see(page, 'permissions:', 'deploy com.acme')
  await explain(hers, await failedDeploy(ide, 'com.acme:sdk:1'))
  await see(hers, 'token ide', 'user:dana', 'role read')
})

test('a 409 names who deployed the release, and a 404 lists nearby versions', async () => {
  const build = await dana.createToken('build --role deploy')
  await deploy(build, 'com.acme:cart:1.2.0', { '.jar': 'a', '.pom': pomOf('com.acme:cart:1.2.0') })
  const page = await open('/why')
  await explain(page, await failedDeploy(admin, 'com.acme:cart:1.2.0'))
  await see(page, 'dana', 'deployed', 'cart-1.2.0.jar', 'releases')
  await explain(page, 'Could not find artifact com.acme:cart:jar:1.20')
  await follow(page, '1.2.0')
  await page.getByRole('heading', { name: 'cart 1.2.0' }).waitFor()
})
