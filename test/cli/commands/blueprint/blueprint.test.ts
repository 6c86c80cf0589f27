import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { formatStatus } from '../../../../src/cli/commands/blueprint/blueprint-format.ts'
import { aether, startServer, temporaryDirectory } from '../../fixture.ts'

const applied = { name: 'shop', revision: 2, appliedMs: 0, by: 'admin', slices: [] }
const status = {
  ...{ ...applied, state: 'healthy', requires: [], routes: [], urls: [], waitingFor: [] },
  instances: [],
  failure: { revision: 1, slice: 'web', reason: 'ended \u001b[2J', log: ['\u001b[31mred\u0007'] },
}

async function apply(answersFirst: (count: number) => boolean) {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'shop.toml'), 'x')
  let asked = 0
  const { url } = await startServer(({ method }, response) => {
    if (method === 'GET' && !answersFirst(++asked)) {
      response.writeHead(500).end()
      return true
    }
    response.end(JSON.stringify(method === 'POST' ? applied : status))
    return true
  })
  return aether(['blueprint', 'apply', 'shop.toml'], { env: { AETHER_SERVER: url }, cwd })
}

test('apply goes on when the node that it asks is away for a moment', async () => {
  const ran = await apply((count) => count > 2)
  expect([ran.exitCode, ran.stdout]).toEqual([0, expect.stringContaining('revision 2 is healthy')])
})

test('apply waits until the services run that the blueprint requires', async () => {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'shop.toml'), 'x')
  const requires = [{ service: 'caching' }]
  let asked = 0
  const { url } = await startServer(({ method }, response) => {
    const waitingFor = ++asked < 4 ? ['caching'] : []
    response.end(JSON.stringify(method === 'POST' ? applied : { ...status, requires, waitingFor }))
    return true
  })
  const ran = await aether(['blueprint', 'apply', 'shop.toml'], {
    env: { AETHER_SERVER: url },
    cwd,
  })
  expect([ran.exitCode, ran.stderr]).toEqual([0, expect.stringContaining('caching: ACTIVE')])
  expect(ran.stdout).toMatch(/is healthy: it has no slices$/m)
})

test('what a program has written cannot steer the terminal', async () => {
  const { stdout } = await apply(() => true)
  expect(stdout).toContain('  | red')
  expect(stdout).not.toMatch(/[^\P{Cc}\n]/u)
})

test('list shows which blueprints have a canary', async () => {
  const canary = { revision: 3, percent: 10, slices: [] }
  const blueprints = [{ ...status, canary }, status]
  const { url } = await startServer((_, response) => {
    response.end(JSON.stringify({ blueprints }))
    return true
  })
  const { stdout } = await aether(['blueprint', 'list'], { env: { AETHER_SERVER: url } })
  expect(stdout.split('\n').slice(1, 3)).toEqual([
    expect.stringMatching(/healthy, revision 3 gets 10% /),
    expect.stringMatching(/healthy {2,}0 of 0/),
  ])
})

test('the status shows Java, scaling, crashes, ports and detached directories', () => {
  const web = { name: 'web', wanted: 1, healthy: 1, java: 25, autoscaling: { min: 1, max: 4 } }
  const instance = {
    ...{ id: 'shop.web.1', node: 'n1', state: 'healthy', restarts: 1, memoryBytes: 0 },
    lifecycle: 'ACTIVE',
    ports: { admin: 9000 },
    lastCrash: { atMs: 0, reason: 'exited with code 7' },
  }
  const lines = formatStatus({
    ...status,
    slices: [web],
    instances: [instance],
    detachedDirectories: [{ id: 'shop.web.2', node: 'n2' }],
    scalingDecisions: [{ atMs: 0, slice: 'web', from: 2, to: 1, reason: 'idle' }],
  }).split('\n')
  expect(lines).toEqual(
    expect.arrayContaining([
      'shop revision 2 is healthy: web 1 of 1 (scales from 1 to 4)',
      'runtime: web on Java 25',
      'last crash of shop.web.1, 1970-01-01 00:00 UTC: exited with code 7',
      'ports of shop.web.1: admin 9000',
      'detached data directories: shop.web.2 on n2',
      expect.stringMatching(/web +2 → 1 +idle/),
    ]),
  )
})

test('run takes jars', async () => {
  const cwd = temporaryDirectory()
  const ran = await aether(['run', 'hello.mjs'], { cwd })
  expect([ran.exitCode, ran.stderr]).toEqual([2, expect.stringContaining('hello.mjs is not a jar')])
})

test('run takes one jar, and names wrong options before it stores anything', async () => {
  const cwd = temporaryDirectory()
  const two = await aether(['run', 'a.jar', 'a-sources.jar'], { cwd })
  expect([two.exitCode, two.stderr]).toEqual([
    2,
    expect.stringContaining('To pass arguments to the jar, use: --'),
  ])
  const ran = await aether(['run', 'a.jar', '--start-timeout', 'soon', '--memory', 'x'], { cwd })
  expect(ran.stderr).toMatch(/--memory: must be.*\n.*--start-timeout: must be/)
})

test.each([
  ['one line\r\n', 'one line'],
  ['-----BEGIN\nkey\n', '-----BEGIN\nkey\n'],
  [Buffer.from([255, 0, 10]), Buffer.from([255, 0, 10])],
])('the secret %j is stored as %j', async (stdin, stored) => {
  const { url, requests } = await startServer((_, response) => {
    response.end('{"name":"db","changedMs":1}')
    return true
  })
  await aether(['secret', 'set', 'db'], { env: { AETHER_SERVER: url }, stdin })
  await expect.poll(() => requests.at(-1).body).toEqual(Buffer.from(stored))
})

test('a secret without a value is refused', async () => {
  const ran = await aether(['secret', 'set', 'db'], { stdin: '\n' })
  expect([ran.exitCode, ran.stderr]).toEqual([2, expect.stringContaining('no value was entered')])
})

test.each([
  [1, 'Rolling shop back to revision 1: 2 × g:web:1\n'],
  [undefined, 'Rolling shop back to 2 × g:web:1\n'],
])('a rollback prints the versions of its target %s', async (targetRevision, line) => {
  const slices = [{ name: 'web', artifact: 'g:web:1', instances: 2 }]
  const { url } = await startServer(({ method }, response) => {
    response.end(
      JSON.stringify(method === 'POST' ? { ...applied, slices, targetRevision } : status),
    )
    return true
  })
  const ran = await aether(['blueprint', 'rollback', 'shop'], { env: { AETHER_SERVER: url } })
  expect([ran.exitCode, ran.stderr]).toEqual([0, line])
})
