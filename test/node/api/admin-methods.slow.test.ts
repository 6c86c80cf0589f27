import { pino } from 'pino'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { describedMethods } from '../../../src/node/api/admin/described-methods.ts'
import { readConfig } from '../../../src/node/config/config.ts'
import { type AetherNode, openNode } from '../../../src/node/node.ts'
import { aether } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'

const INPUT = {
  type: 'object',
  properties: {
    name: { type: 'string' },
    count: { type: 'integer' },
    tags: { type: 'array', items: { type: 'string' } },
  },
  required: ['name'],
}

/** Further methods of the repository. `wait` lasts until `release` is called or it is aborted. */
const METHODS = `{
  const method = (info, invoke) => ({
    describe: () => ({ description: 'For tests', right: 'administer', input: ${JSON.stringify(INPUT)}, output: {}, ...info }),
    invoke,
  })
  const ok = (value) => ({ ok: true, value })
  const waiting = new Map()
  const aborted = []
  slice.admin = [
    ...(slice.admin ?? []),
    method({ name: 'echo', right: 'read', readOnly: true }, async (input, { principal }) => ok({ input, by: principal.name })),
    method(
      {
        name: 'paint',
        audit: { action: 'paint', subject: 'wall {name}' },
        aliases: [{ method: 'PUT', path: '/walls/{name}', status: 201, bodyField: 'paint' }],
      },
      async (input) => (input.name === 'wet' ? { ok: false, error: { kind: 'conflict', detail: 'It is wet.' } } : ok(input)),
    ),
    method({ name: 'wait' }, ({ name }, { progress, signal }) => new Promise((resolve) => {
      progress({ message: 'waiting', done: 1, total: 2 })
      waiting.set(name, resolve)
      signal.addEventListener('abort', () => { aborted.push(name); resolve(ok({})) })
    })),
    method({ name: 'release' }, async ({ name, outcome }) => { waiting.get(name)(outcome); return ok({}) }),
    method({ name: 'calls', readOnly: true }, async () => ok({ aborted, begun: [...waiting.keys()] })),
  ]
}`

let node: AetherNode
let admin: string
let reader: string

beforeAll(async () => {
  const slices = temporaryDirectory()
  await writeServiceJar(slices, 'artifact-repo', '9.0.0', METHODS)
  const config = readConfig({ data: temporaryDirectory(), port: 0, host: '127.0.0.1' }, {}).value
  node = await openNode({ config, slices, logger: pino({ level: 'silent' }) })
  admin = (await node.ready).freshToken
  reader = (await send('POST', '/tokens', { body: { name: 'reader', role: 'read' } })).json.token
})

afterAll(() => node.close())

const OWN = '/services/artifact-repo'

