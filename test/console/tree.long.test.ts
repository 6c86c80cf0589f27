import { expect, test } from 'vitest'
import { concurrently } from '../../src/base/concurrently.ts'
import { libraryOf } from '../maven/advisories/contents/fixture.ts'
import { startCompany } from '../node/access/fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'
import { deploy, pomOf } from './sample.ts'

const APP = 'com.acme:app:1'
const range = (length) => Array.from({ length }, (_, at) => at)

async function openApp(admin, tab, refusals = []) {
  const options = { token: admin.token, refusals }
  const page = await openConsole(admin.url, `/artifacts/com.acme/app/1?tab=${tab}`, options)
  return { page, lines: page.locator('.dependency-tree li') }
}

test('folds and filters a tree of 3,000 nodes, and renders only a page of it', async () => {
  const { admin } = await startCompany()
  const modules = range(100).map((at) => `com.acme.modules:module-${at}:1`)
  await concurrently([...modules.entries()], 8, ([at, name]) => {
    const libraries = range(29).map(
      (it) => `com.example.enterprise.integration:client-library-${at * 15 + it}:1.${at % 2}`,
    )
    return deploy(admin, name, { '.pom': pomOf(name, '', libraries) })
  })
  await deploy(admin, APP, { '.pom': pomOf(APP, '', modules) })
  const { page, lines } = await openApp(admin, 'dependencies')
  await see(page, '300 of 3,000')
  await page.getByRole('button', { name: 'Collapse all' }).click()
  await expect.poll(() => lines.count()).toBe(100)
  await page.getByLabel('Dependencies of module-99').press('Enter')
  await expect.poll(() => lines.count()).toBe(129)
  await page.getByLabel('Filter by name').pressSequentially('library-1490')
  await see(page, 'module-99 1', '1.1', '1.0', 'module-98 1', 'first')
  await page.reload()
  await see(page, 'omitted for 1.0')
  expect(await lines.count()).toBe(4)
  await checkPage(page, 'tree-filtered')
})

test('shows the direct dependencies of a tree that is too large', async () => {
  const { admin } = await startCompany()
  const libraries = range(2_001).map((at) => `org.lib:library-${at}:1`)
  await deploy(admin, 'com.acme:all:1', { '.pom': pomOf('com.acme:all:1', '', libraries) })
  await deploy(admin, APP, { '.pom': pomOf(APP, '', ['com.acme:all:1']) })
  const { page, lines } = await openApp(admin, 'dependencies', [400])
  await see(page, /direct dependencies.*\b2000\b/)
  expect(await lines.count()).toBe(1)
})

test('Contents links into the tree, and locates what the tree lacks', async () => {
  const { admin } = await startCompany()
  const json = 'com.fasterxml.jackson.datatype:jackson-datatype-jsr310:2.18.1'
  await deploy(admin, 'com.acme:api:1', { '.pom': pomOf('com.acme:api:1', '', [json]) })
  const jar = await libraryOf(APP, {
    'BOOT-INF/lib/jackson-datatype-jsr310-2.18.1.jar': await libraryOf(json),
    'BOOT-INF/lib/copied-3.jar': await libraryOf('org.lib:copied:3'),
  })
  await deploy(admin, APP, { '.jar': jar, '.pom': pomOf(APP, '', ['com.acme:api:1']) })
  const { page, lines } = await openApp(admin, 'contents')
  const link = page.getByRole('link', { name: 'via api' })
  await link.waitFor()
  await see(page, 'BOOT-INF/lib/copied-3.jar')
  await checkPage(page, 'contents-bundled')
  await link.click()
  await lines.and(page.locator('.match')).getByText('jackson-datatype-jsr310').waitFor()
})
