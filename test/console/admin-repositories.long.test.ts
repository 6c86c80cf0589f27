/** The administration of one node's repositories and rights, in a browser. */
import { createHash } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { IMPOSSIBLE_PATH } from '../../src/maven/proxy/upstream-probe.ts'
import { pomOf } from '../maven/dependencies/poms.ts'
import { Actor, pomPath, startCompany } from '../node/access/fixture.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { fill, follow, press, rows, submit } from './admin-fixture.ts'
import { checkPage, mention, openConsole, see, seeAlert, seeEmpty } from './fixture.ts'

const MARKUP = '<img src=x onerror=alert(1)>'

let admin: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
})

const open = (path: string, { url, token } = admin, refusals = []) =>
  openConsole(url, path, { token, refusals })

/** Versions 1.1 to 1.`count`, with the metadata that ends their deploy. */
async function deployVersions(repository: string, artifact: string, count: number) {
  const versions = Array.from({ length: count }, (_, index) => `1.${index + 1}`)
  await Promise.all(versions.map((it) => admin.deploy(`com.acme:${artifact}:${it}`, repository)))
  const listed = versions.map((it) => `<version>${it}</version>`).join('')
  const metadata = `<metadata><groupId>com.acme</groupId><artifactId>${artifact}</artifactId>
    <versioning><versions>${listed}</versions></versioning></metadata>`
  await admin.send('PUT', `${repository}/com/acme/${artifact}/maven-metadata.xml`, metadata)
}

test('every page of a new node says what to do next', async () => {
  const page = await open('/cluster', (await startCompany()).admin)
  await rows(page, 'Nodes', 'up').waitFor()
  await page.getByRole('img', { name: 'Requests per second, by node' }).waitFor()
  await checkPage(page, 'cluster-one')
  await follow(page, 'Home')
  await press(page, 'Hide')
  await page.getByRole('button', { name: 'Show the open setup steps' }).waitFor()
  await checkPage(page, 'home-hidden-steps')
  await press(page, 'Show the open setup steps')
  await see(page, 'First steps')
  const steps = [
    ['Applications', 'aether run app.jar'],
    ['Services', 'aether infra install'],
    ['http-routing', mention('service', 'not running')],
    ['Repositories', 'aether repo add central'],
    ['Storage > Trash', mention('trash', 'empty')],
    ['Findings > Blocks', mention('nothing', 'blocked')],
    ['Access', 'No grants'],
    ['Users', 'no users'],
    ['CI jobs', 'No trust rules'],
    ['Audit', mention('log', 'changes')],
    ['Webhooks', 'No webhooks'],
    ['Storage > Backups', mention('no backups', 'scheduled')],
  ]
  for (const [path, text] of steps) {
    const links = path.split(' > ')
    for (const link of links) await follow(page, link)
    await see(page, text)
    await checkPage(page, `new-${links.at(-1).toLowerCase().replace(' ', '-')}`)
  }
})

