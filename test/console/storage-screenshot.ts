/** Makes the manual's picture of the Storage page. As root, the node gets a disk that fills soon. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startServer } from '../support/fixture/server.ts'
import { SmallDisk } from '../system/nemesis/small-disk.ts'
import { launchChromium } from './chromium.ts'
import { FillingNode } from './filling-node.ts'

const directory = mkdtempSync(join(tmpdir(), 'aether-screenshots-'))
const data = join(directory, 'data')
const disk = SmallDisk.mount(data)
const filling = new FillingNode(directory)
const server = await startServer({ data, cwd: directory, env: filling.env })
try {
  await filling.fill(server, 1_024 * 1_024)
  await using browser = await launchChromium()
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } })
  await page.addInitScript((token) => {
    localStorage.setItem('aether-token:/console', token)
  }, server.token)
  await page.goto(`${server.url}/console/storage`, { waitUntil: 'networkidle' })
  await page.locator('.plot canvas').first().waitFor()
  const file = join(import.meta.dirname, '../../docs/console-storage.png')
  await page.screenshot({ path: file, fullPage: true })
  console.log(file)
} finally {
  await server.stop()
  disk?.unmount()
  rmSync(directory, { recursive: true, force: true })
}
