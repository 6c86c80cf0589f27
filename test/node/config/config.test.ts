import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import { settings } from '../../../src/maven/repositories/settings.ts'
import { configureSlices, readConfig } from '../../../src/node/config/config.ts'
import type { Flags, Variables } from '../../../src/node/config/given.ts'

const directory = mkdtempSync(join(tmpdir(), 'aether-config-'))
afterAll(() => rmSync(directory, { recursive: true }))

function fileWith(toml: string | Uint8Array): string {
  const path = join(directory, 'test.toml')
  writeFileSync(path, toml)
  return path
}

/** What the repository makes of its part, or the first refusal. */
async function configure(flags: Flags, env: Variables = {}) {
  const config = readConfig(flags, env)
  if (!config.ok) return config
  const configured = await configureSlices(config.value.given, [{ name: 'repo', settings }])
  return configured.ok ? ok(configured.value.get('repo')) : configured
}

test('without any setting it is a loopback repository with the four usual repositories', async () => {
  expect(readConfig({}, {})).toMatchObject({
    ok: true,
    value: { host: '127.0.0.1', port: 8080, requestLog: true, anonymousRead: false },
  })
  expect(await configure({})).toEqual({
    ok: true,
    value: {
      uploadBytesMax: 20 * 1_024 ** 3,
      privateGroups: [],
      offline: false,
      repositories: {
        releases: { type: 'hosted', versions: 'release', adminOnly: false },
        snapshots: { type: 'hosted', versions: 'snapshot', adminOnly: false },
        public: { type: 'group', members: ['releases', 'snapshots'] },
        infra: { type: 'hosted', versions: 'any', adminOnly: true },
      },
    },
  })
})

test('a syntax error names its line, and quotes no secret from it or from those nearby', () => {
  const config = fileWith('admin_token = "hunter2"\npassword = hunter3\nsecret = "hunter4"')
  const { error } = readConfig({ config }, {})
  expect(error.detail).toMatch(/test\.toml:2: .*put text in quotes$/)
  expect(error.detail).not.toContain('hunter')
})

test('a file from a word processor is refused with its name, the line and the fix', () => {
  const { error } = readConfig({ config: fileWith('port = 1\nhost = “::1”') }, {})
  expect(error.detail).toMatch(/test\.toml:2: .*replace the typographic quotes/)
})

test('a variable overrides the file, and a flag overrides the variable', () => {
  const config = fileWith('port = 1\nhost = "127.0.0.2"\nlog_level = "warn"')
  const env = { AETHER_PORT: '2', AETHER_HOST: '127.0.0.3' }
  expect(readConfig({ config, port: 3 }, env)).toMatchObject({
    value: { port: 3, host: '127.0.0.3', logLevel: 'warn' },
  })
})

test('the file is the one that a flag names, else the one of AETHER_CONFIG', () => {
  const env = { AETHER_CONFIG: fileWith('port = 1') }
  expect(readConfig({}, env)).toMatchObject({ value: { port: 1 } })
  const config = join(directory, 'other.toml')
  writeFileSync(config, 'port = 2')
  expect(readConfig({ config }, env)).toMatchObject({ value: { port: 2 } })
  expect(readConfig({}, { AETHER_CONFIG: '/nowhere/a.toml' })).toMatchObject({ ok: false })
})

test('a repository of the file joins the usual ones', async () => {
  const config = fileWith(
    '[repositories.third-party]\ntype = "hosted"\nversions = "any"\nadmin_only = true\n[repositories.all]\ntype = "group"\nmembers = ["releases", "third-party"]',
  )
  expect(await configure({ config })).toMatchObject({
    value: {
      repositories: {
        releases: { versions: 'release' },
        'third-party': { versions: 'any', adminOnly: true },
        all: { members: ['releases', 'third-party'] },
      },
    },
  })
})