test('adds, changes and removes an upstream', async () => {
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  const [found, broken] = [pomPath('org.lib:lib:1.0'), pomPath('org.lib:lib:2.0')]
  upstream.answer(found, { body: '<project/>' })
  upstream.answer(`${found}.sha1`, { body: createHash('sha1').update('<project/>').digest('hex') })
  upstream.answer(broken, { status: 500 })
  const page = await open('/repositories', admin, [400])
  await press(page, 'Add repository')
  await fill(page, { Name: 'vendor', URL: 'ftp://vendor' })
  await press(page, 'Add')
  await seeAlert(page, 'http://', 'https://')
  await checkPage(page, 'repository-add')
  await fill(page, { URL: upstream.url, 'User name': 'acme' })
  await press(page, 'Add')
  await seeAlert(page, 'password')
  await fill(page, { Password: 'secret' })
  await press(page, 'Add')
  await page.getByRole('heading', { name: 'vendor' }).waitFor()
  await see(page, 'is reachable')
  upstream.answer(IMPOSSIBLE_PATH, { status: 401, body: JSON.stringify({ message: MARKUP }) })
  await press(page, 'Test connection')
  await see(page, '401', `"${MARKUP}"`)
  await see(page, 'authentication', 'connection test')
  await checkPage(page, 'repository-test')
  const home = await open('/')
  await see(home, 'vendor', 'failing')
  await checkPage(home, 'home-failing-upstream')
  await home.close()
  await press(page, 'Reset')
  await see(page, 'cleared', 'failures')

  expect(await admin.status(`vendor/${found}`)).toBe(200)
  await submit(page, 'Edit settings', {
    'Denied groups': 'com.acme, org.x',
    'Storage limit': '2GB',
  })
  await see(page, 'com.acme, org.x')
  await admin.get(`vendor/${broken}`)
  await rows(page, 'Latest errors', '500').first().waitFor()
  await checkPage(page, 'repository-proxy')
  await press(page, 'Edit settings')
  await checkPage(page, 'repository-edit')
  await page.keyboard.press('Escape')
  const vendor = async () =>
    (await admin.json('repo list')).repositories.find((it) => it.name === 'vendor')
  expect(await vendor()).toMatchObject({ storageBytesMax: 2 * 1_024 ** 3, password: 'stored' })

  await follow(page, 'Repositories')
  await submit(page, 'Take all offline')
  await rows(page, 'Upstreams', 'vendor', 'offline').waitFor()
  await seeEmpty(page, 'list')
  expect(await admin.status(`vendor/${pomPath('org.lib:lib:3.0')}`)).toBe(403)
  await page.reload()
  await see(page, 'org.lib:lib:3.0')
  await checkPage(page, 'repositories-wanted')
  await submit(page, 'Bring all online')
  await checkPage(page, 'repositories')
  await follow(page, 'vendor')
  await submit(page, 'Edit settings', { URL: `${upstream.url}/moved` })
  await see(page, `aether repo evict vendor --from ${upstream.url}`)
  await submit(page, 'Remove repository vendor')
  await see(page, 'vendor', 'cached', 'kept')
  await seeEmpty(page, 'upstreams')
  expect(await vendor()).toBeUndefined()
  await press(page, 'Add repository')
  const dialog = page.getByRole('dialog')
  await fill(dialog, { Name: 'vendor', URL: upstream.url })
  await dialog.locator('[type=submit]').click()
  await seeAlert(dialog, 'removed', 'name')
  expect(await vendor()).toBeUndefined()
  await page.getByLabel('Continue anyway').check()
  await dialog.locator('[type=submit]').click()
  await dialog.waitFor({ state: 'hidden' })
  await see(page, 'still', 'cached')
  await checkPage(page, 'repository-leftovers')
  await admin.ok('repo remove vendor')
})

test('previews a clean-up, runs it, and restores from the trash', async () => {
  const page = await open('/repositories')
  await submit(page, 'Add repository', { Name: 'staging', Type: 'hosted', Quota: '1MB' })
  await deployVersions('staging', 'app', 30)
  const statusOf = (version: string) =>
    admin.status(`staging/${pomPath(`com.acme:app:${version}`)}`)
  await fill(page, { 'Keep the newest versions': '3' })
  await press(page, 'Preview')
  await see(page, 'move', '27 versions')
  const { y, height } = await page.getByRole('button', { name: 'Save rules' }).boundingBox()
  expect(y >= 0 && y + height <= page.viewportSize().height).toBe(true)
  await checkPage(page, 'cleanup-preview')
  expect(await statusOf('1.1')).toBe(200)

  await submit(page, 'Save rules')
  await submit(page, 'Clean up now')
  await admin.ok('repo set staging --keep-versions 4')
  const keptVersions = () => page.getByLabel('Keep the newest versions').inputValue()
  await expect.poll(keptVersions, { timeout: 45_000 }).toBe('4')
  await follow(page, 'Review or undo.')
  await see(page, '27 items')
  expect([await statusOf('1.27'), await statusOf('1.28')]).toEqual([404, 200])
  await checkPage(page, 'trash')

  await press(page, 'Restore com.acme:app:1.2')
  await see(page, '26 items')
  await submit(page, 'Purge com.acme:app:1.1')
  await see(page, '25 items')
  await press(page, 'Restore all of these')
  await seeEmpty(page, 'trash', 'filter')
  expect(await Promise.all(['1.1', '1.2', '1.27'].map(statusOf))).toEqual([404, 200, 200])
})

