/** Explores the sample of `npm run dev` in Chromium. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { checkPage, openConsole, see } from '../console/fixture.ts'
import { Actor } from '../node/access/fixture.ts'
import { startSample } from './start.ts'

let sample: Awaited<ReturnType<typeof startSample>>

beforeAll(async () => {
  sample = await startSample()
})

afterAll(() => sample.stop())

/** Red notices that are the sample's story. */
const VERDICT = /would break|breaking change/

const open = (path) => openConsole(sample.url, path, { token: sample.token })
const follow = (page, name) => page.locator('main').getByRole('link', { name }).first().click()

test('leads from Home to a fix that breaks one application, and to a conflict', async () => {
  const page = await open('/')
  await page.getByRole('list', { name: 'Most used: Proxied' }).getByText('templates').waitFor()
  await see(page, 'Set up backups')
  expect(await page.getByText('Add a proxy').count()).toBe(0)
  await checkPage(page, 'sample-home')
  await follow(page, '2 vulnerable libraries')
  await see(page, 'ACME-2026-0002')
  await checkPage(page, 'sample-findings')
  await follow(page, 'Check upgrade of templates')
  await see(page, '1 of 2', 'would break', '1 links')
  await see(page, 'Refunds')
  await checkPage(page, 'sample-upgrade')
  await follow(page, /refunds/)
  await follow(page, /^Dependencies/)
  await see(page, 'http-client 4.2.0', '1.3.0', '1.1.0', 'templates 1.4.0')
  await checkPage(page, 'sample-tree')
})

test('prints three links that sign in', async () => {
  const paths = sample.output.split('Try these')[1].match(/(?<=\/console)\S+/g)
  for (const [at, text] of ['ACME-2026-0001', 'Refunds', 'lower than 1.3.0'].entries()) {
    const page = await openConsole(sample.url, paths[at])
    await see(page, text)
    await see(page, 'Sign out')
  }
})

test('keeps the filters of Findings in the URL', async () => {
  const page = await open('/findings')
  await page.getByLabel('Lowest severity').selectOption('critical')
  await page.getByRole('button', { name: 'Filter' }).click()
  await see(page, '1 vulnerable library')
  await follow(page, 'refunds')
  await page.reload()
  await see(page, /1 vulnerable library.*refunds.*critical/)
  expect(await page.getByRole('link', { name: 'checkout' }).count()).toBe(0)
})

test("lists the route that the application's code has registered", async () => {
  const page = await open('/applications/shop')
  await page.getByRole('table', { name: 'Routes' }).getByText('GET:/shop/products').waitFor()
  await checkPage(page, 'sample-application')
})

test('refuses a trace above the limit', async () => {
  const page = await open('/trace')
  await checkPage(page, 'trace-form')
  await page.getByLabel('Search artifacts').evaluate((field) => {
    const clipboardData = new DataTransfer()
    clipboardData.setData('text/plain', '\tat a.B.c(B.java:1)\n'.repeat(500_001))
    field.dispatchEvent(new ClipboardEvent('paste', { clipboardData }))
  })
  await see(page, 'the limit is 10,000,000')
})

test('no kind of link within three clicks of Home ends in an error', {
  timeout: 600_000,
}, async () => {
  const page = await open('/')
  const admin = new Actor(sample.url, sample.token)
  const kinds = new Set<string>()
  const queue = [{ url: new URL(page.url()), clicks: 0 }]
  for (const { url, clicks } of queue) {
    if (!url.pathname.startsWith('/console')) {
      expect.soft(await admin.status(url.pathname + url.search), url.href).toBeLessThan(400)
      continue
    }
    await page.goto(url.href)
    await page.locator('h1').waitFor()
    await waitUntilLoaded(page)
    const errors = page
      .getByRole('alert')
      .filter({ hasNotText: VERDICT })
      .or(page.locator('h1, .empty').getByText(/not found/i))
    expect.soft(await errors.allInnerTexts(), url.href).toEqual([])
    if (clicks === 3) continue
    for (const href of await page.$$eval('a[href]', (links) => links.map((it) => it.href))) {
      const target = new URL(href)
      if (target.origin !== sample.url || kinds.has(kindOf(target))) continue
      kinds.add(kindOf(target))
      queue.push({ url: target, clicks: clicks + 1 })
    }
  }
  expect(kinds.size).toBeGreaterThan(100)
})

/** Waits until no spinner is left, and the links have stopped changing. Most pages keep polling. */
async function waitUntilLoaded(page): Promise<void> {
  let before: number | undefined
  const isSettled = async () => {
    const previous = before
    before = await page.locator('a').count()
    return before === previous && (await page.locator('.spinner').count()) === 0
  }
  await expect.poll(isSettled, { interval: 250, timeout: 45_000 }).toBe(true)
}

/** Reduces a URL to its page, tab and parameters. Hosted and proxied artifacts are two kinds. */
function kindOf({ pathname, searchParams }: URL): string {
  const path = pathname
    .replace(/(com.acme|org.example)(.*)/, (_, owner, rest) => owner + rest.replace(/[^/]+/g, '*'))
    .replace(/manual\/.+/, 'manual/*')
    .replace(/\d+/g, '0')
  return `${path} ${[...searchParams.keys()]} ${searchParams.get('tab') ?? ''}`
}
