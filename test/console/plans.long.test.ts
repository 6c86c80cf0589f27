/** A second client changes the state between a preview in the browser and its confirmation. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { beforeAll, expect, test } from 'vitest'
import { OUTDATED_PLAN } from '../../src/base/confirm-plan.ts'
import { writeJar } from '../cli/fixture.ts'
import { type Actor, pomPath, startCompany } from '../node/access/fixture.ts'
import { fill, press, rows } from './admin-fixture.ts'
import { checkPage, mention, openConsole, see } from './fixture.ts'

let admin: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
})

const open = (path: string) => openConsole(admin.url, path, { token: admin.token, refusals: [409] })

const JSON_TYPE = { 'Content-Type': 'application/json' }

const statusOf = (artifact: string) => admin.status(`releases/${pomPath(artifact)}`)

/** Confirms an outdated plan, and waits until the dialog shows the new one. */
async function confirmOutdated(page: Page, newPlan: string | RegExp): Promise<void> {
  const dialog = page.getByRole('dialog')
  await dialog.locator('[type=submit]').click()
  await see(dialog, OUTDATED_PLAN.detail)
  await see(dialog, newPlan)
}

async function confirm(page: Page): Promise<void> {
  await page.getByRole('dialog').locator('[type=submit]').click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

test('a cleanup whose rule has changed shows the new plan, and the log says who changed it', async () => {
  await admin.ok('repo add libs --type hosted --keep-versions 5')
  for (const version of [1, 2, 3, 4, 5, 6]) await admin.deploy(`com.clean:app:${version}`, 'libs')
  const page = await open('/repositories/libs')
  await press(page, 'Preview')
  await press(page, 'Clean up now')
  await see(page, 'This moves 1 version')
  await admin.ok('repo set libs --keep-versions 1')
  await confirmOutdated(page, 'This moves 5 versions')
  expect(await admin.status(`libs/${pomPath('com.clean:app:1')}`)).toBe(200)
  await confirm(page)
  await see(page, 'Moved 5 versions')

  await page.goto(`${admin.url}/console/audit`)
  await fill(page, { Action: 'drop-stage' })
  await fill(page, { Who: 'token:admin', Action: 'set' })
  await press(page, 'Filter')
  await rows(page, 'Audit log', 'clean-up').first().waitFor({ state: 'detached' })
  await rows(page, 'Audit log', 'repository libs', 'keep_versions: 5 -> 1').waitFor()
})

test('a stage that has gained a module is not published unseen', async () => {
  const { id } = await admin.json('stage open')
  await admin.deploy('com.staged:one:1', `stage-${id}`)
  const page = await open(`/stages/${id}`)
  await press(page, 'Publish')
  await see(page, 'Publish 1 module in releases?')
  await admin.deploy('com.staged:two:1', `stage-${id}`)
  await confirmOutdated(page, 'Publish 2 modules in releases?')
  expect(await statusOf('com.staged:one:1')).toBe(404)
  await confirm(page)
  await see(page, 'Published 2 modules')
})

test('a stage that has gained a module is not dropped unseen', async () => {
  const { id } = await admin.json('stage open')
  await admin.deploy('com.dropped:one:1', `stage-${id}`)
  const page = await open(`/stages/${id}`)
  await press(page, `Drop stage ${id}`)
  await see(page, 'deletes 1 file of 1 module')
  await admin.deploy('com.dropped:two:1', `stage-${id}`)
  await confirmOutdated(page, 'deletes 2 files of 2 modules')
  expect((await admin.json(`stage show ${id}`)).state).toBe('open')
  await confirm(page)
  await see(page, 'admin', 'dropped')
})

test('rules are not saved once they would remove more than their preview', async () => {
  await admin.ok('repo add ruled --type hosted --keep-versions 9 --keep-age 90d')
  for (const version of [1, 2, 3]) await admin.deploy(`com.ruled:app:${version}`, 'ruled')
  const page = await open('/repositories/ruled')
  await page.locator('[name=keepVersions]').fill('1')
  await press(page, 'Preview')
  await press(page, 'Save rules')
  await see(page, 'currently', '0 versions')
  await admin.send('PATCH', '/api/v1/repositories/ruled', '{"keepAge":null}', JSON_TYPE)
  await confirmOutdated(page, mention('currently', '2 versions'))
  const stored = async () =>
    (await admin.json('repo list')).repositories.find(({ name }) => name === 'ruled').keepVersions
  expect(await stored()).toBe(9)
  await confirm(page)
  expect(await stored()).toBe(1)
})

test('a delete and a purge take nothing that has arrived since their previews', async () => {
  await admin.deploy('com.gone:app:1')
  const page = await open('/browse/com/gone/app')
  await press(page, 'Delete')
  await see(page.getByRole('dialog'), 'com.gone:app:1')
  await admin.deploy('com.gone:app:2')
  await confirmOutdated(page, 'com.gone:app:2')
  expect(await statusOf('com.gone:app:1')).toBe(200)
  await confirm(page)
  expect(await statusOf('com.gone:app:2')).toBe(404)

  await page.goto(`${admin.url}/console/trash?target=com.gone`)
  await press(page, 'Purge all of com.gone')
  await see(page, 'permanently deletes 2 items')
  await admin.deploy('com.gone:app:3')
  await admin.ok('delete com.gone:app:3')
  await confirmOutdated(page, /permanently deletes 3 items.*com.gone:app:3/)
  await checkPage(page, 'purge-outdated')
  await confirm(page)
  await see(page, 'Purged 3 items')
})

/** A blueprint whose slices are paused, so that each revision is healthy at once. */
const blueprintOf = (name: string, ...artifacts: string[]) =>
  [
    `[blueprint]\nname = "${name}"`,
    ...artifacts.map((it) => `[slices."com.run:${it}"]\ninstances = 0\nenv.KEY = "private"`),
  ].join('\n')

async function deployJar(name: string): Promise<string> {
  const manifest = `Slice-Artifact: com.run:${name}\nSlice-Main: main.mjs\n\n`
  const entries = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': '' }
  const jar = await writeJar(admin.home, `${name.replace(':', '-')}.jar`, entries)
  await admin.ok(`deploy ${jar}`)
  return jar
}

async function apply(name: string, ...artifacts: string[]): Promise<void> {
  writeFileSync(join(admin.home, 'blueprint.toml'), blueprintOf(name, ...artifacts))
  await admin.ok('blueprint apply blueprint.toml')
}

const artifactsOf = async (name: string) =>
  (await admin.json(`blueprint status ${name}`)).slices.map(({ artifact }) => artifact).sort()

test("an apply and a rollback do not replace a colleague's newer revision unseen", async () => {
  for (const name of ['web:1', 'web:2', 'web:3', 'mail:1']) await deployJar(name)
  await apply('shop', 'web:1')
  const page = await open('/applications/shop')
  await press(page, 'Update')
  await fill(page, { Blueprint: blueprintOf('shop', 'web:2') })
  await press(page, 'Check')
  await see(page, 'com.run:web:1 → com.run:web:2')
  await apply('shop', 'web:1', 'mail:1')
  await confirmOutdated(page, 'removed')
  expect(await artifactsOf('shop')).toEqual(['com.run:mail:1', 'com.run:web:1'])
  await confirm(page)
  await expect.poll(() => admin.json('blueprint status shop')).toMatchObject({ state: 'healthy' })

  await press(page, 'Roll back shop')
  await see(page, /Revision 2 \(.*com.run:mail:1/)
  await apply('shop', 'web:3')
  await confirmOutdated(page, /Revision 3 \(.*com.run:web:2\)/)
  expect(await artifactsOf('shop')).toEqual(['com.run:web:3'])
  await checkPage(page, 'rollback-outdated')
  await confirm(page)
  await expect.poll(() => artifactsOf('shop')).toEqual(['com.run:web:2'])

  const log = await admin.ok('audit --subject shop')
  expect(log).toContain('to revision 3; web: 0 x com.run:web:3 -> 0 x com.run:web:2')
  expect(log).not.toContain('private')
})

test('a promotion and a deletion do not affect a version that was not shown', async () => {
  for (const name of ['cart:1', 'cart:2', 'cart:3', 'cart:4']) await deployJar(name)
  const applyCanary = (artifact: string) => {
    writeFileSync(join(admin.home, 'blueprint.toml'), blueprintOf('cart', artifact))
    return admin.ok('blueprint apply blueprint.toml --canary 10%')
  }
  await apply('cart', 'cart:1')
  await applyCanary('cart:2')
  const options = { token: admin.token, refusals: [404, 409] }
  const page = await openConsole(admin.url, '/applications/cart', options)
  await press(page, 'Promote')
  await see(page, 'revision 2 (com.run:cart:2)', 'revision 1 (com.run:cart:1)')
  await applyCanary('cart:3')
  await confirmOutdated(page, 'revision 3 (com.run:cart:3)')
  expect(await artifactsOf('cart')).toEqual(['com.run:cart:1'])
  await checkPage(page, 'promote-outdated')
  await confirm(page)
  await expect.poll(() => artifactsOf('cart')).toEqual(['com.run:cart:3'])

  await press(page, 'Delete')
  await see(page, 'revision 3 (com.run:cart:3)', 'stop')
  await apply('cart', 'cart:4')
  await confirmOutdated(page, mention('revision 4 (com.run:cart:4)', 'stop'))
  expect(await artifactsOf('cart')).toEqual(['com.run:cart:4'])
  await checkPage(page, 'delete-outdated')
  await confirm(page)
  await expect.poll(() => admin.status('/api/v1/blueprints/cart')).toBe(404)
})

test('a new application inherits from a deleted one only after its checkbox is selected', async () => {
  await deployJar('heir:1')
  await apply('heir', 'heir:1')
  await admin.ok('grant group:team view --blueprint heir')
  await admin.ok('blueprint delete heir')
  const page = await open('/applications')
  await press(page, 'Apply blueprint')
  await fill(page, { Blueprint: blueprintOf('heir', 'heir:1') })
  await press(page, 'Check')
  await see(page, 'same application', 'checkbox')
  await checkPage(page, 'apply-inherits')
  await page.getByLabel('Inherit what is left').check()
  await press(page, 'Check')
  await see(page, /heir starts with .*group:team/)
  await confirm(page)
  expect(await artifactsOf('heir')).toEqual(['com.run:heir:1'])
})

test('aether run does not replace a blueprint that has changed during its question', async () => {
  for (const name of ['job:1', 'other:1']) await deployJar(name)
  await apply('job', 'job:1')
  const ran = await admin.answer('run com.run:job:1 --json', () =>
    apply('job', 'job:1', 'other:1').then(() => 'y'),
  )
  expect(ran.stdout + ran.stderr).toContain('outdated-plan')
  expect(await artifactsOf('job')).toEqual(['com.run:job:1', 'com.run:other:1'])
})
