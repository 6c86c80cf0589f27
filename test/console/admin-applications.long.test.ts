/** Applications and services on one node, in a browser. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { beforeAll, expect, test } from 'vitest'
import { writeJar } from '../cli/fixture.ts'
import { type Actor, startCompany } from '../node/access/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { fill, follow, press, rows, submit } from './admin-fixture.ts'
import { checkPage, openConsole, see, seeEmpty } from './fixture.ts'

/** Answers with its version, and logs each path. `/redis` tells the address of its caches. */
const program = (version: string) => `import { createServer } from 'node:http'
  console.log('shop ${version} has started')
  console.error('warning: no database is configured')
  createServer(({ url }, response) => {
    console.log('\\x1b[32mGET\\x1b[0m ' + decodeURIComponent(url))
    response.end(url === '/redis' ? process.env.REDIS_URL : '${version}')
  }).listen(process.env.PORT, process.env.HOST)`

const FLAGS_DESCRIPTOR = `memory = "128MB"
  [[panels]]
  title = "Flags"
  method = "list"
  rows = "flags"
  columns = [
    { label = "Flag", field = "name" },
    { label = "Rollout", field = "share", format = "percent" },
    { label = "Sticky", field = "isSticky" },
    { label = "Teams", field = "teams" },
  ]
  empty = "No flag yet. Create one."
  missing = "silent"
  actions = [{ label = "Create flag", method = "create" }]
  [[panels.row_actions]]
  label = "Details"
  method = "get"
  input = { id = "{id}" }
  figures = [{ label = "Evaluations", field = "stats.count" }, { label = "Key", field = "name", format = "code" }]
  [[admin]]
  name = "list"
  description = "List the flags"
  right = "administer"
  read_only = true
  input = { type = "object" }
  output = {}
  [[admin]]
  name = "get"
  description = "Get a flag"
  right = "administer"
  read_only = true
  input = { type = "object", required = ["id"], properties.id.type = "integer" }
  output = {}
  [[admin]]
  name = "create"
  description = "Create a flag"
  right = "administer"
  output = {}
  [admin.input]
  type = "object"
  required = ["name"]
  properties.name = { type = "string", description = "As the code has it" }
  properties.share = { type = "number", maximum = 1 }
  properties.kind = { type = "string", enum = ["release", "experiment"] }
  properties.teams = { type = "array", items.type = "string" }
  properties.isSticky = { type = "boolean" }`

/** It reports its number of flags as the load of the blueprint `scaled`. */
const FLAGS = `const flags = []
  const method = (name, run) => ({ describe: () => ({ name }), invoke: async (input) => ({ ok: true, value: run(input) }) })
  export const slice = {
    admin: [
      method('list', () => ({ flags, silent: flags.length > 0 ? ['n2'] : [] })),
      method('get', ({ id }) => ({ ...flags[id], stats: { count: 12345 } })),
      method('create', (flag) => ({ count: flags.push({ ...flag, id: flags.length }) })),
    ],
    start(context) {
      setInterval(() => context.reportLoad([{ blueprint: 'scaled', name: 'flags', value: flags.length * 2 }]), 500)
    },
  }`

let admin: Actor
let router: string

beforeAll(async () => {
  const port = await freePort()
  router = `http://127.0.0.1:${port}`
  ;({ admin } = await startCompany(
    `trust_release_tokens = true\n[routing]\nport = ${port}\n[caching]\nport = ${await freePort()}`,
  ))
  for (const version of ['1.0', '2.0']) await deploy(`com.acme:shop:${version}`, program(version))
})

const open = (path: string, { url, token } = admin, refusals = []) =>
  openConsole(url, path, { token, refusals })

function jarOf(artifact: string, main: string, files = {}): Promise<string> {
  const manifest = `Slice-Artifact: ${artifact}\nSlice-Main: main.mjs\n\n`
  const entries = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': main, ...files }
  return writeJar(admin.home, `${artifact.replaceAll(':', '-')}.jar`, entries)
}

