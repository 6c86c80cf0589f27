import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { type AetherNode, openNode } from '../../../src/node/node.ts'
import { makeInstanceToken } from '../../../src/platform/agent/instance-token.ts'
import { formatLogHead } from '../../../src/platform/runner/logs/log-line.ts'
import { clientsOf } from '../../../src/platform/services/service-view.ts'
import { decodeRecords } from '../../../src/platform/state/state.driver.ts'
import { writeJar } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const directory = temporaryDirectory()
let node: AetherNode
let token: string | undefined

beforeAll(async () => {
  const config = readConfig({ data: directory, port: 0, host: '127.0.0.1' }, {})
  if (!config.ok) throw new Error(config.error.detail)
  node = await openNode({ config: config.value, logger: pino({ level: 'silent' }) })
  token = (await node.ready).freshToken
  const manifest = 'Manifest-Version: 1.0\nSlice-Artifact: g:web:1\nSlice-Main: main.mjs\n\n'
  const main = 'export default { fetch: () => new Response() }'
  const files = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': main }
  const jar = readFileSync(await writeJar(directory, 'web.jar', files))
  for (const name of ['web', ...Array.from({ length: 60 }, (_, at) => `s${at}`)]) {
    await ask('PUT', `/repository/releases/g/${name}/1/${name}-1.jar`, jar)
  }
})

afterAll(() => node.close(true))

/** The status and the JSON of an answer. Nothing here is to run: all slices have no instances. */
async function ask(method: string, path: string, body?: string | Buffer, as = token) {
  const headers = { Authorization: `Bearer ${as}` }
  const answer = await fetch(`${node.url}${path}`, { method, headers, body: body ?? null })
  const text = await answer.text()
  return { status: answer.status, body: text.startsWith('{') ? JSON.parse(text) : text }
}

const apply = (name: string, slices = '"g:web:1" = 0', more = '') =>
  ask('POST', '/api/v1/blueprints', `[blueprint]\nname = "${name}"\n[slices]\n${slices}\n${more}`)

const revisionsOf = async (name: string) => {
  const { body } = await ask('GET', `/api/v1/blueprints/${name}/history`)
  return (body.versions ?? []).map(({ revision }: { revision: number }) => revision)
}

test('without a blueprint that requires caches there are none, and it says how to get some', async () => {
  expect(await ask('GET', '/api/v1/caches')).toMatchObject({
    status: 404,
    body: {
      detail: expect.stringContaining('no blueprint lists the service'),
      next: expect.any(String),
    },
  })
})

test('of several that are applied at once each gets a revision, whatever the coordinator does', async () => {
  const all = [1, 2, 3].map((at) =>
    apply('race', `"g:web:1" = { instances = 0, args = ["${at}"] }`),
  )
  const answers = await Promise.all(all)
  expect(answers.map(({ status }) => status)).toEqual([202, 202, 202])
  expect(answers.map(({ body }) => body.revision).sort()).toEqual([1, 2, 3])
  expect(await revisionsOf('race')).toEqual([1, 2, 3])
})

test('what is applied again right after it was deleted has its jars and its history', async () => {
  await apply('again')
  for (let round = 0; round < 5; round++) {
    expect((await ask('DELETE', '/api/v1/blueprints/again')).status).toBe(200)
    expect((await apply('again')).status).toBe(202)
  }
  const { body } = await apply('again')
  await expect.poll(() => revisionsOf('again')).toContain(body.revision)
  const back = await ask('POST', '/api/v1/blueprints/again/rollback', '{"revision":1}')
  expect([202, 404]).toContain(back.status)
})

test('what is not understood and what is not there are named together', async () => {
  const slices = '"g:web:1" = { memmory = 1, env = { A = "secret:none" } }\n"g:gone:1" = 0'
  const { status, body } = await apply('faulty', slices, '[routing]\n"/a" = "wep"')
  expect([status, ...body.faults.map(({ line, detail }) => `${line} ${detail}`)]).toEqual([
    422,
    expect.stringMatching(/^4 unknown key memmory/),
    expect.stringMatching(/^4 there is no secret/),
    expect.stringMatching(/^5 no repository has g:gone:1/),
    expect.stringMatching(/^7 there is no slice "wep"/),
  ])
  expect(await revisionsOf('faulty')).toEqual([])
})

