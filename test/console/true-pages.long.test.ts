/** Pages say only what is so, in their own words, and their links and snippets work. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { concurrently } from '../../src/base/concurrently.ts'
import { s3Client } from '../files/client.ts'
import { type Actor, addLocalUser, startCompany } from '../node/access/fixture.ts'
import { jarOf, moduleJarOf } from '../support/fixture/jar.ts'
import { freePort } from '../support/fixture/port.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { chooseFiles, fill, follow, press, rows, signIn, submit } from './admin-fixture.ts'
import { checkPage, mention, openConsole, see, seeAlert } from './fixture.ts'
import { deploy, pomOf } from './sample.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let admin: Actor

beforeAll(async () => {
  const toml = `[routing]\nport = ${await freePort()}\n[services.files]\nport = ${await freePort()}`
  company = await startCompany(toml, { controlsJobs: true })
  admin = company.admin
})

const open = (path: string, refusals = []) =>
  openConsole(admin.url, path, { token: admin.token, refusals })

describe('the repository', () => {
  test('uploads a release twice, and shows a snippet with its classifier', async () => {
    const page = await open('/upload', [404, 409])
    const [first, second] = await Promise.all(['1', '2'].map((text) => jarOf([], [['a', text]])))
    const upload = async (jar: Buffer) => {
      await page.goto(`${admin.url}/console/upload`)
      await chooseFiles(page, { 'sdk-2.0-all.jar': jar })
      await fill(page, { Group: 'com.acme', Artifact: 'sdk', Version: '2.0' })
      await page.getByLabel('Add a POM without dependencies').check()
      await press(page, 'Upload')
    }
    await upload(first)
    await see(page, 'Stored 1 file in releases')
    await see(page, '<classifier>all</classifier>')
    await upload(first)
    await see(page, 'releases', 'already', '1 file')
    await upload(second)
    expect(await page.getByRole('alert').locator('strong').textContent()).not.toContain(':')

    await press(page, 'Remove sdk-2.0-all.jar')
    const group = page.getByLabel('Group', { exact: true })
    await group.waitFor({ state: 'detached' })
    await chooseFiles(page, { 'other-3.0.jar': first })
    expect(await group.inputValue()).toBe('')

    await fill(page, { Group: 'com.typed', Version: '9' })
    await chooseFiles(page, { 'other-3.0-sources.jar': first, 'third-4.0.jar': first })
    await press(page, 'Remove other-3.0.jar')
    await rows(page, 'Files', 'other-3.0.jar').waitFor({ state: 'detached' })
    expect(await group.inputValue(), 'the same project').toBe('com.typed')
    await press(page, 'Remove other-3.0-sources.jar')
    await expect.poll(() => page.getByLabel('Version', { exact: true }).inputValue()).toBe('4.0')
    expect(await group.inputValue()).toBe('')
  })

  test('removes the last cleanup rule', async () => {
    await admin.ok('repo add tidy --type hosted --keep-versions 1')
    for (const version of [1, 2]) await admin.deploy(`com.acme:tidy:${version}`, 'tidy')
    const page = await open('/repositories/tidy')
    await page.locator('[name=keepVersions]').fill('')
    await press(page, 'Preview')
    await see(page, 'move', '0 versions')
    await submit(page, 'Save rules')
    const { repositories } = await admin.json('repo list')
    expect(repositories.find(({ name }) => name === 'tidy').keepVersions).toBeUndefined()
  })

  test('blocks a version from its page, and names the block that remains', async () => {
    await admin.deploy('com.acme:risky:1.5')
    await admin.ok('block com.acme:risky:[1,2) --reason range')
    await admin.deploy('com.acme:risky:2.5')
    const page = await open('/artifacts/com.acme/risky/2.5')
    await follow(page, 'Block')
    await fill(page, { Reason: 'broken' })
    await press(page.getByRole('dialog'), 'Block')
    await press(page, 'Unblock com.acme:risky:2.5')
    await see(page, 'stay', 'com.acme:risky:[1,2)')
  })

  test('offers the neighbours of a missing version among more than a thousand', async () => {
    const versions = Array.from({ length: 1_020 }, (_, patch) => `com.acme:many:1.0.${patch}`)
    await concurrently(versions, 8, (name) => admin.deploy(name))
    const page = await open('/why', [404])
    await fill(page, { 'Error message, URL or coordinates': 'com.acme:many:1.0.7.1' })
    await press(page, 'Explain')
    const nearby = page.getByText('Nearby versions').getByRole('link')
    await expect
      .poll(() => nearby.allTextContents())
      .toEqual(expect.arrayContaining(['1.0.7', '1.0.8']))
  })

  test("forgets a proxy's failed test when its settings change", async () => {
    const upstream = await Upstream.start()
    const { url } = upstream
    await upstream.close()
    await admin.ok(`repo add partner --url ${url}`)
    const page = await open('/repositories/partner')
    await press(page, 'Test connection')
    const notice = page
      .locator('.card', { has: page.getByRole('button', { name: 'Test connection' }) })
      .locator('.notice')
    await notice.waitFor()
    await submit(page, 'Edit settings', { URL: `${url}/other` })
    await notice.waitFor({ state: 'detached' })
  })

  test("opens the library of a class hit, and finds the trash's items by a word", async () => {
    const jar = await jarOf([], [['com/acme/shop/Basket.class', '']])
    await deploy(admin, 'com.acme.shop:lib:1', {
      '.jar': jar,
      '.pom': pomOf('com.acme.shop:lib:1'),
    })
    await company.server.settle()
    const page = await open('/search?q=Basket')
    await page.locator('[data-result]').click()
    await page.waitForURL(/\/artifacts\/com.acme.shop\/lib/)
    await page.goBack()
    await page.getByRole('link', { name: /Basket$/ }).click()
    await see(page, 'no source')
    await page.goto('about:blank')
    await admin.ok('delete com.acme.shop:lib:1')
    for (const part of ['lib', 'Shop:li', 'com.acme.shop:l']) {
      await page.goto(`${admin.url}/console/trash?target=${part}`)
      await see(page, 'com.acme.shop:lib:1')
      expect(await page.getByText('Purge all of').count()).toBe(0)
    }
  })
})

test('forms refuse wrong input in their own words', async () => {
  const page = await open('/tokens', [400, 404])
  const refused = async (path: string, button: string, fields, ...parts: string[]) => {
    await page.goto(`${admin.url}/console${path}`)
    await press(page, button)
    await fill(page.getByRole('dialog'), fields)
    await page.getByRole('dialog').locator('[type=submit]').click()
    await seeAlert(page, ...parts)
  }
  await refused('/applications', 'Set secret', { Name: '..', Value: 'x' }, 'name', 'cannot')
  const webhook = { name: 'chat', url: 'http://127.0.0.1:1/', repository: 'relases' }
  const json = { 'Content-Type': 'application/json' }
  const added = await admin.send('POST', '/api/v1/webhooks', JSON.stringify(webhook), json)
  expect(added.text).toMatch(mention('no repository', 'relases'))

  await addLocalUser(admin, 'eve')
  await page.goto(`${admin.url}/console/sign-in`)
  await signIn(page, 'eve')
  await page.waitForURL(/\/why$/)
  const token = { Name: 'long', 'Days until it expires': '99999' }
  await refused('/tokens', 'New token', token, '“Days until it expires”', '100 years')
})

test('a viewer lands on the application, which shows its true revision and state', async () => {
  const jar = await moduleJarOf('export default () => new Response("hello")')
  writeFileSync(join(admin.home, 'web.jar'), jar)
  writeFileSync(
    join(admin.home, 'shop.toml'),
    `[blueprint]
    name = "shop"
    requires = ["http-routing"]
    min_healthy_time = 0
    [slices]
    "com.acme:web:1" = 1
    [routing]
    "/price/{item}" = "web"`,
  )
  await admin.ok('deploy web.jar --group com.acme --artifact web --version 1')
  await admin.ok('blueprint apply shop.toml')
  await admin.ok('blueprint restart shop')
  await addLocalUser(admin, 'vera')
  await admin.ok('grant user:vera view --blueprint shop')
  const page = await openConsole(admin.url, '/')
  await signIn(page, 'vera')
  await rows(page, 'Applications', 'shop', /1$/).waitFor()
  await follow(page, 'shop')
  await see(page, 'Revision 1, applied')
  await see(page, /http:.*\/price\/\{item\}/)
  expect(await page.getByRole('link', { name: /com\.acme|price/ }).count()).toBe(0)
  await admin.ok('blueprint scale shop web 0')
  await page.locator('.page-head').getByText('paused').waitFor()
  await checkPage(page, 'application-paused')
  expect(await admin.ok('blueprint status shop')).toMatch(/^shop revision \d is paused/)
  expect(await admin.ok('blueprint list')).toMatch(/shop +\d +paused/)
  const paused = { state: 'healthy', isPaused: true }
  expect(await admin.json('blueprint status shop')).toMatchObject(paused)
  expect(await admin.ok('audit --action scale')).toContain('web to 0, from 1')
  expect(await admin.ok('blueprint scale shop web 1')).toContain('is healthy')
})

test("long object names leave room for the other columns, and a quota's use is explained", async () => {
  await admin.ok('infra install files')
  const blueprint = '[blueprint]\nname = "store"\nrequires = ["files"]\n[slices]\n'
  writeFileSync(join(admin.home, 'store.toml'), blueprint)
  await admin.ok('blueprint apply store.toml')
  const { endpoint, accessKeyId, secretAccessKey } = await admin.json('files key store')
  const s3 = s3Client(endpoint, { accessKeyId, secretAccessKey })
  onTestFinished(() => s3.destroy())
  await s3.createBucket({ Bucket: 'pictures' })
  for (const Key of ['o'.repeat(200), `${'f'.repeat(200)}/a`]) {
    await s3.putObject({ Bucket: 'pictures', Key, Body: 'a' })
  }
  const page = await open('/services/files')
  await see(page, '256 bytes', 'object')
  await rows(page, 'Quotas and keys', 'store', '514 B').waitFor()
  await press(page, 'Browse')
  const lastColumn = page.getByRole('dialog').getByRole('columnheader', { name: 'Public' })
  const { x, width } = await lastColumn.boundingBox()
  const dialog = await page.getByRole('dialog').boundingBox()
  await checkPage(page, 'long-object-names')
  expect(x + width).toBeLessThanOrEqual(dialog.x + dialog.width)
})
