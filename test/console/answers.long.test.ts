/** The console explains failed builds and wrong input, and guards against slips. */
import { beforeAll, describe, expect, test } from 'vitest'
import { type Actor, addLocalUser, pomPath, startCompany } from '../node/access/fixture.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { fill, follow, press, signIn, submit } from './admin-fixture.ts'
import { checkPage, mention, openConsole, see, seeAlert } from './fixture.ts'
import { deploy, pomOf } from './sample.ts'

let admin: Actor
let bob: Actor
let upstream: Upstream

beforeAll(async () => {
  const company = await startCompany()
  admin = company.admin
  upstream = await Upstream.start()
  await admin.ok(`repo add central --url ${upstream.url}`)
  await admin.ok('repo add staging --type hosted --no-public')
  await admin.ok('grant group:devs deploy --group com.acme')
  bob = await addLocalUser(admin, 'bob --member-of devs')
  return () => upstream.close()
})

const open = (path: string, refusals = [404]) =>
  openConsole(admin.url, path, { token: admin.token, refusals })

async function explain(page, text: string) {
  await fill(page, { 'Error message, URL or coordinates': text })
  await press(page, 'Explain')
}

describe('why a build fails', () => {
  test("Maven's error for a deleted release leads to Restore", async () => {
    await admin.deploy('com.acme:gone:1.0')
    await admin.ok('delete com.acme:gone:1.0')
    const page = await open('/')
    await follow(page, 'Build errors')
    await explain(page, 'BUILD FAILURE')
    await see(page, 'no', 'artifact')
    await explain(
      page,
      `[ERROR] Could not find artifact com.acme:gone:pom:1.0 in aether (${admin.url}/repository/public/)`,
    )
    await see(page, 'admin', 'deleted', 'com.acme:gone:1.0')
    expect(await admin.ok('why com.acme:gone:1.0')).toMatch(/^admin .*deleted .*com.acme:gone:1.0/)
    await checkPage(page, 'why-deleted')
    await press(page, 'Restore com.acme:gone:1.0')
    await see(page, 'comes from releases')
    expect(await admin.status(`public/${pomPath('com.acme:gone:1.0')}`)).toBe(200)
  })

  test('a URL is explained as by aether why, and its download can be tried', async () => {
    await admin.deploy('com.acme:held:2', 'staging')
    const urlOf = (name: string) => `${admin.url}/repository/public/${pomPath(name)}`
    const reason = mention('in staging', 'public')
    expect(await admin.ok(`why ${urlOf('com.acme:held:2')}`)).toMatch(reason)
    const page = await open('/why')
    await explain(page, urlOf('com.acme:held:2'))
    await see(page, reason)

    await explain(page, urlOf('org.lib:late:1'))
    await see(page, 'try', 'from central')
    await press(page, 'Try the download')
    await page.getByRole('alert').getByText('Not found').waitFor()
    await checkPage(page, 'why-upstream')
    upstream.answer(pomPath('org.lib:late:1'), { body: pomOf('org.lib:late:1') })
    await press(page, 'Try the download')
    await see(page, 'The download works')
  })

  test.each([
    ['file', `/files/public/${pomPath('com.acme:file:1')}`, 'Download URL'],
    ['folder', '/browse/com/acme/folder/1', 'folder-1.pom'],
    ['tree', '/browse/com/acme/tree', 'Updated'],
    ['version', '/artifacts/com.acme/version/1', 'Overview'],
    ['hit', '/search?q=com.acme:hit:1', '1 artifact found'],
  ])('the page of a deleted %s restores it', async (name, path, shown) => {
    await admin.deploy(`com.acme:${name}:1`)
    await admin.ok(`delete com.acme:${name}:1`)
    const page = await open(path)
    await see(page, 'admin', 'deleted', `com.acme:${name}:1`)
    if (name === 'version' || name === 'hit') await checkPage(page, `why-${name}`)
    await press(page, `Restore com.acme:${name}:1`)
    await see(page, shown)
  })

  test('a 403 is traced to the role of a token, or to a missing grant', async () => {
    await bob.ok('token create ide --personal --role read')
    const page = await openConsole(admin.url, '/why', { refusals: [404] })
    await signIn(page, 'bob')
    const failure = (groupId: string) =>
      `Failed to deploy artifacts: Could not transfer artifact ${groupId}:app:pom:1 from/to aether (${admin.url}/repository/releases): status code: 403`
    await explain(page, failure('com.acme'))
    await see(page, 'token ide', 'role read')
    await checkPage(page, 'why-token')
    await explain(page, failure('org.other'))
    await see(page, 'user:bob', 'no permission', 'deploy org.other', 'releases')
    await explain(page, 'org.lib:text:1')
    await see(page, 'user:bob', 'no permission', 'read org.lib')
  })
})

