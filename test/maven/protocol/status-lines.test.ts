/** Gradle and Maven 3.8 show nothing of a refusal but its status line. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Actor, pomPath, startCompany } from '../../node/access/fixture.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let shop: Actor

beforeAll(async () => {
  company = await startCompany()
  shop = await company.admin.createToken('shop --role deploy --group com.shop')
})
afterAll(() => company.server.stop())

async function upload({ url, token }: Actor, path: string, body = 'bytes') {
  const headers = { Authorization: `Bearer ${token}` }
  const response = await fetch(`${url}/repository/${path}`, { method: 'PUT', headers, body })
  await response.text()
  return `${response.status} ${response.statusText}`
}

test.each([
  [
    'releases',
    'com.bank:app:1.0',
    /^403 .*'shop' has no permission to deploy this groupId in this repo/,
  ],
  [
    'releases',
    'com.shop:app:1-SNAPSHOT',
    /^400 .*accepts release versions only.*such as snapshots/,
  ],
  ['snapshots', 'com.shop:app:1', /^400 .*accepts SNAPSHOT versions only.*such as releases/],
])('an upload to %s of %s says what to change', async (repository, coordinates, line) => {
  expect(await upload(shop, `${repository}/${pomPath(coordinates)}`)).toMatch(line)
})

test('an upload to a repository for administrators says that no grant helps', async () => {
  const line = await upload(shop, `infra/${pomPath('com.shop:app:1')}`)
  expect(line).toBe('403 Forbidden: only administrators may change this repository')
})

test('an upload to a group says where to deploy instead', async () => {
  const line = await upload(company.admin, `public/${pomPath('a:b:1')}`)
  expect(line).toBe('405 Read only: deploy to releases or snapshots')
})

test.each([
  `releases/${pomPath('chosen:chosen:1')}`,
  `releases/${pomPath('com.shop:chosen:chosen-SNAPSHOT')}`,
  `snapshots/${pomPath('com.shop:chosen:chosen')}`,
  `chosen/${pomPath('com.shop:app:1')}`,
  'releases/com/shop/chosen/1.0',
])('the status line for %s has no text from the request', async (path) => {
  const line = await upload(shop, path)
  expect(line).toMatch(/^4/)
  expect(line).not.toContain('chosen')
})
