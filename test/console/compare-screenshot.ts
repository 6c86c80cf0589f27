/** Makes the manual's picture of a comparison. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildMoney, deployReleases } from '../maven/compare/money.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { startServer } from '../support/fixture/server.ts'
import { launchChromium } from './chromium.ts'

const directory = mkdtempSync(join(tmpdir(), 'aether-screenshots-'))
const server = await startServer({ data: join(directory, 'data'), cwd: directory })
try {
  for (const version of ['2.0', '2.1']) {
    const ids = `<groupId>org.lib</groupId><artifactId>text</artifactId><version>${version}</version>`
    const text = { '.jar': await jarOf([], []), '.pom': `<project>${ids}</project>` }
    await deployReleases(server.url, server.token, { [`org.lib:text:${version}`]: text })
  }
  await deployReleases(server.url, server.token, await buildMoney(directory))
  await using browser = await launchChromium()
  const page = await browser.newPage({ viewport: { width: 1280, height: 840 } })
  await page.addInitScript((token) => {
    localStorage.setItem('aether-token:/console', token)
  }, server.token)
  await page.goto(`${server.url}/console/compare/com.acme/money`)
  await page.locator('.listing').waitFor()
  const file = join(import.meta.dirname, '../../docs/console-compare.png')
  await page.screenshot({ path: file })
  console.log(file)
} finally {
  await server.stop()
  rmSync(directory, { recursive: true, force: true })
}
