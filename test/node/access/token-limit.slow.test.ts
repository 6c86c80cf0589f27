import { afterAll, beforeAll, expect, test } from 'vitest'
import { Actor, addLocalUser, pomPath, startCompany } from './fixture.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let bob: Actor

beforeAll(async () => {
  company = await startCompany()
  await company.admin.ok('grant group:devs deploy --group com.acme')
  bob = await addLocalUser(company.admin, 'bob --member-of devs')
})
afterAll(() => company.server.stop())

async function upload(token: string, coordinates: string) {
  const url = `${bob.url}/repository/releases/${pomPath(coordinates)}`
  const headers = { Authorization: `Bearer ${token}` }
  const response = await fetch(url, { method: 'PUT', headers, body: 'bytes' })
  return { line: `${response.status} ${response.statusText}`, body: await response.text() }
}

test.each([
  ['laptop', '--role read', 'has only the role read'],
  ['shop', '--role deploy --group com.acme.shop', 'is limited to other groupIds'],
  ['nightly', '--role deploy --repository snapshots', 'is limited to other repositories'],
])('a 403 names the limit of the token %s', async (name, flags, limit) => {
  const token = await bob.ok(`token create ${name} --personal ${flags}`)
  const { line, body } = await upload(token, 'com.acme:app:1')
  const cause = `the token '${name}' ${limit}, although bob may deploy com.acme`
  expect(line).toBe(`403 Forbidden: ${cause}`)
  expect(body).toContain(`${cause}. Create a token without that limit`)
})

test('a 403 does not blame the token when its user has no permission', async () => {
  const token = await bob.ok('token create narrow --personal --role deploy --group com.acme.shop')
  const { line, body } = await upload(token, 'org.other:app:1')
  expect(line).toContain('has no permission to deploy')
  expect(body).not.toContain('narrow')
})

test('a command that is denied names the role of the token', async () => {
  const reader = new Actor(bob.url, await bob.ok('token create ide --personal --role read'))
  expect((await reader.run('refresh com.acme:app')).stderr).toContain('has only the role read')
})
