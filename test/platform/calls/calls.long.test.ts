import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CallError } from 'aether/slice'
import { beforeAll, describe, expect, test } from 'vitest'
import { aether, type Ran, writeJar } from '../../cli/fixture.ts'
import {
  type Ask,
  describeSliceContext,
  describeSliceLibrary,
} from '../../support/conformance/slice-context.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { bundledSlice } from '../../support/fixture/slice.ts'

const directory = temporaryDirectory()
// Slices have users of their own where those can reach the data directory.
chmodSync(directory, 0o755)
let server: Server

beforeAll(async () => {
  server = await startServer({ data: join(directory, 'data') })
  for (const name of ['peer', 'probe']) {
    const source = `export { ${name} as slice } from './test/support/conformance/probe-slice.ts'`
    await store(name, 'Slice-Main: main.mjs', { 'main.mjs': await bundledSlice(source) })
  }
  const configured = '{ instances = 1, config = { colour = "blue" } }'
  await apply('trial', ['"com.acme:peer:1.0" = 2', `"com.acme:probe:1.0" = ${configured}`])
})

function run(...args: string[]): Promise<Ran> {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' }
  return aether(args, { env, cwd: directory })
}

async function apply(name: string, slices: readonly string[]): Promise<void> {
  const text = [
    '[blueprint]',
    'min_healthy_time = 0',
    `name = "${name}"`,
    '[slices]',
    ...slices,
    '',
  ]
  writeFileSync(join(directory, `${name}.toml`), text.join('\n'))
  expect(await run('blueprint', 'apply', `${name}.toml`)).toMatchObject({ exitCode: 0 })
}

async function store(
  name: string,
  line: string,
  files: Readonly<Record<string, string | Buffer>>,
): Promise<void> {
  const manifest = `Manifest-Version: 1.0\nSlice-Artifact: com.acme:${name}:1.0\n${line}\n\n`
  const entries = { 'META-INF/MANIFEST.MF': manifest, ...files }
  const jar = await writeJar(directory, `${name}.jar`, entries)
  const coordinates = ['--group', 'com.acme', '--artifact', name, '--version', '1.0']
  expect(await run('deploy', jar, ...coordinates)).toMatchObject({ exitCode: 0 })
}

/** Over HTTP, as programs in other languages do. */
function askOf(service: string): Ask {
  return async (method, input, timeoutMs) => {
    const answer = await fetch(`${server.url}/api/v1/call/${service}/${method}`, {
      method: 'POST',
      headers: {
        Authorization: `Bearer ${server.token}`,
        ...(timeoutMs !== undefined && { 'Aether-Deadline-Ms': `${timeoutMs}` }),
      },
      ...(input !== undefined && { body: JSON.stringify(input) }),
    })
    const text = await answer.text()
    const value = text === '' ? undefined : JSON.parse(text)
    if (answer.ok) return value
    throw new CallError(value.kind, value.detail)
  }
}

describe('a slice in a process of its own', () => {
  describeSliceContext(askOf('probe'))
  describeSliceLibrary(askOf('probe'))

  test('input and results of too many bytes fail alone', async () => {
    expect(await askOf('probe')('callLarge')).toEqual(['none', 'refused-input', 'failed'])
  })

  test('a deadline that is no number is refused', async () => {
    await expect(askOf('probe')('echo', 1, '5s' as never)).rejects.toMatchObject({
      kind: 'refused-input',
      message: expect.stringMatching(/Aether-Deadline-Ms.*'5s'/),
    })
  })
})

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const hasJava = spawnSync('javac', ['-version']).status === 0

describe.skipIf(!isRequired && !hasJava)('a program with nothing but the JDK', () => {
  beforeAll(async () => {
    const classes = join(directory, 'classes')
    const source = join(import.meta.dirname, '../../support/conformance/Probe.java')
    execFileSync('javac', ['-d', classes, source])
    const files = readdirSync(classes).map((name) => [name, readFileSync(join(classes, name))])
    await store('java-probe', 'Main-Class: Probe', Object.fromEntries(files))
    await apply('java', [
      '"com.acme:java-probe:1.0" = { instances = 1, config = { colour = "blue" } }',
    ])
  })
  describeSliceContext(askOf('java-probe'))
})

test('the node shows the metrics of a slice', async () => {
  await askOf('probe')('echo', 1)
  const metrics = async () => {
    const headers = { Authorization: `Bearer ${server.token}` }
    return (await fetch(`${server.url}/metrics`, { headers })).text()
  }
  const labels = /^probe_calls_total{method="echo",instance="trial.probe.3",.*} \d+$/m
  await expect.poll(metrics).toMatch(labels)
  expect(await metrics()).toContain('# TYPE probe_calls_total counter')
})

test('a command calls a slice and prints what it gives', async () => {
  const called = await run('call', 'probe', 'callEcho', '{"item":"book"}')
  expect(called).toMatchObject({ exitCode: 0, stderr: '' })
  expect(JSON.parse(called.stdout)).toEqual({ item: 'book' })
})

test('errors of a call name what is wrong, and what exists', async () => {
  const cases = [
    [['probe', 'refuse'], 1, /^aether: probe.refuse: only 3 are left\n/],
    [['probe', 'echo', '{item}'], 2, /JSON.*{item}/],
    [['peer', 'cancel'], 1, /peer\.cancel.* echo, remaining, large, slow/],
    [['prob', 'echo'], 1, /'prob'.*'probe'/],
  ] as const
  for (const [args, exitCode, text] of cases) {
    const called = await run('call', ...args)
    expect(called.stderr).toMatch(text)
    expect(called.exitCode).toBe(exitCode)
  }
})

test('artifact-repo answers calls like all others', async () => {
  const call = async (method: string, input: object) => {
    const called = await run('call', 'artifact-repo', method, JSON.stringify(input))
    return called.exitCode === 0 ? JSON.parse(called.stdout) : called.stderr
  }
  const artifact = 'com.acme:notes:txt:1.0'
  const content = Buffer.from('some text').toString('base64')
  const deployed = await call('deploy', { repository: 'releases', artifact, content })
  expect(deployed).toMatchObject({ outcome: 'created' })
  expect(await call('exists', { artifact })).toBe(true)
  expect(await call('versions', { artifact: 'com.acme:peer' })).toEqual(['1.0'])
  expect(await call('resolve', { artifact })).toMatchObject({ sizeBytes: 9, content })
  expect(await call('resolve', { artifact: 'com.acme:none:1' })).toMatch(/com\/acme\/none/)
  expect(await call('delete', {})).toMatch(/deploy, resolve, versions, exists/)
})
