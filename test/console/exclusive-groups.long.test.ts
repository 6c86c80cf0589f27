/** The `exclusive` setting of a proxy with credentials, in a browser. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startCompany } from '../node/access/fixture.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { follow, submit } from './admin-fixture.ts'
import { openConsole, see } from './fixture.ts'

test("the page of a partner's proxy proposes exclusive until its form sets it", async () => {
  const [{ server, admin }, upstream] = await Promise.all([startCompany(), Upstream.start()])
  onTestFinished(() => Promise.all([server.stop(), upstream.close()]))
  const passwordFile = join(temporaryDirectory(), 'password')
  writeFileSync(passwordFile, 'secret')
  const login = `--username ci --password-file ${passwordFile}`
  await admin.ok(`repo add partner --url ${upstream.url} ${login}`)
  const exclusive = async () =>
    (await admin.json('repo list')).repositories.find(({ name }) => name === 'partner').exclusive
  const page = await openConsole(admin.url, '/repositories', { token: admin.token })
  await follow(page, 'partner')
  await see(page, 'exclusive is not set')

  await submit(page, 'Edit settings', { 'Storage limit': '2GB' })
  expect(await exclusive()).toBeUndefined()
  await submit(page, 'Edit settings', { 'Exclusive groups': 'com.partner, io.partner' })
  await page.getByText('exclusive is not set').waitFor({ state: 'hidden' })
  await see(page, 'com.partner, io.partner')
  expect(await exclusive()).toEqual(['com.partner', 'io.partner'])
  await submit(page, 'Edit settings', { 'Exclusive groups': 'none' })
  expect(await exclusive()).toEqual([])
})
