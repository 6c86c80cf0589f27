/** `aether config` against real nodes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { metadataNaming } from '../../../maven/protocol/client.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Publisher, Side } from '../mirror/sides.ts'

const cwd = temporaryDirectory()
const SECRETS = { VENDOR_PASSWORD: 'open sesame', CHAT_WEBHOOK: 'http://127.0.0.1:9/t0ken' }

let node: Side
let empty: string

beforeAll(async () => {
  node = await Side.start()
  empty = await exported()
})

afterAll(() => node.stop())

async function exported() {
  return (await node.run(['config', 'export'])).stdout
}

function config(command: string, text: string | Buffer, env = {}, options = {}) {
  writeFileSync(join(cwd, 'a.toml'), text)
  return node.run(['config', ...command.split(' '), 'a.toml'], { cwd, env, ...options })
}

async function reset() {
  expect(await config('apply --prune', empty)).toMatchObject({ exitCode: 0 })
  expect(await exported()).toBe(empty)
}

async function run(line: string, stdin?: string) {
  const { exitCode, stderr } = await node.run(line.split(' '), { stdin, cwd })
  expect(exitCode, stderr).toBe(0)
}

test("a new public proxy takes Central's rules, unless a flag or a file decides", async () => {
  await reset()
  const url = '--url http://127.0.0.1:9/m2 --offline'
  await run(`repo add central ${url} --min-age 7d --refuse critical`)
  const add = async (line: string, ...more: string[]) => {
    const { minAge, refuse } = await node.json(...`repo add ${line} ${url}`.split(' '), ...more)
    return [minAge, refuse]
  }
  expect(await add('central-mirror')).toEqual(['7d', ['critical']])
  expect(await add('portal', '--exclusive', '', '--min-age', '1d')).toEqual(['1d', ['critical']])
  expect(await add('loose', '--exclusive', '', '--refuse', '')).toEqual(['7d', undefined])
  for (const line of [
    'in-house',
    'partner --exclusive com.partner',
    'paid-central --username me --password-variable PAID',
  ]) {
    expect(await add(line), line).toEqual([undefined, undefined])
  }
  const file = '[repositories.far-central]\ntype = "proxy"\nurl = "http://127.0.0.1:9/far"\n'
  expect(await config('apply', file)).toMatchObject({ exitCode: 0 })
  const { repositories } = await node.json('repo', 'list')
  expect(repositories.find(({ name }) => name === 'far-central')).not.toHaveProperty('minAge')
})

const TRUST =
  'trust add shop --issuer https://ci.example.com --claim project_path=acme/shop --role deploy'

test('an export without secrets, applied to an empty server, exports the same text', async () => {
  await reset()
  writeFileSync(join(cwd, 'ca.pem'), readFileSync('test/support/fixture/tls/authority.pem'))
  await run('repo add staging --type hosted --quota 50GB --keep-versions 3 --keep-used 4w')
  const login = '--username me --password --certificate-authority ca.pem'
  await run(`repo add vendor --url http://127.0.0.1:9/m2 --deny com.acme ${login}`, 'open sesame')
  await run('repo add inner --members staging,vendor')
  await run('repo add all --members inner,releases')
  await run('repo set public --members releases,vendor')
  await run('repo set snapshots --snapshot-builds-max 5')
  await run('block org.lib:lib:[1,2) --reason CVE-2024-1')
  await run(`${TRUST} --repository staging --group com.acme`)
  await run('grant trust:shop read --repository vendor')
  await run('grant trust:shop read --repository releases')
  await run('grant group:ops admin')
  await run('grant anonymous read --artifact com.acme:parent')
  await run(`webhook add chat ${SECRETS.CHAT_WEBHOOK} --event deploy`)
  const text = await exported()
  expect(text).not.toMatch(/sesame|t0ken|whsec/)
  expect(text).toContain('quota = "50GB"')
  expect(text).toContain('BEGIN CERTIFICATE')
  expect(await config('plan --prune', text, SECRETS)).toMatchObject({ exitCode: 0 })
  const moved = await config('plan', text, { CHAT_WEBHOOK: 'http://127.0.0.1:9/other' })
  expect(moved).toMatchObject({ exitCode: 4, stdout: expect.stringContaining('webhook chat') })

  await reset()
  expect((await config('plan', text)).exitCode).toBe(4)
  const withoutSecrets = await config('apply', text)
  expect(withoutSecrets.stderr).toMatch(/VENDOR_PASSWORD is not set\n.*CHAT_WEBHOOK is not set/)
  expect(await exported()).toBe(empty)
  const applied = await config('apply', text, SECRETS, { isStdoutTTY: true })
  expect(applied.stdout).toContain('webhook chat, shown only once: whsec_')
  expect(applied.stdout + applied.stderr).not.toMatch(/sesame|t0ken/)
  expect(await exported()).toBe(text)
  expect((await node.run(['audit'])).stdout).toMatch(/admin .*add .*repository vendor/)

  await run('repo set --all --offline')
  expect(await exported()).toBe(text)
  await run('repo set --all --no-offline')
  const asSavedOnWindows = Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')
  expect((await config('plan', asSavedOnWindows)).exitCode).toBe(0)
})

test("a webhook's secret goes only to a terminal or into JSON, never to stderr", async () => {
  await reset()
  const file = (path: string) =>
    `[repositories.own]\ntype = "hosted"\nversions = "release"\n[webhooks.chat]\nurl = "http://127.0.0.1:9/${path}"\n`
  const refused = await config('apply', file('a'), {}, { isTTY: true })
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/chat.*--json/) })
  expect(await exported()).toBe(empty)

  const applied = await config('apply --json', file('a'))
  expect(JSON.parse(applied.stdout).signingSecrets.chat).toMatch(/^whsec_/)
  expect((await config('apply', file('a'))).exitCode).toBe(0)
  expect((await config('apply', file('b'))).exitCode).toBe(1)
  expect((await config('plan', file('a'))).exitCode).toBe(0)

  // The server rejects this many webhooks, after it has added some.
  const many = Array.from(
    { length: 101 },
    (_, at) => `[webhooks.w${at}]\nurl = "http://127.0.0.1:9"`,
  )
  const interrupted = await config('apply --json', many.join('\n'))
  expect(interrupted.exitCode).toBe(1)
  expect(JSON.parse(interrupted.stdout).signingSecrets.w0).toMatch(/^whsec_/)
  expect(applied.stderr + interrupted.stderr).not.toContain('whsec_')
  await reset()
})

test('names all faults with their lines, and changes nothing', async () => {
  await reset()
  const lines = [
    '[repositories.fine]\ntype = "hosted"\nversions = "any"',
    '[repositories.a]\ntype = "hosted"\nversions = "any"\nkeep_version = 3\nquota = "much"',
    '[repositories.b]\ntype = "group"\nmembers = ["a", "nowhere"]',
    '[repositories.c]\ntype = "proxy"\nurl = "http://me:hunter2@127.0.0.1:9"\npassword = "hunter2"',
    '[repositories.releases]\ntype = "group"\nmembers = ["fine"]',
    '[blocks]\n"org.lib" = "why"',
    '[[grants]]\nsubject = "token:gone"\naction = "read"',
    '[[grants]]\nsubject = "anonymous"\naction = "admin"',
    '[[grants]]\nsubject = "anonymous"\naction = "read"\nrepositories = ["public"]',
    '[trust.all]\nissuer = "https://gitlab.com"\naudience = "a"\nrole = "read"\nclaims = {ref = "a"}',
    '[webhoks.a]',
  ]
  const { exitCode, stderr } = await config('apply', lines.join('\n'))
  expect(exitCode).toBe(1)
  const found = [...stderr.matchAll(/a\.toml:(\d+): (.*)/g)].map(([, at, text]) => `${at} ${text}`)
  const expected = [
    /^7 .*did you mean keep_versions/,
    /^8 .*must be a size/,
    /^9 .*includes nowhere, which does not exist/,
    /^14 .*without a username/,
    /^15 .*passwords are not allowed/,
    /^16 .*its type cannot be changed/,
    /^20 .*cannot be blocked/,
    /^21 .*aether token create gone/,
    /^24 .*be granted administrator permissions/,
    /^27 .*public is a group/,
    /^31 .*other people's jobs/,
    /^36 .*did you mean webhooks/,
  ]
  expect(found).toEqual(expected.map((pattern) => expect.stringMatching(pattern)))
  expect(stderr).not.toContain('hunter2')
  expect(await exported()).toBe(empty)
  expect((await config('apply --prune', '# nothing')).stderr).toContain(
    'the file contains no configuration',
  )
})

test('shows what a rule would take, and deletes no artifact', async () => {
  await reset()
  await run('repo add old --type hosted')
  for (const version of ['1', '2', '3']) {
    await node.client.put(`old/g/a/${version}/a-${version}.pom`, '<project/>')
    await node.client.put('old/g/a/maven-metadata.xml', metadataNaming(version))
  }
  const rule = '[repositories.old]\ntype = "hosted"\nversions = "any"\nkeep_versions = 2'
  for (const command of ['plan', 'apply']) {
    expect((await config(command, rule)).stdout).toMatch(/would move 1 version .*\n +g:a:1\n/)
  }
  expect((await config('apply --prune', empty)).stderr).toMatch(/old .* has artifacts/)
  expect(await node.get('g/a/1/a-1.pom', 'old')).toBe('<project/>')
  await run('delete g:a --repository old --purge')
})

test('a changed trust rule keeps its grants, and only --prune counts others as drift', async () => {
  await reset()
  await run(TRUST)
  const text = (await exported()).replace('acme/shop', 'acme/web')
  await run('grant trust:shop read --repository releases')
  expect((await config('apply', text)).stdout).toContain('(--prune removes them): 1 grant')
  expect((await node.json('access', 'list')).grants).toHaveLength(1)
  expect((await config('plan', text)).exitCode).toBe(0)
  expect((await config('plan --prune', text)).exitCode).toBe(4)
})

const STAGING = '[repositories.staging]\ntype = "hosted"\nversions = "release"\n'

test('shows that a repository joins public and leaves it, and who cannot read it there', async () => {
  await reset()
  for (const name of ['releases', 'snapshots'])
    await run(`grant anonymous read --repository ${name}`)
  const keptOut = `${STAGING}[repositories.public]\ntype = "group"\nmembers = ["releases", "snapshots"]`
  expect((await config('plan', keptOut)).stdout).not.toContain('public')
  const unread =
    'cannot read staging, but can read the other repositories in the group public. To grant access: aether grant anonymous read --repository staging'
  for (const command of ['plan', 'apply']) {
    const { stdout } = await config(command, STAGING)
    expect(stdout).toContain('The repository is added to the public group before the proxies')
    expect(stdout).toContain(unread)
  }
  await run('grant anonymous read --repository staging')
  const { stdout } = await config('plan --prune', '[blocks]\n"g:a" = "old"')
  expect(stdout).toContain('The repository is removed from the public group')
  expect(stdout).not.toContain('can inherit it')
  const added = await node.run('repo add later --type hosted'.split(' '))
  expect(added.stderr).toContain('aether grant anonymous read --repository later')
})

test('shows the rights that a name brings along, limits that delete, and idle settings', async () => {
  await reset()
  await run('repo add staging --type hosted')
  await run('grant group:old deploy --repository staging')
  await run('repo remove staging')
  const snapshots = '[repositories.snapshots]\ntype = "hosted"\nversions = "snapshot"\n'
  const text = `${STAGING}cleanup_include = ["g"]\n${snapshots}snapshot_builds_max = 3`
  const { stdout } = await config('plan', text)
  expect(stdout).toContain('The grant of deploy to group:old still applies')
  expect(stdout).toContain('has no effect without a rule')
  expect(stdout).toContain('all but its newest 3 builds go to the trash')
})

test('warns of a variable where none is replaced, with its line', async () => {
  await reset()
  const vendor = `[repositories.vendor]\ntype = "proxy"\nurl = "http://127.0.0.1:9/m2"\n`
  const login = `username = "\${VENDOR_USER}"\npassword = "\${VENDOR_PASSWORD}"\n`
  const hooks = `[webhooks.a]\nurl = "\${CHAT_WEBHOOK}"\n[webhooks.b]\nurl = "http://127.0.0.1:9/\${KEY}"`
  const { stderr, exitCode } = await config('plan', vendor + login + hooks)
  expect(exitCode).toBe(4)
  expect(stderr.trim().split('\n')).toEqual([
    expect.stringContaining('a.toml:4: repositories.vendor: username is used literally'),
    expect.stringContaining('a.toml:9: webhooks.b: url is used literally'),
  ])
})

test('apply stores a new password, and keeps the stored one if its variable is not set', async () => {
  await reset()
  const { upstream } = await Publisher.start()
  onTestFinished(() => upstream.close())
  const login = `username = "me"\npassword = "\${VENDOR_PASSWORD}"\n`
  const text = `[repositories.vendor]\ntype = "proxy"\nurl = "${upstream.url}"\n${login}`
  await config('apply', text, { VENDOR_PASSWORD: 'old' })
  const rotated = await config('apply', text, { VENDOR_PASSWORD: 'new' })
  expect(rotated.stdout).toBe('Stored the password of vendor.\nThe server matches a.toml.\n')
  expect((await config('apply', text)).stdout).toContain('Not compared: the password of vendor.')
  await node.run(['repo', 'test', 'vendor'])
  expect(upstream.requests.at(-1).headers.authorization).toBe(`Basic ${btoa('me:new')}`)
})
