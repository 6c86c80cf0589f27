/** @module-tag ci */
import { expect, test } from 'vitest'
import { startCompany } from '../access/fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'

test('asks for a token, refuses a wrong one, and forgets it at the sign-out', async () => {
  const { server } = await startCompany()
  const page = await openConsole(server.url)
  await page.getByLabel('Token').fill('aether_wrong')
  await page.keyboard.press('Enter')
  await see(page, 'Wrong credentials')
  await checkPage(page, 'sign-in')

  await page.getByLabel('Token').fill(` ${server.token} `)
  await page.keyboard.press('Enter')
  await see(page, `<url>${server.url}/repository/public</url>`)
  await checkPage(page, 'home-empty')
  expect(await page.context().cookies()).toEqual([])

  await page.getByRole('button', { name: 'Sign out' }).click()
  await page.getByLabel('Token').waitFor()
  expect(await page.evaluate(() => localStorage.length)).toBe(0)
})
