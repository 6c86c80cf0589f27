import { expect, test } from 'vitest'
import { freePort } from '../support/fixture/port.ts'
import { aether, startServer } from './fixture.ts'

test.each([
  [['deplo'], /unknown command 'deplo'\n {2}Did you mean: aether deploy <jar>/],
  [['restore', 'g:a:1'], /or: aether trash restore g:a:1/],
  [['deploy'], /missing required argument 'jar'/],
  [['versions', 'g:a', 'g:b'], /too many arguments/],
  [['route', 'test', '/shop'], /See aether route test --help\./],
  [['versions', 'g:a', '--frobnicate'], /unknown option '--frobnicate'/],
  [['task', 'run', 'shop', '--reindex'], /'--reindex'; write the program's arguments after --/],
  [['start', '--port', '70000'], /'70000' is invalid/],
  [['start', '--port', '80a'], /'80a' is invalid/],
  [['versions', 'g:a', '--server', 'localhost:8080'], /not an http URL/],
  [['versions', 'g:a', '--server', 'ftp://localhost'], /not an http URL/],
  [
    ['versions', 'g:a', '--server', 'https://maven.acme.org/aether/repository/releases/'],
    /--server https:\/\/maven\.acme\.org\/aether, .* --repository releases\./,
  ],
  [
    ['versions', 'g:a', '--server', 'http://localhost:1/repository'],
    /--server http:\/\/localhost:1, .* --repository <name>\./,
  ],
  [['versions', 'g:a', '--repository', '../x'], /not a valid repository name/],
  [['versions', 'g:a', '--token', 'two words'], /the token contains invalid characters/],
])('%j is bad usage', async (args, message) => {
  const ran = await aether(args)
  expect(ran).toMatchObject({ exitCode: 2, stdout: '' })
  expect(ran.stderr).toMatch(message)
  const json = await aether([...args, '--json'])
  expect(json.exitCode).toBe(2)
  expect(JSON.parse(json.stdout)).toMatchObject({ error: { kind: 'bad-usage' } })
})

test.each([
  'http://me:s3cret@127.0.0.1:1',
  'http://s3cret@127.0.0.1:1',
  'http://127.0.0.1:1/?s3cret',
])('a secret in %s is refused and not repeated', async (url) => {
  const ran = await aether(['versions', 'g:a', '--server', url])
  expect(ran.exitCode).toBe(2)
  expect(ran.stderr).not.toContain('s3cret')
})

test('help is no error, and a command line without a command gets help', async () => {
  const help = await aether(['--help'])
  expect(help).toMatchObject({ exitCode: 0, stderr: '' })
  for (const command of ['start', 'token', 'deploy', 'versions', 'resolve', 'version']) {
    expect(help.stdout).toMatch(new RegExp(`^ +${command}\\b`, 'm'))
  }
  const none = await aether([])
  expect(none).toMatchObject({ exitCode: 2, stdout: '' })
  expect(none.stderr).toContain('Usage: aether')
})

test('version and --version name the version and the Node', async () => {
  const pattern = /^aether \d+\.\d+\.\d+ \(Node \d+\.\d+\.\d+, \w+-\w+\)\n$/
  expect((await aether(['version'])).stdout).toMatch(pattern)
  expect((await aether(['--version'])).stdout).toMatch(pattern)
  const data = JSON.parse((await aether(['version', '--json'])).stdout)
  expect(data).toMatchObject({ version: expect.any(String), node: process.versions.node })
})

test('a server that is not there is a failed connection', async () => {
  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const ran = await aether(['versions', 'g:a', '--json', '--server', url])
  expect(ran.exitCode).toBe(3)
  expect(JSON.parse(ran.stdout)).toEqual({
    error: {
      kind: 'no-connection',
      message: `no response from ${url}: connection refused`,
      next: expect.stringContaining('aether start'),
    },
  })
})

test('a server that speaks no TLS is asked for by http://', async () => {
  const { url } = await startServer()
  const ran = await aether(['versions', 'g:a', '--server', url.replace('http:', 'https:')])
  expect(ran.exitCode).toBe(3)
  expect(ran.stderr).toMatch(
    /^aether: cannot establish a TLS connection to https:\S+\n.*use http:\/\/\.\n$/,
  )
})

test('the server of AETHER_SERVER is asked unless --server names another', async () => {
  const [one, other] = [await startServer(), await startServer()]
  const env = { AETHER_SERVER: one.url }
  await aether(['versions', 'g:a'], { env })
  await aether(['versions', 'g:a', '--server', `${other.url}/prefix/`], { env })
  expect(one.requests.map(({ line }) => line)).toEqual([
    'GET /repository/public/g/a/maven-metadata.xml',
    'GET /repository/public/g/a/',
    'HEAD /repository/public/',
  ])
  expect(other.requests.map(({ line }) => line)).toEqual([
    'GET /prefix/repository/public/g/a/maven-metadata.xml',
    'GET /prefix/repository/public/g/a/',
    'HEAD /prefix/repository/public/',
  ])
})

test('start hands the flags over and ends with the exit code of the node', async () => {
  const started: unknown[] = []
  const args = ['start', '--data', 'd', '--host', '::1', '--port', '0', '--config', 'c.toml']
  const { exitCode } = await aether([...args, '--new-admin-token'], {
    env: { AETHER_PORT: '1' },
    startNode: async ({ flags, newAdminToken, env }) => {
      started.push({ flags, newAdminToken, env })
      return { stopped: Promise.resolve(4) }
    },
  })
  expect(exitCode).toBe(4)
  expect(started).toEqual([
    {
      flags: { data: 'd', host: '::1', port: 0, config: 'c.toml' },
      newAdminToken: true,
      env: { AETHER_PORT: '1' },
    },
  ])
})

test('a bug is one line, and a stack for those who ask for it', async () => {
  const startNode = () => Promise.reject(new TypeError('x is not a function'))
  const ran = await aether(['start'], { startNode })
  expect(ran).toMatchObject({ exitCode: 1, stdout: '' })
  expect(ran.stderr).toMatch(
    /^aether: this is a bug in aether: x is not a function\n {2}.*AETHER_DEBUG=1.*\n$/,
  )
  const debugged = await aether(['start'], { startNode, env: { AETHER_DEBUG: '1' } })
  expect(debugged.stderr).toMatch(/TypeError: x is not a function\n {4}at /)
})
