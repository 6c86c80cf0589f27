import { readFileSync } from 'node:fs'
import { pino } from 'pino'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { type AetherNode, openNode } from '../../../src/node/node.ts'
import { writeJar } from '../../cli/fixture.ts'
import { head, Wire } from '../../maven/protocol/client.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { DocumentedApi } from './documented-api.ts'
import { useRepository } from './repository-scenario.ts'

const FOR_ADMINISTRATORS = /administer|read|deploy|delete|release/

let node: AetherNode
let token: string
let api: DocumentedApi

function open(): Promise<AetherNode> {
  const config = readConfig({ data: temporaryDirectory(), port: 0, host: '127.0.0.1' }, {}).value
  return openNode({ config, logger: pino({ level: 'silent' }) })
}

beforeAll(async () => {
  node = await open()
  token = (await node.ready).freshToken
  api = await DocumentedApi.open(node.url, token)
})

afterAll(() => node.close(true))

function raw(method: string, path: string, body?: string | Buffer, as = token) {
  return fetch(node.url + path, { method, headers: { authorization: `Bearer ${as}` }, body })
}

describe('the OpenAPI document', () => {
  test('has a unique id, a right and its path parameters for each operation', () => {
    const ids = api.operations.map(({ operationId }) => operationId)
    expect(ids.length).toBeGreaterThan(80)
    expect([...new Set(ids)]).toEqual(ids)
    for (const { path, parameters, 'x-aether-right': rights } of api.operations) {
      const declared = parameters.filter((it) => it.in === 'path').map(({ name }) => `{${name}}`)
      expect(declared, path).toEqual(path.match(/\{.*?\}/g) ?? [])
      expect(rights, path).not.toHaveLength(0)
    }
  })

  test('describes the answer of each GET that needs no input', async () => {
    const plain = api.operations.filter(({ method, parameters, responses, ...operation }) => {
      const isForAdministrator = FOR_ADMINISTRATORS.test(operation['x-aether-right'])
      const needsInput = parameters.some(({ required }) => required)
      return method === 'GET' && '200' in responses && isForAdministrator && !needsInput
    })
    expect(plain.length).toBeGreaterThan(20)
    for (const { path } of plain) {
      // Some are refused here: there are no caches, for instance.
      const { status } = await raw('GET', `/api/v1${path}`)
      expect(status, path).not.toBe(500)
      await api.send(`GET ${path}`, { status })
    }
  })

  test('describes the answers about blueprints, secrets and services', async () => {
    const manifest = 'Manifest-Version: 1.0\nSlice-Artifact: g:web:1\nSlice-Main: main.mjs\n\n'
    const files = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': 'export default {}' }
    const jar = readFileSync(await writeJar(temporaryDirectory(), 'web.jar', files))
    await raw('PUT', '/repository/releases/g/web/1/web-1.jar', jar)
    const file = (memory: string) =>
      `[blueprint]\nname = "shop"\n[slices]\n"g:web:1" = { instances = 0, memory = "${memory}" }`
    await api.send('POST /blueprints?dry-run=true', { body: file('64MB'), status: 200 })
    await api.send('POST /blueprints', { body: file('64MB'), status: 202 })
    await api.send('POST /blueprints', { body: file('much'), status: 422 })
    await api.send('GET /blueprints')
    await api.send('GET /blueprints/shop')
    await api.send('GET /blueprints/shop/history')
    await api.send('GET /blueprints/shop/log')
    await api.send('DELETE /blueprints/shop?data=true')
    await api.send('PUT /secrets/password', { body: 'secret' })
    await api.send('GET /secrets')
    await api.send('DELETE /secrets/password')
    await api.send('GET /services/artifact-repo/methods')
    await api.send('PUT /services/nothing', { body: { version: '1' }, status: 404 })
    await api.send('GET /audit?count=100')
  })

  test('describes the answers about tokens, stores, calls and backups', async () => {
    await api.send('POST /tokens', { body: { name: 'ci', role: 'deploy' }, status: 201 })
    await api.send('POST /tokens', { body: { name: 'ci', role: 'deploy' }, status: 409 })
    await api.send('DELETE /tokens/ci')
    for (const key of ['/control/user/a', '/map/user/a/b/c']) {
      await api.send(`PUT ${key}`, { body: 'value' })
      expect(await api.send(`GET ${key}`)).toBe('value')
      await api.send(`DELETE ${key}`)
    }
    await api.send('POST /call/artifact-repo/exists', { body: { artifact: 'g:a:1' } })
    const { lease } = await api.send('POST /backup/lease')
    await api.send(`PUT /backup/lease?lease=${lease}`)
    await api.send('GET /backup/page?group=records&partition=0')
    await api.send(`DELETE /backup/lease?lease=${lease}`)
  })

  test('describes the answers of the repository', () => useRepository(api, node.url, token))
})