test.each([
  ['prot = 1', 'unknown key prot; settings are data, host, port'],
  ['port = 70000', 'port: '],
  ['port = "many"', 'port: must be a whole number from 0 to 65535'],
  ['request_log = "maybe"', 'request_log: must be true or false'],
  ['port = ', 'test.toml'],
  ['log_level = "loud"', 'log_level: '],
  ['[repositories.x]\ntype = "hosted"', 'repositories.x.versions: '],
  [
    '[repositories.x]\ntype = "group"\nmembers = ["nowhere"]',
    'available repositories: releases, snapshots',
  ],
  [
    '[repositories.all]\ntype = "group"\nmembers = ["more"]\n[repositories.more]\ntype = "group"\nmembers = ["all"]',
    'the group all includes more, which creates a cycle back to all',
  ],
  [
    '[repositories.Releases]\ntype = "hosted"\nversions = "any"',
    'repositories.Releases: a name must be 1 to 63 characters (lowercase letters, digits, - and _), and must not begin with - or _',
  ],
  ['hosts = ["https://repo.example/"]', 'hosts.0: '],
  ['hosts = ["repo.example:443"]', 'without a scheme, port or path'],
  ['path_prefix = "https://repo.example/maven"', 'path_prefix: must be a path such as /maven'],
  ['path_prefix = "/a/../b"', 'path_prefix: must be a path such as /maven'],
  ['path_prefix = "repository/maven"', 'path_prefix: conflicts with a built-in path'],
  ['tls_key = "k.pem"', 'tls_certificate and tls_key must be set together'],
])('%j is refused with what is wrong', async (toml, detail) => {
  expect(await configure({ config: fileWith(toml) })).toMatchObject({
    error: { kind: 'bad-config', detail: expect.stringContaining(detail) },
  })
})

test.each([
  ['', ''],
  ['/', ''],
  ['maven', '/maven'],
  ['/tools/maven/', '/tools/maven'],
])('the path prefix %j is %j', (text, pathPrefix) => {
  expect(readConfig({}, { AETHER_PATH_PREFIX: text })).toMatchObject({ value: { pathPrefix } })
})

const REPOSITORY = '[repositories.x]\ntype = "hosted"\nversions = "any"\n'

test.each([
  ['port = "8o"', '1: port: must be a whole number from 0 to 65535, not "8o"'],
  ['\n\nrequest_log = 1', '3: request_log: must be true or false, not 1'],
  ['repostories = 1', '1: unknown key repostories; settings are data'],
  ['private_groups = ["com.acme.*"]', 'a groupId such as com.acme, which includes its subgroups'],
  ['repostories = 1', 'did you mean repositories?'],
  [
    REPOSITORY.replace('hosted', 'mirror'),
    '2: repositories.x.type: must be "hosted", "proxy", "group" or "cache", not "mirror"',
  ],
  [
    REPOSITORY.replace('any', 'relaese'),
    '3: repositories.x.versions: must be "release", "snapshot" or "any", not "relaese"; did you mean release?',
  ],
  [REPOSITORY.replace('versions', 'version'), '1: repositories.x.versions: must be'],
  [
    REPOSITORY.replace('versions', 'version'),
    '3: unknown key version; valid keys in repositories.x are type, versions, admin_only, read_only, raw, snapshot_builds_max, keep_versions, keep_age, keep_used, keep_final_releases, keep_matching, drop_released_snapshots, released_snapshot_grace, keep_files_age, keep_files_used, cleanup_include, cleanup_exclude, quota; did you mean versions?',
  ],
  [`${REPOSITORY}port = 1`, '4: unknown key port; valid keys in repositories.x are'],
  [`${REPOSITORY}port = 1`, 'the setting port belongs above the first [section]'],
  ['port = 1\nPort = 2', '2: unknown key Port'],
])('the refusal of %j tells line, value and what would fit', async (toml, detail) => {
  const refused = await configure({ config: fileWith(toml) })
  const lines = refused.ok ? [] : refused.error.detail.split('\n')
  expect(lines.every((line) => /^\S+test\.toml:\d+: /.test(line))).toBe(true)
  expect(lines.join('\n').replaceAll(/^\S+test\.toml:/gm, '')).toContain(detail)
})

test('what is only spelt another way is read', async () => {
  const toml = `Port = "8081"\nhosts = "a.example"\nlogLevel = "WARN"\nrequest-log = "False"
[repositories.x]\nType = "Hosted"\nVersions = "Any"\nadminOnly = true`
  const config = fileWith(Buffer.from(`\ufeff${toml}`, 'utf16le'))
  expect(readConfig({ config }, { AETHER_REQUEST_LOG: 'TRUE' })).toMatchObject({
    value: { port: 8081, hosts: ['a.example'], logLevel: 'warn', requestLog: true },
  })
  expect(await configure({ config })).toMatchObject({
    value: { repositories: { x: { type: 'hosted', versions: 'any', adminOnly: true } } },
  })
})

test('a variable and a flag are named when their values do not fit', async () => {
  expect(readConfig({ port: 70_000 }, {})).toMatchObject({
    error: { detail: '--port: port: must be a whole number from 0 to 65535, not 70000' },
  })
  expect(await configure({}, { AETHER_UPLOAD_BYTES_MAX: 'plenty' })).toMatchObject({
    error: { detail: expect.stringMatching(/^AETHER_UPLOAD_BYTES_MAX: .*, not "plenty"$/) },
  })
  expect(await configure({}, { AETHER_HOTS: 'x' })).toMatchObject({
    error: {
      detail: expect.stringMatching(/AETHER_HOTS does not match any .*did you mean host\?$/),
    },
  })
})

