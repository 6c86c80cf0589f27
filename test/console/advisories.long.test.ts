import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { packZip } from '../maven/advisories/archive/fixture.ts'
import {
  blueprintOf,
  clientOf,
  deploySlice,
  fileOf,
  indexed,
} from '../maven/advisories/osv/fixture.ts'
import { affected, LOG4J, LOG4SHELL, record } from '../maven/advisories/osv/osv.ts'
import { type Server, startServer } from '../support/fixture/server.ts'
import { follow, press, rows, submit } from './admin-fixture.ts'
import { checkPage, openConsole, see, seeEmpty } from './fixture.ts'

const SHOP = 'com.acme:shop:1.4'
const MARKUP = '<img src=x onerror="alert(1)"> [a link](javascript:alert(1))'

const HOSTILE = record('X-2024-1', 'MODERATE', [affected('org.yaml:snakeyaml', 'introduced 0')], {
  summary: `<b>Bold</b> ${MARKUP}`,
  details: `### Impact\n\n${MARKUP}\n${'long'.repeat(80)}`,
  references: [{ url: 'javascript:alert(1)' }, { url: 'https://advisories.example/1' }],
  severity: [{ score: 'CVSS:3.1/AV:N/AC:L/PR:N/UI:R/S:C/C:L/I:L/A:N' }],
})

let server: Server
let node: ReturnType<typeof clientOf>

beforeAll(async () => {
  server = await startServer()
  node = clientOf(() => server.url, server.token)
  await deploySlice(node, 'releases', SHOP, `${LOG4J}:2.14.1`, 'org.yaml:snakeyaml:1.30')
  await deploySlice(node, 'releases', 'com.acme:billing:2.0', `${LOG4J}:2.11.0`)
  await node.json('blueprint', 'apply', node.write('shop.toml', blueprintOf('shop', SHOP, 1)))
  await indexed(node)
  await node.load(LOG4SHELL, HOSTILE)
})

afterAll(() => server.stop())

const open = (path, refusals?) => openConsole(server.url, path, { token: server.token, refusals })

test('leads from the findings to an advisory, and to what has it', async () => {
  const page = await open('/findings')
  await rows(page, 'Findings', 'critical', '2.14.1', '2.15.0', 'shop.shop').waitFor()
  expect(await rows(page, 'Findings', 'log4j-core').count()).toBe(1)
  await see(page, /2 advisories from all.zip/)
  await checkPage(page, 'findings')
  await follow(page, 'Running')
  await rows(page, 'Findings', '2.11.0').waitFor({ state: 'detached' })
  await rows(page, 'Findings', '2.14.1 → 2.15.0').waitFor()
  await page.getByRole('link', { name: 'CVE-2021-44228' }).click()
  await rows(page, 'Hosted', 'com.acme:billing').waitFor()
  await see(page, /CC BY 4.0/)
  await checkPage(page, 'advisory')
  await seeEmpty(await open('/advisories/CVE-1999-1', [404]), 'advisory')
})

test.each([
  ['/findings', `${LOG4J}:[2.11.0],[2.14.1]`],
  ['/advisories/CVE-2021-44228', `${LOG4J}:[2.13.0,2.15.0),[2.0-beta9,2.3.1),[2.4,2.12.2)`],
  ['/artifacts/com.acme/billing?tab=findings', `${LOG4J}:2.11.0`],
])('%s leads to the form that blocks the library', async (path, target) => {
  const page = await open(path)
  await page
    .getByRole('row')
    .filter({ hasText: 'log4j-core' })
    .getByRole('link', { name: 'Block' })
    .first()
    .click()
  expect(await page.getByLabel('What to block').inputValue()).toBe(target)
})

test('a finding shows its block, and a second block warns before it replaces the reason', async () => {
  await node.json('block', `${LOG4J}:2.11.0`, '--reason', 'Log4Shell')
  onTestFinished(() => node.json('unblock', `${LOG4J}:2.11.0`))
  const page = await open('/artifacts/com.acme/billing?tab=findings')
  await see(page, '2.11.0 (blocked)')
  expect(await page.getByRole('row').getByRole('link', { name: 'Block' }).count()).toBe(0)
  await page.goto(`${server.url}/console/blocks?add=${LOG4J}:2.11.0`)
  await page.getByLabel('Reason').fill('Again')
  await press(page.getByRole('dialog'), 'Block')
  await see(page, 'replaces', '“Log4Shell”')
})

