/**
 * Makes the manual's pictures, beginning with that of three real nodes under a light load.
 *
 *     npm run screenshots
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClusterFixture } from '../support/fixture/cluster.ts'
import { launchChromium } from './chromium.ts'
import { deploySample, LEDGER, LEDGER_VERSIONS, stemOf } from './sample.ts'

/** Long enough for the plots to have a shape. */
const LOAD_SECONDS = 180

const directory = mkdtempSync(join(tmpdir(), 'aether-screenshots-'))
const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory, name: 'acme' })
try {
  const nodes = [...cluster.nodes.values()]
  await Promise.all(nodes.map((node) => node.start()))
  await Promise.all(nodes.map((node) => node.ready()))
  await cluster.authorize()
  const url = nodes[0].origin
  const token = cluster.credentials.Authorization.replace('Bearer ', '')
  await deploySample({ url, token })
  await download(nodes.map(({ origin }) => origin))
  await photograph(url, token)
} finally {
  await cluster.close()
  rmSync(directory, { recursive: true, force: true })
}
await import('./storage-screenshot.ts')
await import('./sample-screenshots.ts')
await import('./compare-screenshot.ts')

async function download(urls: readonly string[]): Promise<void> {
  for (let second = 0; second < LOAD_SECONDS; second++) {
    if (second % 30 === 0) console.log(`downloading for another ${LOAD_SECONDS - second} s`)
    for (const [at, url] of urls.entries()) {
      const count = Math.round(4 + 2 * Math.sin(second / 20 + at))
      for (const version of LEDGER_VERSIONS.slice(-count)) {
        const file = `${url}/repository/public/${stemOf(`${LEDGER}:${version}`)}.jar`
        await (await fetch(file, { headers: cluster.credentials })).arrayBuffer()
      }
    }
    await sleep(1_000)
  }
}

async function photograph(url: string, token: string): Promise<void> {
  await using browser = await launchChromium()
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } })
  await page.goto(`${url}/console/sign-in`)
  await page.getByLabel('Token').fill(token)
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: 'Sign out' }).waitFor()
  await page.goto(`${url}/console/cluster`, { waitUntil: 'networkidle' })
  await page.locator('.plot canvas').first().waitFor()
  const file = join(import.meta.dirname, '../../docs/console-cluster.png')
  await page.screenshot({ path: file })
  console.log(file)
}
