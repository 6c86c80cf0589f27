/**
 * A team lead accepts every default of the console, and a developer builds with what Home shows.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Page } from 'playwright-core'
import { expect, onTestFinished, test } from 'vitest'
import { IMPOSSIBLE_PATH } from '../../src/maven/proxy/upstream-probe.ts'
import { Actor, startCompany } from '../node/access/fixture.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { missingMaven, run } from '../system/clients/maven.ts'
import { GREETING, pomOf } from '../system/clients/spring.ts'
import { fill, follow, press, submit } from './admin-fixture.ts'
import { checkPage, mention, openConsole, see, seeToast } from './fixture.ts'
import { shownSecret } from './proxied-company.ts'

const isSkipped = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

/** As in the suite of the real clients. The first run also downloads Spring Boot. */
const TWO_BUILDS_MS = 10 * 60_000

const BYPASS_WARNING = mention('no proxy', 'central', 'read')

const MAVEN_OPTS = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'

function directoryWith(files: Record<string, string>): string {
  const directory = temporaryDirectory()
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  return directory
}

/** A Spring Boot web service, `com.example:shop:1.0`, with `addition` in its POM. */
function springProject(addition = ''): string {
  const dependencies = ['org.springframework.boot:spring-boot-starter-web']
  const pom = pomOf({ name: 'shop', dependencies }).replace('</project>', `${addition}</project>`)
  return directoryWith({ 'pom.xml': pom, 'src/main/java/com/example/Greeting.java': GREETING })
}

/** Serves the local repository of this machine's Maven, once that has all that the build needs. */
async function startCentral(): Promise<Upstream> {
  const repository = join(homedir(), '.m2/repository')
  const flags = [
    `-Dmaven.repo.local=${repository}`,
    '-Dmaven.install.skip=true',
    `-DaltDeploymentRepository=here::file://${temporaryDirectory()}`,
  ]
  const options = { cwd: springProject(), env: { MAVEN_OPTS } }
  const { code, output } = await run('mvn', ['-B', '-q', ...flags, 'deploy'], options)
  expect(code, output).toBe(0)
  const central = await Upstream.start()
  onTestFinished(() => central.close())
  central.serve(repository)
  return central
}

/** A home directory whose Maven gets Central from this URL. */
function homeWithMirror(url: string): string {
  const mirror = `<mirror><id>near</id><mirrorOf>central</mirrorOf><url>${url}</url></mirror>`
  return directoryWith({ '.m2/settings.xml': `<settings><mirrors>${mirror}</mirrors></settings>` })
}

async function copy(page: Page, file: string): Promise<string> {
  await page.getByRole('tab', { name: file, exact: true }).click()
  await press(page, `Copy ${file}`)
  return page.evaluate(() => navigator.clipboard.readText())
}

function confirm(page: Page, button: string): Promise<void> {
  return press(page.getByRole('dialog'), button)
}

const cardTitles = (page: Page) => page.locator('.card h2').allInnerTexts()