test('one that is too large for its record is refused with what to do', async () => {
  const health = `/${'x'.repeat(100)}`
  const settings = `{ instances = 0, health = "${health}" }`
  const slices = Array.from({ length: 60 }, (_, at) => `"g:s${at}:1" = ${settings}`).join('\n')
  const { status, body } = await apply('large', slices)
  expect(status).toBe(422)
  expect(body.faults).toEqual([
    {
      line: 3,
      detail: expect.stringMatching(
        /^the blueprint is too large\. Its 60 slice definitions total \d+ KB.*split it into several blueprints$/,
      ),
    },
  ])
})

test('a version whose secret is gone is not gone back to', async () => {
  await ask('PUT', '/api/v1/secrets/old', 'value')
  await apply('secretive', '"g:web:1" = { instances = 0, env = { A = "secret:old" } }')
  await apply('secretive')
  await expect
    .poll(async () => (await ask('GET', '/api/v1/blueprints/secretive')).body.state)
    .toBe('healthy')
  expect((await ask('DELETE', '/api/v1/secrets/old')).status).toBe(200)
  const { status, body } = await ask('POST', '/api/v1/blueprints/secretive/rollback', '{}')
  expect([status, body.faults]).toEqual([
    422,
    [{ detail: expect.stringContaining('aether secret set old') }],
  ])
})

test('a secret that has changed is news to what uses it', async () => {
  const slices = '"g:web:1" = { instances = 0, env = { A = "secret:word" } }'
  await ask('PUT', '/api/v1/secrets/word', 'one')
  await apply('informed', slices)
  expect((await apply('informed', slices)).body.changes).toMatchObject([{ kind: 'unchanged' }])
  await ask('PUT', '/api/v1/secrets/word', 'two')
  expect((await apply('informed', slices)).body.changes).toMatchObject([{ kind: 'replaced' }])
})

test('who has set and deleted a secret is in the audit, and its value is not', async () => {
  await ask('PUT', '/api/v1/secrets/known', 'hidden')
  await ask('DELETE', '/api/v1/secrets/known')
  const { body } = await ask('GET', '/api/v1/audit?count=2')
  expect(body.entries).toMatchObject([
    { by: 'admin', action: 'delete', subject: 'secret known' },
    { by: 'admin', action: 'set', subject: 'secret known' },
  ])
  expect(JSON.stringify(body)).not.toContain('hidden')
})

test('a blueprint without slices is one', async () => {
  expect(await apply('empty', '')).toMatchObject({ status: 202, body: { slices: [] } })
  expect((await ask('DELETE', '/api/v1/blueprints/empty')).status).toBe(200)
})

test.each([
  ['GET', '/api/v1/blueprints/%zz', 400],
  ['GET', '/api/v1/blueprints//', 200],
  ['GET', '/api/v1/blueprints/%2e%2e%2frace', 404],
  ['GET', '/api/v1/blueprints/nobody/log', 404],
  ['GET', '/api/v1/blueprints/race/log?slice=wbe', 404],
  ['GET', '/api/v1/audit?count=-1', 200],
  ['POST', '/api/v1/blueprints/race/rollback', 400],
  ['PUT', '/api/v1/secrets/a%20b', 422],
])('%s %s is answered with %i', async (method, path, status) => {
  const body = method === 'GET' ? undefined : 'x'
  expect((await ask(method, path, body)).status).toBe(status)
})

test('a token for one blueprint tells nothing of others', async () => {
  await apply('mine')
  await apply('other')
  const bound = { name: 'ci', role: 'release', blueprint: 'mine', groupIds: ['g'] }
  const { body } = await ask('POST', '/api/v1/tokens', JSON.stringify(bound))
  const statusOf = async (path: string) =>
    (await ask('GET', `/api/v1/blueprints/${path}`, undefined, body.token)).status
  expect([await statusOf('mine'), await statusOf('mine/log')]).toEqual([200, 200])
  expect([await statusOf('other'), await statusOf('other/log')]).toEqual([403, 403])
})

test.each(['', '?data=true'])(
  'after a delete%s, permissions pass on only on request',
  async (query) => {
    const name = query === '' ? 'heir' : 'heiress'
    const post = (path: string, body: object) =>
      ask('POST', `/api/v1/${path}`, JSON.stringify(body))
    await post('tokens', { name, role: 'release', blueprint: name, groupIds: ['g'] })
    await post('grants', { subject: `blueprint:${name}`, action: 'read' })
    await post('grants', { subject: 'group:old', action: 'view', blueprint: name })
    expect((await apply(name)).body.notes).toContainEqual(expect.stringContaining(`token ${name}`))
    await ask('DELETE', `/api/v1/blueprints/${name}${query}`)
    const again = await ask('DELETE', `/api/v1/blueprints/${name}?data=true`)
    expect(again.status).toBe(query === '' ? 200 : 404)

    const { status, body } = await apply(name)
    expect(status).toBe(409)
    for (const text of [`token ${name}`, `read to blueprint:${name}`, 'view to group:old']) {
      expect(body.detail).toContain(text)
    }
    expect(body.next).toContain(`aether access revoke group:old view --blueprint ${name}`)
    const file = `[blueprint]\nname = "${name}"\n[slices]`
    expect((await ask('POST', '/api/v1/blueprints?inherit=true', file)).status).toBe(202)
    expect((await apply(name)).status).toBe(202)
  },
)

