import { afterAll, beforeAll, expect, test } from 'vitest'
import { Server } from '../../../src/client/server.ts'
import { applyChanges } from '../../../src/configuration/apply.ts'
import { freePort } from '../../support/fixture/port.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { type Actor, pomPath, startCompany } from '../access/fixture.ts'

const LIB = 'com.vendor:lib:1'

let admin: Actor
let upstream: Upstream

beforeAll(async () => {
  admin = (await startCompany()).admin
  upstream = await Upstream.start()
})

afterAll(() => upstream.close())

const bodyOf = async (response) => JSON.parse((await response).text)
const errorOf = async (command) => JSON.parse((await admin.run(`${command} --json`)).stdout).error

test('a blocked file has its kind in the response and in --json', async () => {
  await admin.deploy('org.acme:leaky:1')
  await admin.ok('block add org.acme:leaky --reason leaks')
  const path = `releases/${pomPath('org.acme:leaky:1')}`
  expect(await bodyOf(admin.get(path))).toMatchObject({ status: 403, kind: 'blocked' })
  expect(await errorOf('resolve org.acme:leaky:pom:1')).toMatchObject({
    kind: 'refused',
    cause: 'blocked',
    statusCode: 403,
  })
})

test('a denied upload names the missing permission', async () => {
  const reader = await admin.createToken('reader --role read')
  expect(await bodyOf(reader.send('PUT', `releases/${pomPath(LIB)}`, 'a'))).toMatchObject({
    kind: 'forbidden',
    needed: { action: 'deploy', repository: 'releases' },
  })
})

test.each([
  ['/api/v1/grants', { subject: 'everybody', action: 'read' }, 'subject'],
  ['/api/v1/services/artifact-repo/test-upstream', { name: 7 }, 'name'],
  ['/api/v1/services/artifact-repo/add-repository', { name: 'a', url: 7 }, 'url'],
])('%s lists the invalid inputs of %j', async (path, body, name) => {
  const headers = { 'Content-Type': 'application/json' }
  const problem = await bodyOf(admin.send('POST', path, JSON.stringify(body), headers))
  expect(problem).toMatchObject({ status: 400, kind: 'invalid', inputs: [{ name }] })
})

test.each([
  ['block', { target: 'leaky', reason: 'leaks' }, 'leaky'],
  ['block', { target: 'org.acme:leaky:[1', reason: 'leaks' }, 'org.acme:leaky:[1'],
  ['delete', { repository: 'releases', target: 'org//acme' }, 'org//acme'],
])('%s names the invalid value in %j', async (method, body, value) => {
  const headers = { 'Content-Type': 'application/json' }
  const path = `/api/v1/services/artifact-repo/${method}`
  const problem = await bodyOf(admin.send('POST', path, JSON.stringify(body), headers))
  expect(problem).toMatchObject({ status: 400, inputs: [{ value, text: problem.detail }] })
})

test('a call with a token that may not call names the missing permission', async () => {
  const reader = await admin.createToken('caller --role read')
  const problem = await bodyOf(reader.send('POST', '/api/v1/call/shop/order', '{}'))
  expect(problem).toMatchObject({ kind: 'forbidden', needed: { action: 'administer' } })
})

test('a grant tells its warnings apart', async () => {
  const { warning, warningParts } = await admin.json('grant group:nobody read')
  expect(warningParts).toEqual([{ kind: 'subject', text: warning }])
})

test('a grant to a future group loses only the warning about its subject', async () => {
  const grant = { subject: 'group:later', action: 'deploy', groupId: 'missing' }
  const changes = [{ name: 'grant', calls: [{ kind: 'grant', grant }] }]
  const caller = { server: new Server(admin.url, admin.token), environment: { env: {} } }
  const applied = await applyChanges(changes, caller, { warn() {} }, [grant.subject])
  expect(applied).toMatchObject({ value: { warnings: [expect.stringContaining('missing')] } })
  expect(applied.value.warnings[0]).not.toContain('matches nobody')
})

test('a preview says which command revokes the permission that it warns about', async () => {
  await admin.ok('repo add team --type hosted')
  await admin.ok('grant group:team read --repository team')
  const path = '/api/v1/services/artifact-repo/preview-repository'
  const headers = { 'Content-Type': 'application/json' }
  const { warnings, permissions } = await bodyOf(
    admin.send('POST', path, '{"name":"team"}', headers),
  )
  const revokeCommand = 'aether access revoke group:team read --repository team'
  expect(permissions).toEqual([{ warning: warnings[0], revokeCommand }])
})

test('a blueprint whose jar is not deployed has a fault of that kind', async () => {
  const blueprint = '[blueprint]\nname = "shop"\n[slices."org.acme:absent:1"]\n'
  const { faults } = await bodyOf(admin.send('POST', '/api/v1/blueprints', blueprint))
  expect(faults).toMatchObject([{ kind: 'not-deployed', line: 3 }])
})

test.each([
  ['unreachable', async () => `http://127.0.0.1:${await freePort()}`],
  ['password', async () => upstream.url],
])('the status of an upstream gives the cause %s', async (cause, urlOf) => {
  upstream.answer(pomPath(LIB), { status: 203 })
  await admin.ok(`repo add ${cause} --url ${await urlOf()}`)
  await admin.get(`${cause}/${pomPath(LIB)}`)
  const { remotes } = await admin.json('repo status')
  expect(remotes.find(({ name }) => name === cause).errors[0]).toMatchObject({ cause })
})
