import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { IMPOSSIBLE_PATH } from '../../../../src/maven/proxy/upstream-probe.ts'
import { file } from '../../../maven/proxy/proxy-fixture.ts'
import { type Actor, pomPath, startCompany } from '../../../node/access/fixture.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'

const LIB = 'org.lib:lib:1'
const POM = pomPath(LIB)
const TLS = join(import.meta.dirname, '../../../support/fixture/tls/localhost')

let upstream: Upstream
let secure: Upstream
let admin: Actor
let reader: Actor
let closed: string

beforeAll(async () => {
  upstream = await Upstream.start()
  secure = await Upstream.start({
    key: readFileSync(`${TLS}.key`),
    cert: readFileSync(`${TLS}.pem`),
  })
  closed = `http://127.0.0.1:${await freePort()}`
  admin = (await startCompany()).admin
  reader = await admin.createToken('reader --role read')
})

afterAll(() => Promise.all([upstream.close(), secure.close()]))

function add(name, flags = '') {
  return admin.ok(`repo add ${name} --url ${upstream.url}/${name} ${flags}`.trim(), 'secret')
}

function responding(status) {
  upstream.answer(`${status}/${IMPOSSIBLE_PATH}`, { status })
  return `${upstream.url}/${status}`
}

test.each([
  ['unknown-ca', 'tls', () => secure.url],
  ['no-tls', 'tls', () => upstream.url.replace('http:', 'https:')],
  ['proxy-down', 'proxy', () => `${secure.url} --http-proxy ${closed}`],
  ['proxy-password', 'proxy', () => responding(407)],
  ['wrong-password', 'password', () => `${responding(401)} --username ci --password`],
  ['sign-in-page', 'password', () => responding(203)],
  ['closed-port', 'connection', () => closed],
  ['overloaded', 'response', () => responding(503)],
])('%s is added with a warning whose cause is %s', async (name, cause, flags) => {
  const added = await admin.run(`repo add ${name} --json --url ${flags()}`, 'secret')
  expect(added.exitCode).toBe(0)
  expect(JSON.parse(added.stdout).upstreamTest).toMatchObject({ result: 'failed', cause })
  expect(added.stderr).toMatch(new RegExp(`warning: ${name}: .* failed .*aether repo set ${name}`))
  expect((await admin.run(`repo test ${name}`)).exitCode).toBe(1)
  await admin.ok(`repo remove ${name}`)
})

test('a failed test stays in the status until one succeeds, without the path of the URL', async () => {
  upstream.answer(`key-1234/${IMPOSSIBLE_PATH}`, { status: 401 })
  await admin.ok(`repo add keyed --url ${upstream.url}/key-1234 --username ci --password`, 'wrong')
  const status = async () =>
    (await reader.json('repo status')).remotes.find(({ name }) => name === 'keyed')
  expect(await status()).toMatchObject({ isFailing: true, errors: [{ cause: 'password' }] })
  expect(JSON.stringify(await status())).not.toContain('key-1234')
  upstream.answer(`key-1234/${IMPOSSIBLE_PATH}`, { status: 404 })
  await admin.ok('repo test keyed')
  expect((await status()).isFailing).toBeUndefined()
  await admin.ok('repo remove keyed')
})

test('a token that cannot be sent in a header is reported as a credential problem', async () => {
  const flags = `--url ${upstream.url}/token --bearer --password`
  const added = await admin.run(`repo add bad-token --json ${flags}`, 'sécret')
  expect(JSON.parse(added.stdout).upstreamTest).toMatchObject({
    result: 'failed',
    cause: 'password',
  })
  await admin.ok('repo remove bad-token')
})

test('an offline proxy is tested only once it is online', async () => {
  await add('closed', '--offline')
  expect((await admin.run('repo test closed')).stderr).toContain('--no-offline')
  expect(upstream.requests.filter(({ path }) => path.startsWith('closed/'))).toEqual([])
  await admin.ok('repo set closed --no-offline')
  expect(await admin.ok('repo test closed')).toContain('is reachable')
})

test.each([
  ['missing', { status: 404 }, 404],
  ['limited', { status: 429, headers: { 'Retry-After': '1800' } }, 503],
])('after a reset, a file that was %s is requested at once', async (name, reply, status) => {
  await add(name)
  upstream.answer(`${name}/${POM}`, reply)
  await reader.get(`${name}/${POM}`)
  upstream.answer(`${name}/${POM}`, file('<project/>'))
  expect(await reader.status(`${name}/${POM}`)).toBe(status)
  await admin.ok(`repo reset ${name}`)
  expect(await reader.status(`${name}/${POM}`)).toBe(200)
  expect((await admin.run('repo reset releases')).stderr).toContain('Only proxies')
})

test.each([
  ['anonymous', '', true],
  ['private', '--username ci --password', false],
])(
  'the explanation of the %s upstream reaches those who may see it',
  async (name, flags, isPublic) => {
    await add(name, flags)
    const message = `Quarantined by the ${isPublic ? 'open' : 'closed'} server`
    upstream.answer(`${name}/${POM}`, { status: 403, body: JSON.stringify({ message }) })
    const headers = { Authorization: `Bearer ${reader.token}` }
    const response = await fetch(`${reader.url}/repository/${name}/${POM}`, { headers })
    expect(response.statusText.includes(message)).toBe(isPublic)
    expect((await response.text()).includes(message)).toBe(isPublic)
    const why = `why ${LIB} --repository ${name}`
    for (const command of [why, 'repo status']) {
      expect(await admin.ok(command)).toContain(message)
      expect((await reader.ok(`${command} --json`)).includes(message)).toBe(isPublic)
    }
    expect((await reader.get('/api/v1/mirror/remotes')).text.includes(message)).toBe(isPublic)
    upstream.answer(`${name}/${POM}`, file('<project/>'))
    await reader.get(`${name}/${POM}`)
    await expect.poll(() => admin.ok(why)).not.toContain(message)
  },
)

test("Nexus's version policy, which it names in the status line, means a missing file", async () => {
  await add('nexus')
  const phrase = 'Repository version policy: SNAPSHOT does not allow version: 1'
  upstream.stream(`nexus/${POM}`, (_, response) => void response.writeHead(400, phrase).end())
  expect(await reader.status(`nexus/${POM}`)).toBe(404)
})

test("a redirect obeys the other proxy's rules, and never gets its password", async () => {
  await add('target', '--deny org.lib --username ci --password')
  await add('portal')
  const Location = `${upstream.url}/target/${POM}`
  upstream.answer(`portal/${POM}`, { status: 303, headers: { Location } })
  upstream.answer(`target/${POM}`, file('<project/>'))
  expect(await reader.get(`portal/${POM}`)).toMatchObject({
    status: 403,
    text: expect.stringContaining("on the proxy's deny list"),
  })
  await admin.ok('repo set target --deny org.other')
  expect(await reader.status(`portal/${POM}`)).toBe(200)
  const sent = upstream.requests.filter(({ path }) => path === `target/${POM}`)
  expect(sent.map(({ headers }) => headers.authorization)).toEqual([undefined])
})