test.each([
  ['plain', '', false],
  ['purged', '?data=true', false],
  ['same', '?data=true', true],
])('the name %s, deleted with "%s", passes on keys and logs: %s', async (name, query, inherits) => {
  const readRecords = async () =>
    decodeRecords((await ask('GET', '/api/v1/backup/control')).body.control)
  const readCredentials = async () => {
    const records = await readRecords()
    const { record } = records.blueprints.get(name)
    const desired = { ...record.desired, requires: [{ service: 'files' }] }
    const blueprints = new Map([[name, { record: { desired } }]])
    const client = clientsOf('files', { blueprintSettings: {} }, { ...records, blueprints })[name]
    return [client.secret, client.tokenSha256, desired.slices[0].build]
  }
  const readLog = async () => {
    const headers = { Authorization: `Bearer ${token}` }
    return (await fetch(`${node.url}/api/v1/blueprints/${name}/log`, { headers })).text()
  }
  const writeLog = (number: number, text: string) => {
    const log = join(directory, 'instances', `${name}.web.1`, 'log')
    mkdirSync(log, { recursive: true })
    writeFileSync(join(log, `${number}.log`), `${formatLogHead(Date.now(), 'stdout')}${text}\n`)
  }
  await apply(name)
  const before = await readCredentials()
  const oldToken = makeInstanceToken(Buffer.from((await readRecords()).key, 'hex'), name)
  const tryOldToken = async () => (await ask('GET', '/api/v1/maps/m', undefined, oldToken)).status
  expect(await tryOldToken()).toBe(200)
  writeLog(1, 'of the first')

  await ask('DELETE', `/api/v1/blueprints/${name}${query}`)
  await expect.poll(tryOldToken).toBe(401)
  expect(await readLog()).toContain('of the first')

  const file = `[blueprint]\nname = "${name}"\n[slices]\n"g:web:1" = 0`
  const applyAgain = async () =>
    (await ask('POST', `/api/v1/blueprints?inherit=${inherits}`, file)).status
  await expect.poll(applyAgain).toBe(202)
  const after = await readCredentials()
  expect(after.map((it, index) => it === before[index])).toEqual([inherits, inherits, inherits])
  await expect.poll(tryOldToken).toBe(inherits ? 200 : 401)
  writeLog(2, 'of the second')
  const log = await readLog()
  expect([log.includes('of the first'), log.includes('of the second')]).toEqual([inherits, true])
  await applyAgain()
  expect(await readCredentials()).toEqual(after)
})

test('following a log ends when the token expires', async () => {
  await apply('followed')
  const request = JSON.stringify({ name: 'brief', role: 'admin', lifetimeMs: 4_000 })
  const { body } = await ask('POST', '/api/v1/tokens', request)
  const headers = { Authorization: `Bearer ${body.token}` }
  const log = await fetch(`${node.url}/api/v1/blueprints/followed/log?follow=true`, { headers })
  expect(log.status).toBe(200)
  await expect(log.text()).rejects.toThrow('terminated')
})

test('a starting node never says that a blueprint or a secret is missing', async () => {
  await apply('lasting')
  await ask('PUT', '/api/v1/secrets/lasting', 'value')
  await node.close(true)
  const config = readConfig({ data: directory, port: 0, host: '127.0.0.1' }, {})
  node = await openNode({ config: config.value, logger: pino({ level: 'silent' }) })
  const firstResponses = ['blueprints', 'blueprints/lasting', 'secrets'].map(async (path) => {
    for (;;) {
      const { status, body } = await ask('GET', `/api/v1/${path}`)
      if (status !== 503) return JSON.stringify(body)
    }
  })
  for (const body of await Promise.all(firstResponses)) expect(body).toContain('"name":"lasting"')
  await node.ready
  await ask('DELETE', '/api/v1/blueprints/lasting')
  await ask('DELETE', '/api/v1/secrets/lasting')
})
