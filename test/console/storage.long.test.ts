import { expect, test } from 'vitest'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { follow, rows } from './admin-fixture.ts'
import { FillingNode } from './filling-node.ts'
import { checkPage, mention, openConsole, see } from './fixture.ts'

test('a new node claims no growth', async () => {
  const { url, token } = await startServer()
  const page = await openConsole(url, '/storage', { token })
  await see(page, 'growth', '6 hours')
  await rows(page, 'Disks', 'not known yet').waitFor()
  await checkPage(page, 'storage-empty')
})

test('an administrator sees what fills the disk, and reaches each remedy', async () => {
  const filling = new FillingNode(temporaryDirectory())
  const server = await startServer({ env: filling.env })
  await filling.fill(server, 1_024)
  const page = await openConsole(server.url, '/', { token: server.token })
  await follow(page, 'Storage')
  await rows(page, 'Content', 'snapshots', '165 KB', '+7.9 KB/day').waitFor()
  await page.getByRole('img', { name: 'Content by type' }).locator('canvas').waitFor()
  await checkPage(page, 'storage')
  const remedies = {
    'Clean up snapshots': mention('rules', 'versions', 'keep'),
    'Purge trash': 'Empty the trash',
    'Review com.acme:billing': '2.0-SNAPSHOT',
  }
  for (const [link, text] of Object.entries(remedies)) {
    await follow(page, link)
    await see(page, text)
    await page.goBack()
  }
  await expect.poll(() => rows(page, 'Largest artifacts').count()).toBe(3)
})