test('a block that names no version is refused with an example', async () => {
  const page = await open(`/blocks?add=${LOG4J}:`, [400])
  await page.getByLabel('Reason').fill('Log4Shell')
  await press(page.getByRole('dialog'), 'Block')
  await page.getByRole('dialog').getByRole('alert').waitFor()
  await checkPage(page, 'block-without-version')
})

test("an advisory's text stays text", async () => {
  const page = await open('/advisories/X-2024-1')
  await see(page, '### Impact')
  expect(await page.locator('main img, main b, a[href^="javascript"]').count()).toBe(0)
  await page.getByRole('link', { name: 'advisories.example/1' }).waitFor()
  await checkPage(page, 'advisory-markup')
})

test('an artifact and an application show their findings, which can be dismissed', async () => {
  const page = await open('/artifacts/com.acme/shop')
  await see(page, '1 finding', 'high')
  await checkPage(page, 'artifact-with-findings')
  await follow(page, 'Show the findings')
  await submit(page, `Dismiss CVE-2021-44228 in ${LOG4J}:2.14.1`, {
    Reason: 'Lookups are switched off',
  })
  await see(page, 'Lookups are switched off')
  await checkPage(page, 'artifact-findings')

  const application = await open('/applications/shop/findings')
  await rows(application, `shop: ${SHOP}`, 'snakeyaml').waitFor()
  await checkPage(application, 'application-findings')

  const dismissed = await open('/findings/dismissed')
  await see(dismissed, 'Lookups are switched off')
  await checkPage(dismissed, 'dismissals')
  await submit(dismissed, `Revoke the dismissal of CVE-2021-44228 for ${SHOP}`)
  await seeEmpty(dismissed, 'dismiss')
})

test('shows probable findings, unknown classes, and the versions with gaps', async () => {
  // These files would add findings to those that the other tests count.
  const server = await startServer()
  onTestFinished(() => server.stop())
  const node = clientOf(() => server.url, server.token)
  const open = (path) => openConsole(server.url, path, { token: server.token })
  await node.load(LOG4SHELL)
  const bare = packZip({ 'org/apache/logging/log4j/core/Logger.class': '' })
  await node.send(
    'PUT',
    fileOf('releases', 'com.vendor:web:1', '.war'),
    packZip({ 'WEB-INF/lib/log4j-core-2.13.0.jar': bare }),
  )
  await node.send('PUT', fileOf('releases', 'com.vendor:cut:1'), bare.subarray(0, 40))
  await indexed(node)
  const page = await open('/findings')
  await rows(page, 'Findings', '2.13.0', 'probable').waitFor()
  await checkPage(page, 'findings-probable')
  await follow(page, 'Gaps')
  await rows(page, 'Gaps', 'scan aborted', 'com.vendor:cut:1').waitFor()
  await checkPage(page, 'gaps')
  await see(await open('/artifacts/com.vendor/cut'), 'contents', 'not', 'read')
  const advisory = await open('/advisories/CVE-2021-44228')
  await rows(advisory, 'Unknown classes', 'com.vendor:web').waitFor()
  await checkPage(advisory, 'advisory-unknown-classes')
})

test('lists exemptions, and takes one back', async () => {
  await node.json(
    'advisories',
    'exempt',
    `${LOG4J}:2.14.1`,
    '--reason',
    'A plugin',
    '--until',
    '9d',
  )
  const page = await open('/findings/exempt')
  await see(page, 'A plugin')
  await checkPage(page, 'exemptions')
  await submit(page, `Revoke the exemption of ${LOG4J}:2.14.1`)
  await seeEmpty(page, 'exempt')
})

test('says that nothing is checked while there are no advisories', async () => {
  const empty = await startServer()
  onTestFinished(() => empty.stop())
  await seeEmpty(
    await openConsole(empty.url, '/findings', { token: empty.token }),
    'advisories',
    'loaded',
  )
})