function request(method, path, { body, token = admin, headers, signal } = {}) {
  return fetch(`${node.url}/api/v1${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, ...headers },
    body: body && JSON.stringify(body),
    signal,
  })
}

async function send(method, path, options) {
  const answer = await request(method, path, options)
  return { status: answer.status, allow: answer.headers.get('allow'), json: await answer.json() }
}

function cli(...args) {
  return aether(['admin', ...args], { env: { AETHER_SERVER: node.url, AETHER_TOKEN: admin } })
}

describe('an admin method', () => {
  test('gets its input and its caller, with GET too if it only reads', async () => {
    const input = { name: '7', count: 7, tags: ['a', 'b'] }
    const expected = { status: 200, json: { input, by: 'reader' } }
    expect(await send('POST', `${OWN}/echo`, { body: input, token: reader })).toMatchObject(
      expected,
    )
    const query = 'name=7&count=7&tags=a&tags=b'
    expect(await send('GET', `${OWN}/echo?${query}`, { token: reader })).toMatchObject(expected)
    expect(await send('GET', `${OWN}/paint?name=a`)).toMatchObject({ status: 405, allow: 'POST' })
  })

  test('needs its right, also at its alias', async () => {
    const options = { body: { name: 'north' }, token: reader }
    expect((await send('POST', `${OWN}/paint`, options)).status).toBe(403)
    expect((await send('PUT', '/walls/north', options)).status).toBe(403)
  })

  test('is audited when it succeeds, and has the status of its refusal when not', async () => {
    expect(await send('PUT', '/walls/a%2Fb', { body: { colour: 'red' } })).toMatchObject({
      status: 201,
      json: { name: 'a/b', paint: { colour: 'red' } },
    })
    expect(await send('PUT', '/walls/wet', { body: {} })).toMatchObject({
      status: 409,
      json: { kind: 'conflict', detail: 'It is wet.' },
    })
    const { entries } = (await send('GET', '/audit')).json
    expect(entries.filter(({ action }) => action === 'paint')).toMatchObject([
      { by: 'admin', from: '127.0.0.1', subject: 'wall a/b' },
    ])
  })

  test.each([
    ['result', { ok: true, value: { files: 2 } }, { result: { files: 2 } }],
    [
      'refusal',
      { ok: false, error: { kind: 'no-space', detail: 'Full.' } },
      { problem: { status: 507 } },
    ],
  ])('streams its progress, then its %s', async (name, outcome, last) => {
    const headers = { accept: 'application/x-ndjson' }
    const answer = await request('POST', `${OWN}/wait`, { body: { name }, headers })
    await send('POST', `${OWN}/release`, { body: { name, outcome } })
    const lines = (await answer.text()).trim().split('\n')
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([
      { progress: { message: 'waiting', done: 1, total: 2 } },
      last,
    ])
  })

  test('is aborted when its client leaves', async () => {
    const client = new AbortController()
    const headers = { accept: 'application/x-ndjson' }
    await request('POST', `${OWN}/wait`, { body: { name: 'left' }, headers, signal: client.signal })
    client.abort()
    await expect
      .poll(async () => (await send('GET', `${OWN}/calls`)).json.aborted)
      .toEqual(['left'])
  })

  test('is in the OpenAPI document with its alias', async () => {
    const { paths } = (await send('GET', '/openapi.json')).json
    const declared = { 'x-aether-right': ['administer'], 'x-aether-audit': 'paint' }
    expect(paths[`/api/v1${OWN}/paint`]).toMatchObject({ post: declared })
    expect(paths['/api/v1/walls/{name}']).toMatchObject({ put: declared })
  })

  test('of a descriptor gets only input that fits its JSON Schema', async () => {
    const send = async (name, input) => ({ ok: true, value: [name, input] })
    const [method] = describedMethods([{ name: 'set', input: INPUT }], send)
    expect(await method.invoke({ name: 'a' })).toEqual({ ok: true, value: ['set', { name: 'a' }] })
    expect(await method.invoke({ name: 'a', count: 0.5 })).toMatchObject({
      error: { kind: 'invalid', detail: expect.stringMatching(/^count: /) },
    })
  })
})

describe('aether admin', () => {
  test('lists the methods of a service with their input', async () => {
    expect((await cli('artifact-repo')).stdout).toContain(
      'echo name=<string> [count=<integer>] [tags=<array>]\n    For tests (needs read)',
    )
  })

  test('calls a method with fields and JSON', async () => {
    const args = ['echo', 'name=a=b', 'count=3', '--input', '{"tags":["x"]}']
    const { stdout } = await cli('artifact-repo', ...args)
    expect(JSON.parse(stdout).input).toEqual({ name: 'a=b', count: 3, tags: ['x'] })
  })

  test('shows progress, and a refusal that comes after it', async () => {
    const running = cli('artifact-repo', 'wait', 'name=cli')
    await expect
      .poll(async () => (await send('GET', `${OWN}/calls`)).json.begun, { timeout: 20_000 })
      .toContain('cli')
    // Its first line has been sent once that of a later call has.
    await request('POST', `${OWN}/wait`, {
      body: { name: 'later' },
      headers: { accept: 'application/x-ndjson' },
    })
    await send('POST', `${OWN}/release`, { body: { name: 'later', outcome: { ok: true } } })
    const outcome = { ok: false, error: { kind: 'no-space', detail: 'Full.', next: 'Free some.' } }
    await send('POST', `${OWN}/release`, { body: { name: 'cli', outcome } })
    const { exitCode, stderr } = await running
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/^waiting: 1 of 2\n.*Full\..*Free some\./s)
  })

  test.each([
    [['nothing'], "There is no service 'nothing'; available services: artifact-repo"],
    [['artifact-repo', 'eccho'], 'Did you mean echo?'],
    [['artifact-repo', 'echo', 'name'], 'Usage: aether admin artifact-repo echo name=<string>'],
    [['artifact-repo', 'echo', '--input', '[]'], '--input is not a JSON object'],
  ])('explains what is wrong with %j', async (args, message) => {
    const { exitCode, stderr } = await cli(...args)
    expect(exitCode).not.toBe(0)
    expect(stderr).toContain(message)
  })
})
