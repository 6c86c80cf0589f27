/** What goes wrong beside a node, with its runner and what that runs: the node goes on, and so do builds. */
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { readRecord } from '../../../src/platform/runner/record.disk.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { aether, writeJar } from '../../cli/fixture.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { freePort } from '../../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { SmallDisk } from '../../system/nemesis/small-disk.ts'
import { until } from './site.ts'

const directory = temporaryDirectory()
chmodSync(directory, 0o755)
const data = join(directory, 'data')
/** Of the logs alone; undefined where this user may not mount one. */
let disk: SmallDisk | undefined
let server: Server
let address = ''

const MAIN = `
  const eaten = []
  const eat = () => { eaten.push(Buffer.alloc(8_000_000, 1)); setImmediate(eat) }
  export default {
    fetch(request) {
      const { pathname } = new URL(request.url)
      if (pathname === '/eat') eat()
      if (pathname === '/write') console.log('x'.repeat(100_000))
      return new Response(String(process.pid))
    },
  }`

beforeAll(async () => {
  disk = SmallDisk.mount(join(data, 'instances'))
  writeFileSync(join(directory, 'aether.toml'), `[routing]\nport = ${await freePort()}\n`)
  server = await startServer({ data, cwd: directory })
  const manifest =
    'Manifest-Version: 1.0\nSlice-Artifact: com.acme:app:1.0\nSlice-Main: main.mjs\n\n'
  const files = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': MAIN }
  const jar = await writeJar(directory, 'app.jar', files)
  const ran = await run('run', jar, '--memory', '128MB', '--min-healthy-time', '0')
  expect(ran).toMatchObject({ exitCode: 0 })
  address = /http:\S+\/app/.exec(ran.stdout)?.[0] ?? ''
})

beforeEach(() => until(async () => (await ask()) !== ''))

afterAll(async () => {
  await server?.kill()
  await killRunner(data)
  disk?.unmount()
})

function run(...args: string[]) {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' }
  return aether(args, { env, cwd: directory })
}

async function ask(path = '/'): Promise<string> {
  const answer = await sendRequest(address + path).catch(() => undefined)
  return answer?.status === 200 ? answer.body : ''
}

let deploys = 0

/** As a build does, which must not notice anything. */
async function deploy(): Promise<void> {
  const name = `library-${++deploys}`
  const url = `${server.url}/repository/releases/com/acme/${name}/1/${name}-1.jar`
  const headers = { Authorization: `Bearer ${server.token}` }
  const { status } = await sendRequest(url, { method: 'PUT', headers, body: 'x'.repeat(100_000) })
  expect(status).toBe(201)
}

function runner(): number {
  const pid = readRecord(data).runner?.pid
  if (pid === undefined) throw new Error('there is no runner')
  return pid
}

test('the runner is killed: another one runs the same again', async () => {
  const [pid, before] = [await ask(), runner()]
  process.kill(before, 'SIGKILL')
  await deploy()
  await until(async () => !['', pid].includes(await ask()))
  expect(runner()).not.toBe(before)
})

test('the runner is frozen: what it runs goes on', async () => {
  const pid = await ask()
  process.kill(runner(), 'SIGSTOP')
  try {
    await deploy()
    expect(await ask()).toBe(pid)
  } finally {
    process.kill(runner(), 'SIGCONT')
  }
  expect(await ask()).toBe(pid)
})

test('an instance takes all memory: it is ended, and status says why', async () => {
  const pid = await ask()
  await ask('/eat')
  await deploy()
  await until(async () => !['', pid].includes(await ask()))
  expect((await run('logs', 'app')).stdout).toMatch(/ -- .* 128 MB/)
})

test('the disk of the logs is full: instances answer, and their log tells what is missing', async (context) => {
  if (disk === undefined) return context.skip('only root may mount a disk')
  const pid = await ask()
  disk.fill(0)
  for (let count = 0; count < 10; count++) expect(await ask('/write')).toBe(pid)
  await deploy()
  disk.free()
  await until(async () => / -- \d+ KB .*disk/.test((await run('logs', 'app')).stdout))
  expect(await ask()).toBe(pid)
})
