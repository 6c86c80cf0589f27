import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Actor, pomPath, startCompany } from '../../node/access/fixture.ts'
import { Upstream } from '../../support/fixture/upstream.ts'

const [FIRST, SECOND] = [pomPath('org.lib:lib:1'), pomPath('org.lib:lib:2')]
const LIST = 'org/lib/lib/maven-metadata.xml'

let admin: Actor
let anonymous: Actor
let upstream: Upstream

beforeAll(async () => {
  ;({ admin, anonymous } = await startCompany())
  upstream = await Upstream.start()
  for (const [server, version] of [
    ['old', 1],
    ['twin', 1],
    ['new', 2],
  ]) {
    upstream.answer(`${server}/${pomPath(`org.lib:lib:${version}`)}`, {
      body: '<project></project>',
    })
    upstream.stream(`${server}/${LIST}`, ({ headers }, response) => {
      response.writeHead(headers['if-none-match'] ? 304 : 200, { etag: '"1"' })
      response.end(`<metadata><groupId>org.lib</groupId><artifactId>lib</artifactId>
        <versioning><versions><version>${version}</version></versions></versioning></metadata>`)
    })
  }
}, 60_000)

afterAll(() => upstream.close())

async function addFilledProxy(name) {
  expect(await warningsOf(`repo add ${name} --url ${upstream.url}/old`)).toBe('')
  for (const path of [FIRST, LIST]) expect(await admin.status(`${name}/${path}`)).toBe(200)
}

async function warningsOf(command, exitCode = 0) {
  const ran = await admin.run(command)
  expect(ran.exitCode, ran.stderr).toBe(exitCode)
  return ran.stderr
}

async function followAdvice(text) {
  for (const [, command] of text.matchAll(/: aether (.*)/g)) await admin.ok(command)
}

test.each([
  ['an artifact', pomPath('com.acme:app:1')],
  ['a site', 'book/index.html'],
  ['a plugin of sbt', 'com/acme/tool_2.12_1.0/1.3/tool-1.3.jar'],
  ['a file in its root', 'notes.txt'],
])(
  'a repository with %s is not removed, and the next one does not get its trash',
  async (_, path) => {
    expect(await warningsOf('repo add tools --type hosted')).toBe('')
    expect((await admin.send('PUT', `tools/${path}`, '<project/>')).status).toBe(201)
    expect(await warningsOf('repo remove tools', 1)).toContain(path)
    await admin.send('DELETE', `tools/${path}`)
    expect(await warningsOf('repo remove tools')).toContain('The trash has 1 file')
    expect(await warningsOf('repo add tools --type hosted', 1)).toContain('The trash has 1 file')
    await followAdvice(await warningsOf('repo add tools --type hosted --inherit'))
    expect(await warningsOf('repo remove tools')).toBe('')
  },
)

test("a hosted repository gets a removed proxy's name only once its copies are evicted", async () => {
  await addFilledProxy('vendor')
  expect(await warningsOf('repo remove vendor')).toContain('aether repo evict vendor')
  await followAdvice(await warningsOf('repo add vendor --type hosted', 1))
  expect(await warningsOf('repo add vendor --type hosted')).toBe('')
  for (const path of [FIRST, LIST]) expect(await admin.status(`vendor/${path}`)).toBe(404)
  expect(await admin.audit()).toContain('admin evict repository vendor')
})

test.each(['set', 'add'])(
  'after repo %s with another URL lists are new, and copies announced',
  async (verb) => {
    const name = `moved-by-${verb}`
    await addFilledProxy(name)
    const command = `repo ${verb} ${name} --url ${upstream.url}/new`
    if (verb === 'add') {
      await admin.ok(`repo remove ${name}`)
      expect(await warningsOf(command, 1)).toContain(`cached from ${upstream.url}/old`)
    }
    const warnings = await warningsOf(verb === 'add' ? `${command} --inherit` : command)
    for (const path of [FIRST, SECOND]) expect(await admin.status(`${name}/${path}`)).toBe(200)
    expect((await admin.get(`${name}/${LIST}`)).text).toContain('<version>2<')
    await followAdvice(warnings)
    expect(await admin.status(`${name}/${FIRST}`)).toBe(404)
    expect(await warningsOf(`repo set ${name} --offline`)).toBe('')
    expect(await admin.status(`${name}/${SECOND}`)).toBe(200)
  },
)

test('a new upstream is asked once for an equal list, and ends a list that it lacks', async () => {
  await admin.ok(`repo add lists --url ${upstream.url}/old`)
  expect(await admin.status(`lists/${LIST}`)).toBe(200)
  await admin.ok(`repo set lists --url ${upstream.url}/twin`)
  for (const _ of [1, 2]) expect(await admin.status(`lists/${LIST}`)).toBe(200)
  expect(upstream.requests.filter(({ path }) => path.endsWith(`twin/${LIST}`))).toHaveLength(1)
  await admin.ok(`repo set lists --url ${upstream.url}/empty`)
  expect(await admin.status(`lists/${LIST}`)).toBe(404)
})

