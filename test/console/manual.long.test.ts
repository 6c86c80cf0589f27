import { expect, onTestFinished, test } from 'vitest'
import { startCompany } from '../node/access/fixture.ts'
import { checkPage, openConsole } from './fixture.ts'

test('the console links to the manual, which needs no token and has a search', async () => {
  const { server, admin } = await startCompany()
  onTestFinished(async () => void (await server.stop()))
  expect((await fetch(`${admin.url}/console/manual`)).status).toBe(200)
  expect((await fetch(`${admin.url}/console/manual/missing.html`)).status).toBe(404)

  const page = await openConsole(admin.url, '/tokens', { token: admin.token })
  await page.getByRole('link', { name: 'Manual', exact: true }).click()
  await page.getByLabel('Search the manual').fill('HTTP proxy')
  const result = page.getByLabel('Search results').getByRole('link').first()
  await result.waitFor()
  await checkPage(page, 'manual-search')
  await result.click()
  await page.getByRole('heading', { name: 'HTTP proxies and private CAs' }).waitFor()
  await checkPage(page, 'manual-page')
})