describe('a request that fits no route', () => {
  test.each([
    ['GET /api/v1/nothing', 404, '/api/v1/cluster, '],
    ['GET /api/v1/mirror/nothing', 404, 'Available paths: /api/v1/mirror/checksums, '],
    ['DELETE /api/v1/status', 405, 'This endpoint accepts GET, HEAD.'],
    ['PUT /api/v1/repositories', 405, 'This endpoint accepts GET, HEAD, POST, PATCH.'],
    ['DELETE /api/v1/repositories/%ff', 400, 'not percent-encoded'],
    ['GET /api/v1/backup/page?group=none', 400, 'group: '],
  ])('%s is answered with %i and what would fit', async (line, status, detail) => {
    const [method, path] = line.split(' ')
    const problem = await (await raw(method, path)).json()
    expect(problem).toMatchObject({ status, detail: expect.stringContaining(detail) })
  })

  test('with a body of the wrong shape is refused by each route that takes JSON', async () => {
    const bodies = ['{', '7', '"text"', '[[]]', '{"name":{"__proto__":[]},"target":7}']
    const strict = api.operations.filter(({ requestBody, 'x-aether-right': rights }) => {
      const name = requestBody?.content['application/json']?.schema?.$ref.split('/').at(-1)
      return (
        api.document.components.schemas[name]?.required?.length > 0 &&
        FOR_ADMINISTRATORS.test(rights)
      )
    })
    expect(strict.length).toBeGreaterThan(20)
    // Services in their own processes do not run here.
    for (const { method, path } of strict.filter(
      (it) => !/^\/services\/(?!artifact|\{)/.test(it.path),
    )) {
      for (const body of bodies) {
        const answer = await raw(method, `/api/v1${path.replace(/\{\w+\}/g, 'x')}`, body)
        expect(answer.status, `${method} ${path} ${body}: ${await answer.text()}`).toBe(400)
      }
    }
  })

  test('learns nothing about routes that its sender may not use', async () => {
    const body = { name: 'reader', role: 'read' }
    const reader = (await api.send('POST /tokens', { body })).token
    for (const path of ['secrets', 'secrets/a/b', 'backup/nothing']) {
      expect((await raw('PATCH', `/api/v1/${path}`, '{}', reader)).status, path).toBe(403)
    }
  })

  test.each([
    ['POST /api/v1/tokens', 100, 2],
    ['POST /api/v1/tokens', 400, 1_000_000],
    ['POST /api/v1/repositories', 100, 2],
    ['POST /api/v1/repositories', 400, 1_000_000],
    ['PUT /api/v1/mirror/parts', 100, 1_000_000],
    ['PUT /api/v1/nothing', 404, 2],
  ])('%s gets %i before it sends %i bytes', async (line, status, length) => {
    const wire = await Wire.connect(Number(new URL(node.url).port))
    const headers = [`Authorization: Bearer ${token}`, `Content-Length: ${length}`]
    await wire.write(head(line, ...headers, 'Expect: 100-continue'))
    expect((await wire.answer())?.status).toBe(status)
    wire.destroy()
  })
})