describe('forms and dialogs', () => {
  test('an error stands at its field, and "30 days" is a duration', async () => {
    const label = 'Keep versions deployed within'
    const page = await open('/repositories/staging', [400])
    await fill(page, { [label]: 'a while' })
    await press(page, 'Preview')
    await seeAlert(page.locator('.field'), `“${label}”`, 'duration')
    await page.locator('[name=keepAge][aria-invalid=true]:focus').waitFor()
    expect(await page.getByRole('alert').count()).toBe(1)
    await checkPage(page, 'field-error')
    await fill(page, { [label]: '30 days' })
    await press(page, 'Preview')
    await submit(page, 'Save rules')
    const { repositories } = await admin.json('repo list')
    expect(repositories.find(({ name }) => name === 'staging').keepAge).toBe('30d')
  })

  test('the errors of a token form stand at their fields', async () => {
    const page = await open('/access/tokens', [400])
    await press(page, 'Create token')
    await fill(page, { Name: 'My CI', 'Maven groups': 'com.acme.*' })
    await press(page, 'Create')
    await seeAlert(page, '“Name”', 'lowercase')
    await seeAlert(page, '“Maven groups”', 'groupId')
    expect(await page.getByRole('alert').count()).toBe(2)
  })

  test('a release token needs groupIds, or a tick for all', async () => {
    const page = await open('/access/tokens')
    await press(page, 'Create token')
    await fill(page, { Name: 'wide', Role: 'release', Application: 'shop' })
    await press(page, 'Create')
    await seeAlert(page, 'groupIds', 'all')
    await page.getByLabel('Allow all groupIds instead').check()
    await press(page, 'Create')
    await page.getByRole('dialog').locator('pre').waitFor()
  })

  test('the dialogs of Delete and Remove name what depends on the target', async () => {
    await deploy(admin, 'com.acme:base:1', { '.jar': 'a', '.pom': pomOf('com.acme:base:1') })
    const pom = pomOf('com.acme:shop:3', '', ['com.acme:base:1'])
    await deploy(admin, 'com.acme:shop:3', { '.jar': 'b', '.pom': pom })
    const page = await open('/artifacts/com.acme/base/1')
    await page.locator('.destructive', { hasText: 'Delete' }).click()
    await page.getByRole('dialog').getByText('dependency of com.acme:shop:3').waitFor()
    await checkPage(page, 'delete-needed')
    await page.getByLabel('Delete it anyway').check()
    await press(page.getByRole('dialog'), 'Delete')
    await see(page, 'is in the trash')
    await page.goto(`${admin.url}/console/repositories/central`)
    await press(page, 'Remove repository central')
    await see(page, 'builds', 'through public')
    await checkPage(page, 'remove-member')
  })

  test('a new token deploys by default, and stays on screen until Done', async () => {
    const page = await openConsole(admin.url, '/tokens')
    await signIn(page, 'bob')
    await submit(page, 'New token', { Name: 'laptop' })
    const dialog = page.getByRole('dialog', { name: 'Your new token' })
    await dialog.waitFor()
    for (let count = 0; count < 3; count++) await page.keyboard.press('Escape')
    await checkPage(page, 'token-kept')
    expect(await dialog.isVisible()).toBe(true)
    await press(page, 'Done')
    await dialog.waitFor({ state: 'hidden' })
    await page.getByRole('row', { name: /laptop deploy/ }).waitFor()
    await press(page, 'Revoke laptop')
    await see(page, 'no use', 'recorded')
  })
})
