/** Javadoc jars of real libraries in Chromium, inside their sandbox. */
import { readFileSync } from 'node:fs'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { type Actor, startCompany } from '../node/access/fixture.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Maven } from '../system/clients/maven.ts'
import { launchChromium } from './chromium.ts'
import { deploy, pomOf } from './sample.ts'

const DOKKA = 'com.github.ajalt.clikt:clikt-jvm:4.4.0'
const FRAMES = 'org.slf4j:slf4j-api:1.7.36'

const directory = temporaryDirectory()
let admin: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
  const maven = new Maven(directory, admin.url)
  for (const library of [DOKKA, FRAMES]) {
    const jar = readFileSync(await maven.fetchFile(`${library}:jar:javadoc`))
    await deploy(admin, library, { '.pom': pomOf(library), '-javadoc.jar': jar })
  }
})

async function open(library: string) {
  const [group, artifact, version] = library.split(':')
  const path = `/api/v1/artifacts/${group}:${artifact}/versions/${version}`
  const { javadocPath } = JSON.parse((await admin.send('GET', path)).text)
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  const errors: string[] = []
  page.on('pageerror', ({ message }) => errors.push(message))
  await page.route(
    ({ origin }) => origin !== admin.url,
    (route) => route.abort(),
  )
  await page.goto(`${admin.url}/${javadocPath}`)
  return { page, errors }
}

test("Dokka's menu and search work", async () => {
  const { page, errors } = await open(DOKKA)
  await page.locator('#sideMenu a', { hasText: 'clikt.core' }).first().click()
  await page.waitForURL(/clikt\.core\/index\.html/)
  await page.getByRole('link', { name: 'CliktCommand', exact: true }).first().waitFor()
  // Each page fetches the menu by script, after its own links are there.
  await page.locator('#sideMenu a').nth(150).waitFor({ state: 'attached' })
  await page.locator('#pages-search').click()
  await page.keyboard.type('NoOpCliktCommand')
  await page.locator('.template-wrapper').first().click()
  await page.waitForURL(/no-op-clikt-command/)
  expect(errors).toEqual([])
})

test('the frames of JDK 8 navigate each other', async () => {
  const { page } = await open(FRAMES)
  const frame = (name) => page.frameLocator(`frame[name=${name}]`)
  await frame('packageListFrame').getByRole('link', { name: 'org.slf4j.spi' }).click()
  await frame('packageFrame').getByRole('heading', { name: 'org.slf4j.spi' }).waitFor()
  await frame('packageFrame').getByRole('link', { name: 'MDCAdapter' }).click()
  await frame('classFrame').getByRole('heading', { name: 'Interface MDCAdapter' }).waitFor()
  await frame('classFrame').getByRole('link', { name: 'No Frames' }).first().click()
  await page.waitForURL(/MDCAdapter\.html$/)
  expect(page.context().pages()).toHaveLength(1)
})
