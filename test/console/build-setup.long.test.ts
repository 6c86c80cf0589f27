import { expect, test } from 'vitest'
import { startCompany } from '../node/access/fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'

test('offers parallel downloads for Maven, with the same settings as the command', async () => {
  const { admin } = await startCompany()
  const user = await admin.createToken('laptop --role read')
  const page = await openConsole(admin.url, '/')
  await page.getByLabel('Token').fill(user.token)
  await page.keyboard.press('Enter')
  const expectSettingsOf = async (command: string) => {
    await page.getByRole('button', { name: 'Copy settings.xml' }).click()
    const { snippets } = await user.json(command)
    expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(snippets[0].text)
  }
  await expectSettingsOf('setup maven')

  await page.getByLabel('Download dependencies in parallel').check()
  await see(page, `aether setup maven --write --server ${admin.url} --parallel`)
  await expectSettingsOf('setup maven --parallel')
  await checkPage(page, 'build-setup-parallel')

  await page.getByRole('tab', { name: 'sbt', exact: true }).click()
  await see(page, 'aether setup sbt')
  expect(await page.getByText('parallel').count()).toBe(0)
})
