/** The common jobs of administrators, in a browser behind nginx. See also `developer-jobs`. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { sliceWith } from '../maven/advisories/osv/fixture.ts'
import { affected, exportOf, LOG4J, LOG4SHELL, record } from '../maven/advisories/osv/osv.ts'
import { Actor, pomPath } from '../node/access/fixture.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { chooseFiles, fill, follow, press, rows, submit } from './admin-fixture.ts'
import { checkPage, see, seeToast } from './fixture.ts'
import { downloadBy, shownSecret, startProxiedCompany } from './proxied-company.ts'
import { pomOf, stemOf } from './sample.ts'

let company: Awaited<ReturnType<typeof startProxiedCompany>>
let admin: Actor
let upstream: Upstream

beforeAll(async () => {
  company = await startProxiedCompany()
  admin = company.admin
  upstream = await Upstream.start()
  return () => upstream.close()
})

test('adds a hosted repository with a quota, cleans it up, and adds it to a group', async () => {
  const page = await company.open('/repositories')
  await press(page, 'Add repository')
  await fill(page, { Name: 'team', Type: 'hosted', Quota: '1MB' })
  await page.getByLabel('Add it to the group public').uncheck()
  await checkPage(page, 'add-hosted')
  await press(page, 'Add')
  await see(page, /of 1(\.0)? Mi?B/)
  for (const version of [1, 2]) await admin.deploy(`org.team:app:${version}`, 'team')
  const statusOf = (version) => admin.status(`public/${pomPath(`org.team:app:${version}`)}`)
  expect(await statusOf(2)).toBe(404)

  await fill(page, { 'Keep the newest versions': '1' })
  await press(page, 'Preview')
  await submit(page, 'Save rules')
  await submit(page, 'Clean up now')
  await follow(page, 'Repositories')
  await follow(page, 'public')
  await submit(page, 'Edit settings', { Members: 'team' })
  expect([await statusOf(1), await statusOf(2)]).toEqual([404, 200])
})

test('adds a proxy, refreshes, deletes and evicts its copies, and shares a claim', async () => {
  const publish = (name, text = '') =>
    upstream.answer(pomPath(name), { body: pomOf(name, `<name>${text}</name>`) })
  const resolve = (name) => admin.get(`public/${pomPath(name)}`)
  const page = await company.open('/')
  await press(page, 'Add proxy')
  await fill(page, { Name: 'central', URL: upstream.url })
  await checkPage(page, 'add-proxy')
  await press(page, 'Add')
  await see(page, 'central', 'not', 'queried')
  await checkPage(page, 'new-proxy')
  publish('org.lib:lib:1', 'bad')
  await resolve('org.lib:lib:1')
  await resolve('org.lib:lib:2')
  publish('org.lib:lib:2')
  expect((await resolve('org.lib:lib:2')).status).toBe(404)

  await page.goto(`${company.url}/console/artifacts/org.lib/lib/1`)
  await submit(page, 'Refresh')
  expect((await resolve('org.lib:lib:2')).status).toBe(200)
  publish('org.lib:lib:1', 'good')
  await submit(page, 'Delete')
  expect((await resolve('org.lib:lib:1')).text).toContain('good')

  await page.goto(`${company.url}/console/repositories/central`)
  await submit(page, 'Evict copies of central')
  await see(page, 'Evicted 2 files')
  await press(page, 'Edit settings')
  await fill(page, { 'Reject jars with advisories': 'critical' })
  await checkPage(page, 'edit-proxy')
  writeFileSync(
    join(admin.home, 'other.zip'),
    await exportOf([record('X-1', 'LOW', [affected('org.x:x', 'introduced 0')])]),
  )
  await admin.ok('advisories update other.zip')
  await press(page, 'Save')
  await seeToast(page, 'settings', 'central')
  expect(await admin.ok('repo list')).toContain('refuse critical')

  await admin.deploy('org.patched:lib:1-acme')
  publish('org.patched:lib:2')
  expect((await resolve('org.patched:lib:2')).status).toBe(404)
  await page.goto(`${company.url}/console/artifacts/org.patched/lib?tab=versions`)
  await submit(page, 'Allow upstream versions')
  await see(page, 'central', 'allowed')
  await checkPage(page, 'claim')
  expect((await resolve('org.patched:lib:2')).status).toBe(200)
})

test('invites a user, resets her, and removes her with her cluster token', async () => {
  const page = await company.open('/access/users')
  await submit(page, 'Add user', { Name: 'olga', 'Existing groups': 'admins' })
  await admin.ok('grant user:olga view --blueprint shop')
  const own = await company.openSignedOut('/', [401])
  await own.goto(await shownSecret(page))
  await fill(own, { 'New password': 'a password', 'Confirm password': 'a password' })
  await press(own, 'Set password and sign in')
  await see(own, 'view', 'shop')
  await checkPage(own, 'own-permissions')
  await follow(own, 'Access')
  await follow(own, 'Tokens')
  await submit(own, 'Create token', { Name: 'ci', Role: 'deploy', 'Maven groups': 'com.acme' })
  const ci = new Actor(admin.url, await shownSecret(own))
  await checkPage(own, 'cluster-token')
  expect(await ci.deploy('com.acme:built:1')).toBe(201)

  await press(page, 'Done')
  await submit(page, 'Reset user olga')
  expect(await shownSecret(page)).toContain(`${company.url}/console/set-password#`)
  await press(page, 'Done')
  await press(page, 'Remove user olga')
  await page.getByLabel('Cluster tokens').selectOption('revoke')
  await checkPage(page, 'remove-user')
  await press(page, 'Remove')
  await rows(page, 'Users', 'olga').waitFor({ state: 'detached' })
  expect(await ci.status('/api/v1/me')).toBe(401)
})

test('disables, enables and unlocks a user, and revokes a single token', async () => {
  const dan = await company.addUser('dan')
  const build = await dan.createToken('build')
  for (let count = 0; count < 5; count++) await dan.run('login --user dan', 'wrong')
  const page = await company.open('/access/users')
  await submit(page, 'Disable user dan')
  expect(await build.status('/api/v1/me')).toBe(401)
  await rows(page, 'Users', 'disabled', 'locked').waitFor()
  await checkPage(page, 'users-disabled')
  for (const name of ['Enable user dan', 'Unlock user dan']) {
    await press(page, name)
    await page.getByRole('button', { name }).waitFor({ state: 'detached' })
  }
  expect(await build.status('/api/v1/me')).toBe(200)
  await dan.ok('login --user dan', 'a password')

  await follow(page, 'dan')
  await rows(page, 'Personal tokens', 'build').waitFor()
  await checkPage(page, 'user-tokens')
  await press(page, 'Revoke token build')
  await press(page, 'Revoke')
  await expect.poll(() => build.status('/api/v1/me')).toBe(401)
  await dan.ok('whoami')
})

test('grants anonymous access, checks it, reads the audit log and adds a webhook', async () => {
  await admin.deploy('org.open:sdk:1')
  const page = await company.open('/access')
  const grant = { Who: 'anonymous', 'Maven group or artifact': 'org.open' }
  await submit(page, 'Add grant', grant)
  expect(await new Actor(admin.url).status(`releases/${pomPath('org.open:sdk:1')}`)).toBe(200)
  await press(page, 'Add grant')
  await fill(page, { ...grant, Action: 'deploy' })
  await press(page, 'Grant')
  await see(page, 'deploy org.open', 'token')
  await checkPage(page, 'grant-anonymous')
  await press(page, 'Cancel')
  expect(await new Actor(admin.url).deploy('org.open:sdk:2')).toBe(401)
  await follow(page, 'Check')
  await fill(page, grant)
  await press(page, 'Check')
  await see(page, 'anonymous may read org.open')
  await follow(page, 'Audit')
  await see(page, 'to anonymous to read org.open')
  await follow(page, 'Webhooks')
  await submit(page, 'Add webhook', { Name: 'chat', URL: `${upstream.url}/hook` })
  await admin.ok('webhook remove chat')
})

test('loads advisories, finds a CVE in a stage and by search, and blocks it', async () => {
  const zip = await exportOf([LOG4SHELL])
  upstream.answer('all.zip', { body: zip })
  const page = await company.open('/findings')
  await press(page, 'Load advisories')
  await fill(page, { Source: 'file' })
  await chooseFiles(page, { 'all.zip': zip })
  await checkPage(page, 'load-advisories')
  await press(page, 'Load')
  await see(page, '1 advisory from all.zip')
  await submit(page, 'Load advisories', { URL: `${upstream.url}/all.zip` })
  await see(page, `from ${new URL(upstream.url).origin}`)

  const shop = 'com.acme:shop:1.4'
  const { id, path } = await admin.json('stage open')
  await admin.send('PUT', `${path}/${stemOf(shop)}.jar`, await sliceWith(shop, `${LOG4J}:2.14.1`))
  await admin.send('PUT', `${path}/${pomPath(shop)}`, pomOf(shop))
  await follow(page, 'Upload')
  await follow(page, 'Stages')
  await follow(page, id)
  await see(page, 'CVE-2021-44228')
  await checkPage(page, 'stage-findings')
  await submit(page, 'Publish')

  await expect.poll(() => admin.ok('search CVE-2021-44228')).toContain('com.acme:shop')
  await page.getByRole('searchbox').fill('cve-2021-44228')
  await rows(page, 'Hosted', 'com.acme:shop').waitFor()
  await follow(page, 'Findings')
  await follow(page, 'Blocks')
  await submit(page, 'Add block', { 'What to block': shop, Reason: 'Log4Shell' })
  await checkPage(page, 'block-added')
  expect(await admin.status(`public/${stemOf(shop)}.jar`)).toBe(403)
})

test("progress passes nginx's buffers while the work is still running", async () => {
  const zip = await exportOf([LOG4SHELL])
  const seen = Promise.withResolvers()
  upstream.stream('slow.zip', async (_, response) => {
    response.writeHead(200, { 'Content-Length': zip.length }).write(zip.subarray(0, 100))
    await seen.promise
    response.end(zip.subarray(100))
  })
  const page = await company.open('/findings')
  await press(page, 'Load advisories')
  await fill(page, { URL: `${upstream.url}/slow.zip` })
  await press(page, 'Load')
  await see(page, /download.*…/)
  seen.resolve()
  await see(page, 'Loaded 1 advisory')
})

test('takes a backup, reads the health checks and saves a support bundle', async () => {
  await expect.poll(async () => (await admin.get('/api/v1/backup')).text).toContain('lastMs')
  const page = await company.open('/backups')
  await submit(page, 'Back up now')
  await expect.poll(() => page.locator('tbody tr').count()).toBe(2)
  await checkPage(page, 'backups-now')
  await admin.ok('secret set unencrypted', 'a value')
  await follow(page, 'Home')
  await see(page, 'secrets', 'unencrypted')
  const bundle = `${await downloadBy(page, () => press(page, 'Support bundle'))}`
  expect(JSON.parse(bundle).findings).toContainEqual(
    expect.objectContaining({ check: 'backup', status: 'ok' }),
  )
  expect(bundle).not.toContain(admin.token)
})