test('a preview says what stays for others, warns of unknown names, and refuses 6m', async () => {
  const page = await open('/repositories', admin, [400])
  await submit(page, 'Add repository', { Name: 'libraries', Type: 'hosted' })
  await deployVersions('libraries', 'base', 3)
  const pom = pomOf('com.acme:user:1', { parent: 'com.acme:base:1.1' })
  await admin.send('PUT', `libraries/${pomPath('com.acme:user:1')}`, pom)
  await fill(page, { 'Keep the newest versions': '1', 'Never for': 'com.acme:bsae' })
  await press(page, 'Preview')
  await see(page, 'parent', 'com.acme:user:1', 'libraries')
  await see(page, 'com.acme:base?')
  await checkPage(page, 'cleanup-needed')
  await fill(page, { 'Keep versions deployed within': '6m' })
  await press(page, 'Preview')
  await see(page, 'keep-age 6m', 'minutes')
})

test('blocks a version, and shows its reason as text', async () => {
  await deployVersions('releases', 'risky', 1)
  const path = `releases/${pomPath('com.acme:risky:1.1')}`
  const page = await open('/blocks')
  await submit(page, 'Add block', { 'What to block': 'com.acme:risky:[1.0,2.0)', Reason: MARKUP })
  await rows(page, 'Blocks', MARKUP).waitFor()
  await checkPage(page, 'blocks')
  expect(await admin.status(path)).toBe(403)
  await submit(page, 'Unblock com.acme:risky:[1.0,2.0)')
  await seeEmpty(page, 'block')
  expect(await admin.status(path)).toBe(200)
})

test('offers to block, unblock and restore the other modules of a release', async () => {
  const [parent, module] = ['com.acme:suite:1', 'com.acme:suite-api:1']
  await admin.deploy(parent)
  await admin.send('PUT', `releases/${pomPath(module)}`, pomOf(module, { parent }))
  const status = () => admin.status(`releases/${pomPath(module)}`)
  const page = await open('/blocks')
  await submit(page, 'Add block', { 'What to block': parent, Reason: 'broken' })
  await see(page, 'not blocked', module)
  await checkPage(page, 'blocks-modules')
  await press(page, 'Block the whole release')
  await expect.poll(status).toBe(403)
  await submit(page, `Unblock ${parent}`)
  await press(page, 'Unblock the whole release')
  await seeEmpty(page, 'block')
  await admin.ok(`delete ${parent} --modules`)
  const trash = await open('/trash')
  await press(trash, `Restore ${parent}`)
  await press(trash, 'Restore the whole release')
  await expect.poll(status).toBe(200)
})

test('lets raw files expire, and makes a repository read-only', async () => {
  await admin.ok('repo add nightly --type hosted --raw')
  await admin.send('PUT', 'nightly/old.txt', 'old')
  const page = await open('/repositories/nightly')
  await fill(page, { 'Keep files stored within': '1ms' })
  await press(page, 'Preview')
  await see(page, 'Would move 1 raw file')
  await checkPage(page, 'cleanup-files')
  await submit(page, 'Save rules')
  await submit(page, 'Clean up now')
  await see(page, 'Moved 1 raw file')
  await press(page, 'Edit settings')
  await page.getByLabel('Read-only, for administrators too').check()
  await page.getByRole('dialog').locator('[type=submit]').click()
  await see(page, 'cleanup', 'nothing', 'read-only')
  expect((await admin.send('PUT', 'nightly/new.txt', 'new')).status).toBe(405)
})

test('creates a token, grants it more, explains that, and revokes it', async () => {
  const page = await open('/access/tokens')
  await submit(page, 'Create token', {
    Name: 'build',
    'Maven groups': 'com.acme',
    Expires: 'In 30 days',
  })
  const build = new Actor(admin.url, await page.getByRole('dialog').locator('pre').innerText())
  await checkPage(page, 'token-created')
  await press(page, 'Done')
  expect(await build.deploy('com.acme.shop:cart:1.0')).toBe(403)

  await follow(page, 'Grants')
  const grant = {
    Who: 'token:build',
    Action: 'deploy',
    Repository: 'releases',
    'Maven group or artifact': 'com.acme.shop',
  }
  await submit(page, 'Add grant', grant)
  await rows(page, 'Grants', 'token:build').waitFor()
  expect(await build.deploy('com.acme.shop:cart:1.0')).toBe(201)
  await follow(page, 'Check')
  await fill(page, grant)
  await press(page, 'Check')
  await see(page, 'token:build may deploy com.acme.shop in releases')
  await checkPage(page, 'access-check')

  await follow(page, 'Grants')
  await submit(page, 'Revoke the grant to token:build')
  expect(await build.deploy('com.acme.shop:cart:1.1')).toBe(403)
  await follow(page, 'Tokens')
  await submit(page, 'Revoke token build')
  expect(await build.status('releases/com/acme/shop/')).toBe(401)
})