test.skipIf(isSkipped)(
  'the defaults give a team whose builds use only Aether',
  { timeout: TWO_BUILDS_MS },
  async () => {
    const central = await startCentral()
    const cwd = homeWithMirror(central.url)
    const { url, token } = await startServer({
      cwd,
      data: join(cwd, 'data'),
      env: { HOME: cwd },
      hasDefaultAccess: true,
    })
    const lead = await openConsole(url, '/', { token })
    await see(lead, 'First steps')
    await see(lead, 'no problems', 'first steps')
    expect(await lead.getByText('no backup has been created').count()).toBe(0)
    await checkPage(lead, 'team-first-steps')

    await press(lead, 'Add proxy')
    await expect.poll(() => lead.getByLabel('URL', { exact: true }).inputValue()).toBe(central.url)
    await checkPage(lead, 'team-proxy')
    await confirm(lead, 'Add')
    await see(lead, 'is reachable')

    await follow(lead, 'Home')
    await follow(lead, 'Add users')
    await press(lead, 'Add user')
    await fill(lead, { Name: 'ann' })
    await expect.poll(() => lead.getByLabel('Member of').inputValue()).toBe('developers')
    await checkPage(lead, 'team-user')
    await confirm(lead, 'Add')
    const link = await shownSecret(lead)
    await confirm(lead, 'Done')
    await see(lead, 'group:developers', 'no grant')
    await checkPage(lead, 'team-grant')
    await confirm(lead, 'Grant')
    await see(lead, 'group:developers may now deploy')

    await follow(lead, 'Home')
    await press(lead, 'Preview rules')
    await see(lead, 'move', '0 versions')
    await checkPage(lead, 'team-snapshot-rules')
    await confirm(lead, 'Save rules')
    await seeToast(lead, 'rules', 'snapshots')

    await follow(lead, 'Set up backups')
    await see(lead, 'to another machine')
    await checkPage(lead, 'team-backup-setup')
    const command = await lead.locator('pre').first().innerText()
    const admin = new Actor(url, token, cwd)
    await admin.ok(command.replace('sudo aether ', '').replace('/mnt', temporaryDirectory()))
    await see(lead, join(cwd, 'backup.key'), 'another machine')
    await checkPage(lead, 'team-backups')

    const ann = await openConsole(url, link.split('/console')[1], { refusals: [401] })
    await fill(ann, { 'New password': 'a password', 'Confirm password': 'a password' })
    await press(ann, 'Set password and sign in')
    await submit(ann, 'New token', { Name: 'laptop' })
    const env = { AETHER_TOKEN: await shownSecret(ann), MAVEN_OPTS }
    await ann.goto(`${url}/console/`)
    const home = directoryWith({ 'settings.xml': await copy(ann, 'settings.xml') })
    const project = springProject(await copy(ann, 'pom.xml'))
    expect(await ann.getByText(BYPASS_WARNING).count()).toBe(0)

    const flags = ['-B', '-s', join(home, 'settings.xml'), `-Dmaven.repo.local=${home}/repository`]
    const { code, output } = await run('mvn', [...flags, 'deploy'], { cwd: project, env })
    expect(code, output.slice(-4_000)).toBe(0)
    const transfers = [...output.matchAll(/(?:Downloading from|Uploading to) \S+: (\S+)/g)]
    expect(transfers.length).toBeGreaterThan(200)
    expect(transfers.filter(([, target]) => !target.startsWith(`${url}/repository/`))).toEqual([])
    expect(central.requests.filter(({ headers }) => /maven/i.test(headers['user-agent']))).toEqual(
      [],
    )
    expect(await admin.status('releases/com/example/shop/1.0/shop-1.0.jar')).toBe(200)

    // Central's URL is that of a mirror, which may serve private artifacts too.
    expect(JSON.parse((await admin.get('/api/v1/grants')).text).grants).toEqual([
      { subject: 'group:developers', action: 'deploy' },
    ])
    for (const page of [lead, ann]) {
      await page.goto(`${url}/console/`)
      await see(page, 'com.example:')
      expect(await page.locator('.hits li').count()).toBe(1)
    }
    await see(lead, 'Health checks')
    // The downloads appear above the other cards once a job has counted them.
    const titles = (await cardTitles(lead)).filter((it) => !/^(Downloads|Most used)/.test(it))
    expect(titles.slice(0, 2)).toEqual(['Recently deployed', 'Health checks'])
    await checkPage(lead, 'team-home')
    await checkPage(ann, 'team-home-developer')
  },
)

test('Home warns a team that cannot read central, until the printed grant is added', async () => {
  const { admin } = await startCompany()
  const added = await admin.ok('repo add central --url http://127.0.0.1:1/maven2 --offline')
  const team = await admin.createToken('team --role deploy --group com.acme')
  const page = await openConsole(admin.url, '/', { token: team.token })
  await see(page, BYPASS_WARNING)
  await checkPage(page, 'team-bypass')

  await admin.ok(/run: aether (grant .*)/.exec(added)[1])
  await page.reload()
  await see(page, '<mirrorOf>external:*')
  expect(await page.getByText(BYPASS_WARNING).count()).toBe(0)
})

test('the form hides a URL with credentials, and grants nothing on another proxy', async () => {
  const HOME = homeWithMirror('http://ci:secret@127.0.0.1:1/maven2')
  const { admin } = await startCompany('', { env: { HOME } })
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  upstream.answer(IMPOSSIBLE_PATH, { status: 401 })
  const page = await openConsole(admin.url, '/', { token: admin.token })
  await press(page, 'Add proxy')
  await see(page, 'mvn help:effective-pom')
  expect(await page.getByLabel('URL', { exact: true }).inputValue()).toBe('')
  await checkPage(page, 'team-proxy-without-maven')

  await fill(page, { Name: 'vendor', URL: upstream.url })
  await confirm(page, 'Add')
  await see(page, 'Edit settings', 'Upstream credentials')
  expect(JSON.parse((await admin.get('/api/v1/grants')).text).grants).toEqual([])
})