test('evict takes nothing of a hosted repository, nor all of a proxy in use', async () => {
  await addFilledProxy('used')
  expect((await admin.run('repo evict used')).stderr).toContain('--from')
  expect((await admin.run('repo evict releases')).stderr).toContain('Only proxies')
  expect(await admin.json(`repo evict used --from ${upstream.url}/old/`)).toMatchObject({
    files: 2,
  })
})

test.each(['--type hosted', '--size 5MB'])(
  'repo add %s inherits the rights on its name only on request',
  async (flags) => {
    await admin.ok('repo add open --type hosted')
    await admin.ok('grant anonymous read --repository open')
    await admin.ok('grant authenticated deploy --repository open --group com.acme')
    await admin.ok('grant authenticated read --repository open --artifact org.lib:lib')
    await admin.createToken('ci --role deploy --repository open')
    await admin.ok(`trust add shop --issuer ${upstream.url} --claim sub=shop --repository open`)
    expect((await admin.json('repo remove open')).warnings).toHaveLength(5)
    expect(await warningsOf(`repo add open ${flags}`, 1)).toMatch(
      /to anonymous.*token ci.*--inherit/s,
    )
    expect(await admin.ok('repo list')).not.toMatch(/^open /m)
    await followAdvice(await warningsOf(`repo add open ${flags} --inherit`))
    expect(await anonymous.status(`open/${FIRST}`)).toBe(401)
    expect(await admin.json('repo remove open')).toEqual({ name: 'open' })
  },
)

test('config apply changes nothing if a name is refused, and tells what was taken over', async () => {
  for (const name of ['first', 'second']) await addFilledProxy(name)
  await admin.ok('repo remove second')
  const file = `repositories.first = { type = "proxy", url = "${upstream.url}/new" }
    repositories.second = { type = "hosted", versions = "any" }`
  writeFileSync(join(admin.home, 'company.toml'), file)
  const refusal = await warningsOf('config apply company.toml', 1)
  expect(refusal).toContain('aether repo evict second')
  expect(await admin.status(`first/${SECOND}`)).toBe(404)
  await followAdvice(refusal)
  expect((await admin.run('config plan company.toml')).stdout).toContain('repo evict first --from')
  const warnings = await warningsOf('config apply company.toml')
  expect(warnings).toContain('aether repo evict first --from')
  await followAdvice(warnings)
})

test('config apply lets a new repository inherit only on request', async () => {
  await admin.ok('repo add reused --type hosted')
  await admin.ok('grant anonymous read --repository reused')
  await admin.ok('repo remove reused')
  const file = 'blocks."g:a" = "old"\nrepositories.reused = { type = "hosted", versions = "any" }'
  writeFileSync(join(admin.home, 'reuse.toml'), file)
  expect(await warningsOf('config apply reuse.toml', 1)).toMatch(/to anonymous.*--inherit/s)
  expect(await admin.ok('block list')).not.toContain('g:a')
  await admin.ok('config apply reuse.toml --inherit')
  expect(await anonymous.status(`reused/${FIRST}`)).toBe(404)
})

test('a repository that is made anew with --no-public is no member any more', async () => {
  await admin.ok('repo add staging --type hosted')
  await admin.ok('repo remove staging')
  expect(await admin.ok('repo add staging --type hosted --no-public')).toContain(
    'not in the public group',
  )
  expect(await admin.deploy('com.acme:staged:1', 'staging')).toBe(201)
  expect(await admin.status(`public/${pomPath('com.acme:staged:1')}`)).toBe(404)
})

test('a proxy is refused the name of deployed files that aether.toml no longer declares', async () => {
  const before = await startCompany('[repositories.libs]\ntype = "hosted"\nversions = "any"')
  await before.admin.deploy('com.acme:app:1', 'libs')
  await before.server.terminate()
  const { server } = await startCompany('', { data: before.server.data })
  const after = before.admin.at(server.url)
  expect((await after.run(`repo add libs --url ${upstream.url}`)).stderr).toContain(
    'its deployed files were kept',
  )
  expect(await after.json('repo evict libs')).toEqual({ files: 0, bytes: 0 })
  expect((await after.run('repo add libs --type hosted')).exitCode).toBe(1)
  expect((await after.json('repo add libs --type hosted --inherit')).warnings).toHaveLength(1)
  expect(await after.status(`libs/${pomPath('com.acme:app:1')}`)).toBe(200)
}, 60_000)
