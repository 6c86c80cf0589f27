import { afterAll, beforeAll, expect, test } from 'vitest'
import { chainOf, uploadsOf } from '../maven/stages/release.ts'
import { type Actor, pomPath, startCompany } from '../node/access/fixture.ts'
import { follow, rows, submit } from './admin-fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let ci: Actor

beforeAll(async () => {
  company = await startCompany()
  ci = await company.admin.createToken('ci --role deploy')
})
afterAll(() => company.server.stop())

async function staged(projects): Promise<string> {
  const { id, path } = await ci.json('stage open')
  for (const [file, body] of uploadsOf(projects)) await ci.send('PUT', `${path}/${file}`, body)
  return id
}

test('lists stages with their checks, and publishes or drops them', async () => {
  const clean = await staged(chainOf('com.shop', '1.0', 2))
  const faulty = await staged({ 'com.shop:app:2.0': { dependencies: ['org.x:lib:1-SNAPSHOT'] } })
  const page = await openConsole(ci.url, '/', { token: ci.token })
  await follow(page, 'Upload')
  await follow(page, 'Stages')
  await rows(page, 'Stages', clean, 'no errors').waitFor()
  await rows(page, 'Stages', faulty, '1 error').waitFor()
  await checkPage(page, 'stages')
  const growing = await staged({})
  await rows(page, 'Stages', growing, 'empty').waitFor()
  for (const [file, body] of uploadsOf({
    'com.shop:late:1': { dependencies: ['x:y:1-SNAPSHOT'] },
  })) {
    await ci.send('PUT', `/repository/stage-${growing}/${file}`, body)
  }
  await rows(page, 'Stages', growing, '1 error').waitFor()

  await follow(page, faulty)
  await see(page, 'org.x:lib:1-SNAPSHOT')
  expect(await page.getByRole('button', { name: 'Publish' }).isDisabled()).toBe(true)
  await checkPage(page, 'stage')
  await page.getByLabel('Allow dependencies on SNAPSHOTs').check()
  await submit(page, 'Publish')
  await see(page, 'Published 1 module in releases')
  expect(await ci.status(`public/${pomPath('com.shop:app:2.0')}`)).toBe(200)

  await follow(page, 'Stages')
  await follow(page, clean)
  await rows(page, 'Modules', 'com.shop:m1:1.0').waitFor()
  await submit(page, `Drop stage ${clean}`)
  await see(page, /\bci .*dropped/)
  await follow(page, 'Stages')
  await rows(page, 'Stages', faulty, 'published').waitFor()
  await rows(page, 'Stages', clean, 'dropped').waitFor()
})
