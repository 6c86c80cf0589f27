import { chmodSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { reasonForNoUsers } from '../../src/platform/agent/os-users.process.ts'
import { readRecord } from '../../src/platform/runner/record.disk.ts'
import { aether, type Ran, writeJar } from '../cli/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { until } from './cluster/site.ts'

const directory = temporaryDirectory()
const data = join(directory, 'data')
// Slices have users of their own where those can reach the data directory.
chmodSync(directory, 0o755)
/** Only its user tells a slice from the other programs of this machine. */
const hasUsers = reasonForNoUsers(data) === undefined
let server: Server

/** Only the first start prints it. */
let token = ''

beforeAll(async () => {
  writeFileSync(join(directory, 'aether.toml'), `[routing]\nport = ${await freePort()}\n`)
  server = await startServer({ data, cwd: directory })
  token = server.token ?? ''
})

/** A command of the administrator of the node. */
function run(...args: string[]): Promise<Ran> {
  return runWith('', ...args)
}

function runWith(stdin: string, ...args: string[]): Promise<Ran> {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: token }
  return aether(args, { env, cwd: directory, stdin })
}

const AT_ONCE = ['--min-healthy-time', '0']

/** A slice that answers with `word`, and does some other things that programs do. */
function slice(word: string, code = ''): Promise<string> {
  const main = `
    console.log('${word} is up')
    ${code}
    const { AETHER_URL, SECRET } = process.env
    export default {
      async fetch(request) {
        const { pathname } = new URL(request.url)
        if (pathname === '/crash') process.exit(3)
        if (pathname === '/slow') {
          console.log('the slow request is here')
          await new Promise((resolve) => setTimeout(resolve, 3_000))
        }
        if (pathname === '/secret') return new Response(SECRET)
        if (pathname === '/pid') return new Response(String(process.pid))
        if (pathname === '/deploy') {
          const url = AETHER_URL + '/repository/releases/a/b/1/b-1.jar'
          const answer = await fetch(url, { method: 'PUT', body: 'mine' })
          return new Response(String(answer.status))
        }
        return new Response('${word} ' + pathname + ' ' + request.headers.get('x-forwarded-prefix'))
      },
    }`
  const manifest = `Manifest-Version: 1.0\nSlice-Artifact: com.acme:hello:1.0\nSlice-Main: main.mjs\n\n`
  return writeJar(directory, 'hello.jar', { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': main })
}

/** Runs the slice as the blueprint `hello` until the test ends; gives what asks it for a path. */
async function runHello(...flags: string[]) {
  onTestFinished(deleteHello)
  const ran = await run('run', await slice('hello'), ...flags, ...AT_ONCE)
  expect(ran).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('healthy') })
  const [address] = /http:\S+\/hello/.exec(ran.stdout)
  return async (path: string) => (await fetch(address + path)).text()
}

async function blueprints() {
  return JSON.parse((await run('blueprint', 'list', '--json')).stdout).blueprints
}

async function deleteHello(): Promise<void> {
  await run('blueprint', 'delete', 'hello')
  await until(async () => (await blueprints()).length === 0)
}

test('a jar runs with one command', async () => {
  await runWith('mellon', 'secret', 'set', 'word')
  const ask = await runHello('--env', 'SECRET=secret:word')
  expect([await ask('/x'), await ask('/secret')]).toEqual(['hello /x /hello', 'mellon'])
})

test('the same command replaces it after the next build, without a failed request', async () => {
  const ask = await runHello()
  const words = new Set([await ask('/')])
  const replaced = run('run', await slice('again'), ...AT_ONCE)
  let isDone = false
  void replaced.then(() => {
    isDone = true
  })
  while (!isDone) words.add(await ask('/'))
  expect((await replaced).exitCode).toBe(0)
  words.add(await ask('/'))
  expect([...words]).toEqual(['hello / /hello', 'again / /hello'])
})

test('one that crashes a second after it has opened its port replaces nothing', async () => {
  const ask = await runHello()
  const pid = await ask('/pid')
  const brief = await slice('brief', 'setTimeout(() => process.exit(7), 1_000)')
  const { exitCode, stderr } = await run('run', brief)
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('code 7')])
  expect(await ask('/pid')).toBe(pid)
})

test('a version and a classifier in the name of the jar are no part of its name', async () => {
  const ask = await runHello()
  renameSync(await slice('next'), join(directory, 'hello-1.1-SNAPSHOT-all.jar'))
  expect((await run('run', 'hello-1.1-SNAPSHOT-all.jar', ...AT_ONCE)).exitCode).toBe(0)
  expect(await ask('/')).toBe('next / /hello')
})

test('a secret that is a variable cannot become binary', async () => {
  await runWith('mellon', 'secret', 'set', 'word')
  const ask = await runHello('--env', 'SECRET=secret:word')
  const { stderr } = await runWith(Buffer.from([255]), 'secret', 'set', 'word')
  expect(stderr).toMatch(/"word".*UTF-8.*\bhello\b/)
  expect(await ask('/secret')).toBe('mellon')
})

test('one that crashes starts again, and its log tells of it', async () => {
  const ask = await runHello()
  await ask('/crash').catch(() => {})
  await expect.poll(() => ask('/')).toBe('hello / /hello')
  const { stdout } = await run('logs', 'hello')
  expect(stdout).toMatch(/hello is up[\s\S]* -- .*code 3[\s\S]*hello is up/)
})

