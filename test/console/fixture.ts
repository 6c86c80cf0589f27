/** Chromium for the tests of the console. Import it into files that are called `*.long.test.ts`. */
import { join } from 'node:path'
import axe from 'axe-core'
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { afterEveryFile } from '../support/fixture/cleanup.ts'
import { launchChromium } from './chromium.ts'

let browser: Promise<Browser> | undefined

afterEveryFile.push(async () => {
  await (await browser)?.close()
  browser = undefined
})

/** Only ends a test that hangs. */
const WAIT_MS = 45_000

const DESKTOP = { width: 1280, height: 800 }
const PHONE = { width: 390, height: 800 }

type Options = BrowserContextOptions & {
  /** The token of whoever is signed in already. */
  readonly token?: string
  /** Other servers of the test that the browser may visit. */
  readonly otherOrigins?: readonly string[]
  /** The statuses of the refusals that the test provokes. */
  readonly refusals?: readonly number[]
}

/**
 * Opens `path` of the console of the node at `url`, in a browser profile of its own. The test fails
 * if a script throws, the security policy is violated, or a request fails or goes to another origin.
 */
export async function openConsole(url: string, path = '/', options: Options = {}): Promise<Page> {
  const { token, otherOrigins = [], refusals = [], ...settings } = options
  const { origin, pathname } = new URL(`${url}/console`)
  const localStorage =
    token === undefined ? [] : [{ name: `aether-token:${pathname}`, value: token }]
  browser ??= launchChromium()
  const context = await (await browser).newContext({
    viewport: DESKTOP,
    permissions: ['clipboard-read', 'clipboard-write'],
    storageState: { cookies: [], origins: [{ origin, localStorage }] },
    ...settings,
  })
  context.setDefaultTimeout(WAIT_MS)
  const faults: string[] = []
  context.on('weberror', (thrown) => faults.push(`${thrown.error().stack}`))
  context.on('console', (message) => {
    if (/Content Security Policy|Trusted ?(Type|HTML)/.test(message.text()))
      faults.push(message.text())
  })
  context.on('response', (response) => {
    const { origin: server, pathname: asked } = new URL(response.url())
    if (server !== origin || response.status() < 400 || refusals.includes(response.status())) return
    faults.push(`${response.status()} for ${response.request().method()} ${asked}`)
  })
  const isForeign = (target: URL) => ![origin, ...otherOrigins].includes(target.origin)
  await context.route(isForeign, (route) => {
    const asked = route.request()
    // The pages of those servers are not ours, and may ask for what they like: it is not sent.
    const isOurs = !otherOrigins.some((other) => asked.frame().url().startsWith(other))
    if (isOurs) faults.push(`a request to ${asked.url()}`)
    return route.abort()
  })
  onTestFinished(async () => {
    await context.close()
    expect(faults).toEqual([])
  })
  const page = await context.newPage()
  await page.goto(`${url}/console${path}`)
  return page
}

/** The most characters between two parts of one message. */
const GAP_MAX = 100

/** Matches a message by its data and keywords, in this order, whatever words are between them. */
export function mention(...parts: string[]): RegExp {
  return new RegExp(parts.map(RegExp.escape).join(`.{0,${GAP_MAX}}`), 'is')
}

const waitForFirst = (found: Locator) => found.filter({ visible: true }).first().waitFor()

/** Waits until some element shows the text, or a message with these parts. */
export function see(page: Page | Locator, text: string | RegExp, ...more: string[]): Promise<void> {
  return waitForFirst(page.getByText(more.length === 0 ? text : mention(text, ...more)))
}

const seeIn =
  (selector: string) =>
  (page: Page | Locator, ...parts: string[]) =>
    waitForFirst(page.locator(selector, { hasText: mention(...parts) }))

/** Waits for an error with these parts. */
export const seeAlert = seeIn('[role=alert]')

/** Waits for the confirmation of an action, with these parts. */
export const seeToast = seeIn('.toasts p')

/** Waits for the placeholder of an empty list or a missing page, with these parts. */
export const seeEmpty = seeIn('.empty')

/**
 * Checks the page as it is, in light on a desktop and in dark on a phone: axe finds nothing
 * serious, and nothing is wider than the screen. With `SCREENSHOTS=<directory>` it saves pictures.
 */
export async function checkPage(page: Page, name: string): Promise<void> {
  await page.locator('h1').waitFor()
  await page.waitForFunction(() => document.querySelector('.spinner') === null)
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe.source)
  await checkLook(page, `${name}-phone`, PHONE, 'dark')
  await checkLook(page, name, DESKTOP, 'light')
}

async function checkLook(page: Page, name: string, size, colorScheme): Promise<void> {
  await page.setViewportSize(size)
  await page.emulateMedia({ colorScheme })
  // Plots and scrolling elements follow a new size with the next frame.
  await page.evaluate(
    () => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))),
  )
  const directory = process.env.SCREENSHOTS
  if (directory) await page.screenshot({ path: join(directory, `${name}.png`), fullPage: true })
  const { violations } = await page.evaluate(() =>
    window.axe.run({ resultTypes: ['violations'], preload: false }),
  )
  const serious = violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`))
  expect(serious, name).toEqual([])
  const width = await page.evaluate(() => document.documentElement.scrollWidth)
  expect(width, `the width of ${name}`).toBeLessThanOrEqual(size.width)
}