test('picks the members of a group and their order', async () => {
  const page = await open('/repositories')
  await press(page, 'Add repository')
  await fill(page, { Name: 'picked', Type: 'group' })
  await press(page, 'Add')
  await page.getByLabel('Members', { exact: true }).and(page.locator(':invalid')).waitFor()
  for (const Members of ['releases', 'infra', 'snapshots']) await fill(page, { Members })
  await press(page, 'Remove infra')
  await press(page, 'Move up snapshots')
  await checkPage(page, 'group-members')
  await press(page, 'Add')
  await press(page, 'Edit settings')
  await press(page, 'Remove releases')
  await fill(page, { Members: 'public' })
  await press(page, 'Save')
  await see(page, 'snapshots, public')

  await press(page, 'Edit settings')
  await admin.ok('repo set picked --members snapshots')
  await fill(page, { Members: 'releases' })
  await press(page, 'Save')
  await see(page, /^snapshots, releases$/)

  await admin.ok('repo add held --type hosted --no-public')
  await admin.deploy('org.held:tool:1', 'held')
  await admin.ok('repo set picked --members held')
  const member = await open('/repositories/held')
  await press(member, 'Remove repository held')
  await see(member, 'remove', 'members', 'picked')
  await checkPage(member, 'repository-held')
  await member.goto(`${admin.url}/console/artifacts/org.held/tool/1`)
  await see(member, 'held', 'not', 'public')
  await checkPage(member, 'artifact-outside-public')
  await submit(page, 'Remove repository picked')
})

test('grants one artifact to a name that is not listed, and warns of that', async () => {
  const page = await open('/access')
  await submit(page, 'Add grant', {
    Who: 'not listed',
    Name: 'group:newcomers',
    'Maven group or artifact': 'com.acme:parent',
  })
  await see(page, 'group:newcomers matches nobody')
  await rows(page, 'Grants', 'com.acme:parent', 'only this artifact').waitFor()
  await checkPage(page, 'grant-for-artifact')
  await submit(page, 'Revoke the grant to group:newcomers')
})

test('lists many grants and tokens, and changes trust rules', async () => {
  for (const team of ['payments', 'search', 'mobile', 'data-platform', 'checkout-experience']) {
    await admin.ok(`grant group:${team} deploy --repository releases --group com.acme.${team}`)
    await admin.ok(`token create ${team}-ci --role deploy --group com.acme.${team} --expires 90d`)
  }
  const page = await open('/access')
  await rows(page, 'Grants', 'group:payments').waitFor()
  await checkPage(page, 'grants')
  await follow(page, 'Tokens')
  await rows(page, 'Tokens', 'payments-ci').waitFor()
  await checkPage(page, 'tokens-of-cluster')

  await follow(page, 'CI jobs')
  await press(page, 'Add trust rule')
  await fill(page, {
    Name: 'shop-ci',
    Issuer: 'https://127.0.0.1:1',
    Claims: 'acme/shop',
    Role: 'deploy',
  })
  await press(page, 'Add')
  await seeAlert(page, 'name=value')
  await checkPage(page, 'trust-add')
  await fill(page, { Claims: 'project_path = acme/shop\nref=v*\n' })
  await press(page, 'Add')
  await rows(page, 'Trust rules', 'project_path=acme/shop').waitFor()
  await checkPage(page, 'trust')
  const { rules } = await admin.json('trust list')
  expect(rules).toMatchObject([
    { role: 'deploy', claims: { project_path: 'acme/shop', ref: 'v*' } },
  ])
  await submit(page, 'Remove trust rule shop-ci')
  await seeEmpty(page, 'trust')
})

test('filters and pages the audit log, and pings a webhook', async () => {
  await deployVersions('releases', 'audited', 60)
  const page = await open('/audit')
  await rows(page, 'Audit log').first().waitFor()
  await checkPage(page, 'audit')
  await fill(page, { What: 'audited', From: '2020-01-01' })
  await page.keyboard.press('Enter')
  await page.waitForURL(/subject=audited/)
  await press(page, 'Show older entries')
  await rows(page, 'Audit log').nth(59).waitFor()
  expect(await rows(page, 'Audit log').count()).toBe(60)
  await fill(page, { To: '2020-01-02' })
  await press(page, 'Filter')
  await seeEmpty(page, 'match')

  const receiver = await Upstream.start()
  onTestFinished(() => receiver.close())
  receiver.answer('hook', {})
  await follow(page, 'Webhooks')
  await submit(page, 'Add webhook', { Name: 'chat', URL: `${receiver.url}/hook` })
  await press(page, 'Done')
  await press(page, 'Ping chat')
  await see(page, 'chat', 'delivered')
  expect(receiver.requests).toHaveLength(1)
  await checkPage(page, 'webhooks')
  await submit(page, 'Remove webhook chat')
  await seeEmpty(page, 'webhook')
})