test('it has no rights in the repository, though the node is open on loopback', {
  tags: ['ci'],
}, async () => {
  const ask = await runHello()
  expect(await ask('/deploy')).toBe(hasUsers ? '401' : '201')
})

test.runIf(hasUsers)(
  'it gets no rights by closing its connection before the answer',
  { tags: ['ci'] },
  async () => {
    const file = '/repository/releases/a/kept/1/kept-1.jar'
    await fetch(server.url + file, { method: 'PUT', body: 'kept' })
    const code = `
    import { connect } from 'node:net'
    const { port, host } = new URL(process.env.AETHER_URL)
    for (const close of Array(20).fill(['destroy', 'resetAndDestroy']).flat()) {
      await new Promise((resolve) => {
        const socket = connect(port, '127.0.0.1').on('close', resolve)
        const request = 'DELETE ${file} HTTP/1.1\\r\\nHost: ' + host + '\\r\\n\\r\\n'
        socket.write(request, () => socket[close]())
      })
    }`
    onTestFinished(deleteHello)
    expect((await run('run', await slice('hasty', code), ...AT_ONCE)).exitCode).toBe(0)
    expect((await fetch(server.url + file)).status).toBe(200)
    expect((await fetch(server.url + file, { method: 'DELETE' })).status).toBe(204)
  },
)

test.runIf(hasUsers)('it has no rights while the node starts again', async () => {
  const file = '/repository/releases/a/early/1/early-1.jar'
  const code = `
    const deploy = () => fetch(process.env.AETHER_URL + '${file}', { method: 'PUT', body: 'mine' })
    const again = () => setTimeout(() => deploy().then((it) => it.text()).then(again, again), 1)
    again()`
  onTestFinished(deleteHello)
  expect((await run('run', await slice('eager', code), ...AT_ONCE)).exitCode).toBe(0)
  await server.kill()
  // The node waits two seconds for a runner that does not answer.
  const { pid } = readRecord(data).runner
  process.kill(pid, 'SIGSTOP')
  server = await startServer({ data, port: server.port, cwd: directory }).finally(() =>
    process.kill(pid, 'SIGCONT'),
  )
  expect((await fetch(server.url + file)).status).toBe(404)
})

test('it goes on while the node is killed and comes back', { tags: ['ci'] }, async () => {
  const ask = await runHello()
  const pid = await ask('/pid')
  await server.kill()
  expect(await ask('/pid')).toBe(pid)
  server = await startServer({ data, port: server.port, cwd: directory })
  // Once another blueprint runs, the runner has had a complete list from the new process.
  const other = await run('run', await slice('other'), '--name', 'other', ...AT_ONCE)
  await run('blueprint', 'delete', 'other')
  expect(other.exitCode, other.stderr).toBe(0)
  expect(await ask('/pid')).toBe(pid)
})

test('what cannot run is refused before anything starts, all of it at once', async () => {
  const library = await writeJar(directory, 'library.jar', { 'A.class': 'x' })
  const stored = ['--group', 'com.acme', '--artifact', 'library', '--version', '1.0']
  expect((await run('deploy', library, ...stored)).exitCode).toBe(0)
  writeFileSync(
    join(directory, 'bad.toml'),
    `[blueprint]
name = "bad"
[slices]
"com.acme:library:1.0" = { env = { A = "secret:nobody" } }
"com.acme:missing:1.0" = 1
`,
  )
  const { exitCode, stderr } = await run('blueprint', 'apply', 'bad.toml')
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(/line 4: .*Main-Class/)
  expect(stderr).toMatch(/line 4: .*aether secret set nobody/)
  expect(stderr).toMatch(/line 5: .*missing/)
})

test('a service that is nowhere is named, with those that there are', async () => {
  writeFileSync(
    join(directory, 'cached.toml'),
    '[blueprint]\nname = "cached"\nrequires = ["caching"]\n[slices]\n',
  )
  const { stderr } = await run('blueprint', 'apply', 'cached.toml')
  expect(stderr).toMatch(
    /'caching'.*artifact-repo \(v\S+\).*http-routing \(v\S+\).*aether infra install caching/s,
  )
})

test('a service of your own is installed from its jar, without a POM', async () => {
  const manifest = 'Slice-Artifact: dev.aether.infra:greeter:1.2.0\nSlice-Main: main.mjs\n\n'
  await writeJar(directory, 'greeter.jar', {
    'META-INF/MANIFEST.MF': manifest,
    'main.mjs': 'export const slice = { start() {}, stop() {} }',
  })
  expect((await run('infra', 'install', 'greeter.jar')).exitCode).toBe(0)
  expect((await run('infra', 'list')).stdout).toMatch(/greeter +1\.2\.0 +AVAILABLE/)
})

test('a blueprint that is deleted leaves nothing running', async () => {
  const ask = await runHello()
  expect((await run('blueprint', 'delete', 'hello')).exitCode).toBe(0)
  await expect.poll(blueprints).toEqual([])
  await until(() =>
    ask('/').then(
      () => false,
      () => true,
    ),
  )
})

test('the last routed blueprint is gone as soon as it has answered its requests', async () => {
  const ask = await runHello()
  const answer = ask('/slow')
  await expect.poll(async () => (await run('logs', 'hello')).stdout).toContain('slow request')
  await run('blueprint', 'delete', 'hello')
  expect(await answer).toBe('hello /slow /hello')
  await expect.poll(blueprints, { timeout: 15_000 }).toEqual([])
})