test('a slice may describe its settings with any library, and its issues are told with their place', async () => {
  const validate = () => ({ issues: [{ message: 'too cold', path: [{ key: 'oven' }, 'heat'] }] })
  const schema = { '~standard': { version: 1, vendor: 'other', validate } } as const
  const config = readConfig({ config: fileWith('[oven]\n\nheat = 1') }, {})
  if (!config.ok) throw new Error(config.error.detail)
  const oven = { name: 'baker', settings: { names: ['oven'], schema } }
  expect(await configureSlices(config.value.given, [oven])).toMatchObject({
    error: { detail: expect.stringMatching(/test\.toml:3: oven\.heat: too cold$/) },
  })
})

test.each([{ AETHER_PORT: '' }, { AETHER_PORT: '0x50' }, { AETHER_CACHE_BYTES_MAX: ' ' }])(
  '%j is refused and not taken for a number',
  (env) => {
    expect(readConfig({}, env)).toMatchObject({ error: { kind: 'bad-config' } })
  },
)

test('numbers and lists of names may come from variables', async () => {
  const env = {
    AETHER_PORT: '0',
    AETHER_UPLOAD_BYTES_MAX: '1',
    AETHER_HOSTS: 'a.example, b.example',
  }
  expect(readConfig({}, env)).toMatchObject({
    value: { port: 0, hosts: ['a.example', 'b.example'] },
  })
  expect(await configure({}, env)).toMatchObject({ value: { uploadBytesMax: 1 } })
  const groups = { AETHER_PRIVATE_GROUPS: 'com.acme, org.own' }
  expect(await configure({}, groups)).toMatchObject({
    value: { privateGroups: ['com.acme', 'org.own'] },
  })
})

test('an unknown variable and a missing file are refused by name', async () => {
  expect(await configure({}, { AETHER_PROT: '1' })).toMatchObject({
    error: { detail: expect.stringContaining('AETHER_PROT') },
  })
  expect(readConfig({ config: '/nowhere/a.toml' }, {})).toMatchObject({
    error: { detail: expect.stringContaining('/nowhere/a.toml does not exist') },
  })
})

test('a file that cannot be read is not passed over', () => {
  writeFileSync(join(directory, 'aether.toml'), '')
  expect(readConfig({ config: join(directory, 'aether.toml/x') }, {})).toMatchObject({
    error: { detail: expect.stringContaining('cannot be read') },
  })
})

const SERVICE_PORT = 'tcp://10.0.0.1:8080'

test('the variables by which Kubernetes names Services called like the program are not settings', async () => {
  const variablesOf = (service: string) => ({
    [`${service}_SERVICE_HOST`]: '10.0.0.1',
    [`${service}_SERVICE_PORT`]: '8080',
    [`${service}_SERVICE_PORT_HTTP`]: '8080',
    [`${service}_PORT`]: SERVICE_PORT,
    [`${service}_PORT_8080_TCP`]: SERVICE_PORT,
    [`${service}_PORT_8080_TCP_PROTO`]: 'tcp',
    [`${service}_PORT_8080_TCP_PORT`]: '8080',
    [`${service}_PORT_8080_TCP_ADDR`]: '10.0.0.1',
    [`${service}_PORT_53_UDP`]: 'udp://10.0.0.1:53',
  })
  const env = { ...variablesOf('AETHER'), ...variablesOf('AETHER_N1'), AETHER_LOG_LEVEL: 'warn' }
  expect(readConfig({}, env)).toMatchObject({ ok: true, value: { port: 8080, logLevel: 'warn' } })
  expect(await configure({}, env)).toMatchObject({ ok: true })
  expect(readConfig({}, { ...env, AETHER_PORT: '9' })).toMatchObject({ value: { port: 9 } })
})

test.each([
  { AETHER_PORT: 'http://10.0.0.1:8080' },
  { AETHER_HOST: SERVICE_PORT, AETHER_HOST_PORT: '8080' },
  { AETHER_PORTS: SERVICE_PORT },
  { AETHER_SERVICE: '10.0.0.1' },
  { AETHER_SERVICE_HOSTS: '10.0.0.1' },
  { AETHER_PORT_HTTP: '8080' },
])('%j is not taken for the variables of a Service, and refused', async (env) => {
  expect(await configure({}, env)).toMatchObject({ error: { kind: 'bad-config' } })
})

test('the variables of the client commands are not settings', async () => {
  const env = { AETHER_TOKEN: 'secret', AETHER_SERVER: 'http://x' }
  expect(await configure({}, env)).toMatchObject({ ok: true })
})