test('shows scheduled backups, and why they fail', async () => {
  const root = temporaryDirectory()
  const directory = join(root, 'backups')
  mkdirSync(directory)
  const schedule = `[backup]\ndirectory = "${directory}"\nkey_file = "${root}/key"\nevery = "2s"`
  const { admin: operator, server } = await startCompany(schedule)
  await operator.deploy('com.acme:app:1.0')
  const status = async () => JSON.parse((await operator.get('/api/v1/backup')).text).schedules[0]
  await expect
    .poll(async () => (await status()).backups.length, { timeout: 60_000 })
    .toBeGreaterThan(1)
  const page = await open('/backups', operator)
  await page.getByRole('table', { name: /^Backups of/ }).waitFor()
  await see(page, 'last', 'complete', 'backup')
  await checkPage(page, 'backups')

  rmSync(join(root, 'key'))
  writeFileSync(join(root, 'key'), 'not a key')
  await expect.poll(async () => (await status()).failure, { timeout: 60_000 }).toContain('key')
  await page.reload()
  await seeAlert(page, 'backup', 'fail')
  await checkPage(page, 'backups-failing')

  rmSync(directory, { recursive: true })
  writeFileSync(directory, '')
  await expect
    .poll(async () => (await status()).failure, { timeout: 60_000 })
    .toContain('not a directory')
  await page.reload()
  await see(page, 'repair', 'path')
  await checkPage(page, 'backups-broken')
  await server.stop()
})

test('offers a reader and a team only what they may do', async () => {
  const [reader, team] = [
    await admin.createToken('reader --role read'),
    await admin.createToken('team --role read'),
  ]
  await admin.ok('grant token:team delete --group com.acme.ours')
  for (const group of ['ours', 'theirs']) {
    await admin.deploy(`com.acme.${group}:lib:1.0`)
    await admin.ok(`delete com.acme.${group}:lib:1.0`)
  }
  const page = await open('/blocks', reader)
  await see(page, 'builds', 'cannot', 'download')
  expect(await page.getByRole('main').getByRole('button').count()).toBe(0)
  const links = await page.getByRole('link').allInnerTexts()
  expect(links).toContain('Cluster')
  for (const hidden of ['Applications', 'Services', 'Repositories', 'Trash', 'Access', 'Audit']) {
    expect(links).not.toContain(hidden)
  }

  const trash = await open('/trash', team)
  await rows(trash, 'Trash', 'com.acme.theirs').waitFor()
  expect(await rows(trash, 'Trash', 'com.acme.theirs').getByRole('button').count()).toBe(0)
  await press(trash, 'Restore com.acme.ours:lib:1.0')
  await see(trash, 'Restored 1 item')
})

test('a build cache is added, shows its hits, misses and size, and is removed', async () => {
  const page = await open('/repositories')
  await submit(page, 'Add repository', { Name: 'outputs', Type: 'cache', Size: '1GB' })
  await page.getByRole('heading', { name: 'outputs' }).waitFor()
  const entry = `outputs/${'a'.repeat(32)}`
  await admin.get(entry)
  await admin.send('PUT', entry, 'x'.repeat(2_048))
  for (let hit = 0; hit < 3; hit++) await admin.get(entry)
  await page.reload()
  await see(page, '2.0 KB of 1.0 GB')
  await page.getByRole('tab', { name: 'settings.gradle', exact: true }).click()
  await page.getByText(`url = "${admin.url}/repository/outputs/"`).waitFor()
  await checkPage(page, 'repository-cache')
  await follow(page, 'Repositories')
  await rows(page, 'Build caches', /outputs\s*3\s*1\s*2.0 KB/).waitFor()
  await follow(page, 'outputs')
  await submit(page, 'Remove repository outputs')
  await see(page, 'Removed outputs.')
})