async function deploy(artifact: string, main: string): Promise<void> {
  await admin.ok(`deploy ${await jarOf(artifact, main)}`)
}

function blueprintOf(name: string, { version = '1.0', instances = '1', requires = [] } = {}) {
  return `[blueprint]
name = "${name}"
min_healthy_time = 0
requires = ${JSON.stringify(['http-routing', ...requires])}

[slices."com.acme:shop:${version}"]
instances = ${instances}
memory = "128MB"

[routing]
"/${name}/*" = "shop"
`
}

async function applyByCommand(name: string, options = {}): Promise<void> {
  writeFileSync(join(admin.home, 'blueprint.toml'), blueprintOf(name, options))
  await admin.ok('blueprint apply blueprint.toml')
}

async function checkAndApply(page: Page, fields): Promise<void> {
  await fill(page, fields)
  await press(page, 'Check')
  await press(page, 'Apply')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

const answerOf = async (path: string) => (await fetch(router + path)).text()

async function settled(page: Page, name: string, version: string): Promise<void> {
  await rows(page, 'Slices', `com.acme:shop:${version}`).waitFor()
  await page.locator('.page-head').getByText('healthy').waitFor()
  await expect.poll(() => answerOf(`/${name}/`), { timeout: 30_000 }).toBe(version)
}

test('applies a blueprint, tries a canary, promotes it and rolls back', async () => {
  // A faulty blueprint, and the page's last refresh of the deleted one.
  const page = await open('/applications', admin, [422, 404])
  await press(page, 'Apply blueprint')
  await fill(page, { Blueprint: blueprintOf('shop', { instances: '"many"' }) })
  await press(page, 'Check')
  await see(page, /^Line 7:/)
  await checkAndApply(page, { Blueprint: blueprintOf('shop') })
  await settled(page, 'shop', '1.0')

  await press(page, 'Update')
  expect(await page.getByLabel('Blueprint', { exact: true }).inputValue()).toBe(blueprintOf('shop'))
  await fill(page, { Blueprint: blueprintOf('shop', { version: '2.0' }), Canary: '25' })
  await press(page, 'Check')
  await see(page, 'com.acme:shop:1.0 → com.acme:shop:2.0')
  await checkPage(page, 'application-update')
  await press(page, 'Apply')
  await see(page, 'revision 2', '25%')
  await rows(page, 'Instances', 'canary', 'healthy').waitFor()
  await checkPage(page, 'application-canary')

  await submit(page, 'Promote')
  await settled(page, 'shop', '2.0')
  await admin.ok('blueprint scale shop shop 2')
  await press(page, 'Roll back shop')
  await see(page, 'shop', '2 instances', 'scaled')
  await checkPage(page, 'application-rollback')
  await press(page, 'Cancel')
  await follow(page, 'History')
  await submit(page, 'Roll back to revision 1')
  await follow(page, 'Overview')
  await settled(page, 'shop', '1.0')
  await rows(page, 'Slices', '2 of 2').waitFor()

  await submit(page, 'Delete')
  await page.waitForURL(/applications$/)
  await expect
    .poll(async () => (await fetch(`${router}/shop/`)).status, { timeout: 30_000 })
    .toBe(404)
})

test('scales and restarts an application, and shows its last crash', async () => {
  await applyByCommand('operated')
  const page = await open('/applications/operated')
  await submit(page, 'Scale slice shop', { Instances: '2' })
  await rows(page, 'Slices', '2 of 2').waitFor()
  await submit(page, 'Restart operated')
  await rows(page, 'Instances', 'operated.shop.4', 'healthy').waitFor()
  await settled(page, 'operated', '1.0')
  // The program crashes on a path that it cannot decode.
  await answerOf('/operated/%ff')
  await rows(page, 'Instances', 'Last crash', 'code 1').first().waitFor()
  await checkPage(page, 'application-operations')

  await press(page, 'Update')
  await page.getByLabel('Blueprint', { exact: true }).waitFor()
  await applyByCommand('operated', { version: '2.0' })
  await see(page, 'changed', 'editor')
  await checkPage(page, 'application-update-outdated')
  await press(page, 'Cancel')
  await page.context().setOffline(true)
  await page.locator('.outdated').first().waitFor()
  expect(await page.locator('.page-head .badge').isVisible()).toBe(false)
  await checkPage(page, 'application-outdated')
  await admin.ok('blueprint delete operated')
})

test('follows the log as text, and pauses it', async () => {
  await applyByCommand('logged', { instances: '2' })
  const page = await open('/applications/logged/logs')
  await see(page, 'shop 1.0 has started')
  for (let order = 0; order < 12; order++) await answerOf(`/logged/orders/${order}`)
  await answerOf(`/logged/${encodeURIComponent('<b>bold</b>')}`)
  await see(page, 'GET /<b>bold</b>')
  await checkPage(page, 'application-logs')

  for (let order = 0; order < 1_200; order++) await answerOf(`/logged/orders/${order}`)
  await see(page, 'GET /orders/1199')
  expect(await page.getByRole('log').locator('> div').count()).toBe(1_000)
  await press(page, 'Pause')
  await answerOf('/logged/later')
  await fill(page, { Filter: 'LATER' })
  await seeEmpty(page, 'match')
  await press(page, 'Follow')
  await see(page, 'GET /later')

  await follow(page, 'Overview')
  const id = await rows(page, 'Instances').getByRole('link').first().innerText()
  await follow(page, id)
  await see(page, 'shop 1.0 has started')
  const sources = await page.getByRole('log').locator('.faint').allTextContents()
  expect(new Set(sources.map((it) => `logged.${it.split(' ')[1]}`))).toEqual(new Set([id]))
})

test('shows why a version has failed, and keeps it in the history', async () => {
  await deploy('com.acme:shop:3.0', "throw new Error('no database at db:5432')")
  await applyByCommand('fragile')
  const page = await open('/applications/fragile')
  await press(page, 'Update')
  await checkAndApply(page, { Blueprint: blueprintOf('fragile', { version: '3.0' }) })
  await see(page, 'Revision 2 failed')
  await see(page, 'no database at db:5432')
  await see(page, 'previous', 'running')
  await see(page, 'Revision 1, applied')
  await page.getByRole('button', { name: 'Roll back' }).waitFor({ state: 'detached' })
  await checkPage(page, 'application-failed')
  await submit(page, 'Scale slice shop', { Instances: '0' })
  await see(page, 'paused')
  expect(await page.getByRole('button', { name: /^(Restart|Roll back) / }).count()).toBe(0)
  await follow(page, 'History')
  await rows(page, 'Revisions', 'failed', '3.0').waitFor()
  await checkPage(page, 'application-history')
  await press(page, 'Show revision 2')
  await see(page, 'no database at db:5432')
  await checkPage(page, 'application-failed-revision')
  await see(page, '[slices."com.acme:shop:3.0"]')
  await page.keyboard.press('Escape')
  await rows(page, 'Revisions', 'current', '1.0').waitFor()
  await press(page, 'Update')
  const editor = page.getByLabel('Blueprint', { exact: true })
  expect(await editor.inputValue()).toBe(blueprintOf('fragile'))
})

test('installs caching, and shows the panels of caches and routes', async () => {
  const page = await open('/services')
  await press(page, 'Install caching')
  await rows(page, 'Services', 'caching', 'available').waitFor()
  await applyByCommand('cached', { requires: ['caching'] })
  const { port, password } = new URL(await answerOf('/cached/redis'))
  const redis = connect(Number(port), '127.0.0.1').resume()
  redis.write(`AUTH ${password}\r\nSET price 10\r\nQUIT\r\n`)
  await once(redis, 'close')

  await follow(page, 'http-routing')
  await rows(page, 'Traffic', '/cached/*').waitFor()
  await checkPage(page, 'service-routing')
  await follow(page, 'Applications')
  await follow(page, 'cached')
  await follow(page, 'Caches')
  await rows(page, 'Caches', 'cached/').waitFor()
  const entries = async () => (await admin.json('cache list')).caches.map((it) => it.entries)
  await press(page, 'Clear')
  await see(page, 'entries', 'cached/')
  expect(await entries()).toEqual([1])
  await press(page.getByRole('dialog'), 'Clear')
  await see(page, 'Clear: done')
  expect(await entries()).toEqual([0])
})

test('a service of one’s own gets forms and tables, and scaling is explained', async () => {
  const files = { 'META-INF/aether/service.toml': FLAGS_DESCRIPTOR }
  await admin.ok(`infra install ${await jarOf('dev.aether.infra:flags:1.0.0', FLAGS, files)}`)
  const instances = '{ min = 1, max = 2, load = { flags = 1 } }'
  await applyByCommand('scaled', { requires: ['flags'], instances })
  const page = await open('/services/flags', admin, [400])
  await see(page, 'No flag yet')
  await press(page, 'Create flag')
  await fill(page, { Name: '<i>new</i>', Share: '2', Kind: 'experiment', Teams: 'web, app' })
  await page.getByLabel('Is sticky').check()
  await page.getByRole('dialog').locator('[type=submit]').click()
  await page.getByRole('alert').getByText('share').waitFor()
  await checkPage(page, 'service-form')
  await fill(page, { Share: '0.25' })
  await page.keyboard.press('Enter')
  await rows(page, 'Flags', '<i>new</i>', '25%', 'yes', 'web, app').waitFor()
  await see(page, 'n2', 'incomplete')
  await press(page, 'Details')
  await see(page, '12,345')
  await checkPage(page, 'service-details')
  await page.keyboard.press('Escape')

  await follow(page, 'Applications')
  await submit(page, 'Set secret', { Name: 'shop-db', Value: 'secret' })
  await rows(page, 'Secrets', 'shop-db').waitFor()
  await checkPage(page, 'applications')
  await follow(page, 'scaled')
  await see(page, 'scales 1 to 2')
  await rows(page, 'Autoscaler decisions', '1 → 2').waitFor({ timeout: 60_000 })
  await checkPage(page, 'application-scaled')
})

test('the token of a release gets its own application, and cannot delete it', async () => {
  await applyByCommand('released')
  const page = await open(
    '/applications',
    await admin.createToken('cd --role release --blueprint released --all-groups'),
  )
  await page.getByRole('heading', { name: 'released' }).waitFor()
  await press(page, 'Update')
  await checkAndApply(page, {
    Blueprint: blueprintOf('released', { version: '2.0' }),
    Canary: '10',
  })
  await submit(page, 'Stop canary')
  await settled(page, 'released', '1.0')
  expect(await page.getByRole('button', { name: 'Delete' }).count()).toBe(0)
  expect(
    await page.getByRole('navigation', { name: 'Application' }).getByRole('link').allInnerTexts(),
  ).toEqual(['Overview', 'Contents', 'Findings', 'Logs'])
  await page.getByRole('link', { name: 'Contents' }).click()
  await page.getByRole('heading', { name: /:1\.0$/ }).waitFor()
  await checkPage(page, 'application-contents')
})

test('a service that crashes is named with its error, also on the page of the cluster', async () => {
  const main = "throw new Error('<b>no</b> licence')"
  const files = { 'META-INF/aether/service.toml': 'memory = "128MB"' }
  await admin.ok(`infra install ${await jarOf('dev.aether.infra:broken:1.0.0', main, files)}`)
  const blueprint = '[blueprint]\nname = "needy"\nrequires = ["broken"]\n[slices]\n'
  writeFileSync(join(admin.home, 'needy.toml'), blueprint)
  await admin.ok('blueprint apply needy.toml --no-wait')
  const page = await open('/services')
  await see(page, 'broken', 'unavailable', 'node-1')
  await see(page, 'Error: <b>no</b> licence')
  await checkPage(page, 'service-outage')
  await follow(page, 'Cluster')
  await see(page, 'broken', 'unavailable', 'node-1')
  await admin.ok('blueprint delete needy')
})
