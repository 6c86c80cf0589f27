import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { changeProblem } from '../../src/node/restart-check.ts'
import { aether } from '../cli/fixture.ts'
import { ClusterNode } from '../support/fixture/cluster.ts'
import { freePort } from '../support/fixture/port.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const LAUNCHER = join(import.meta.dirname, '../../bin/aether.mjs')

const SAME = { data: '/data', id: 'a', secrets: ['old'], encryptionKeys: ['key'] }
const RUNNING = { ...SAME, hasPeers: true, encryptionKey: 'key' }

test.each([{}, { secrets: ['new', 'old'] }, { encryptionKeys: ['next', 'key'] }])(
  'a node comes back with the change %j',
  (change) => {
    expect(changeProblem(RUNNING, { ...SAME, ...change })).toBeUndefined()
  },
)

test.each([
  [{ data: '/other' }, "the node's data is in /data"],
  [{ id: undefined }, 'another cluster.id'],
  [{ secrets: ['new'] }, 'cluster.previous_secret_file'],
  [{ encryptionKeys: ['next'] }, 'previous_encryption_key_file'],
])('a node does not come back with the change %j', (change, words) => {
  expect(changeProblem(RUNNING, { ...SAME, ...change })).toContain(words)
})

test('a node without peers may get an id and a secret', () => {
  const single = { ...RUNNING, id: undefined, secrets: [], hasPeers: false }
  expect(changeProblem(single, SAME)).toBeUndefined()
})

test.each([
  ['', 0, 'aether.toml, and the files that they refer to, are valid'],
  ['', 0, 'data has no data yet, so no upgrade steps were checked'],
  ['tls_certificate = "absent.pem"\ntls_key = "absent.pem"', 1, 'absent.pem'],
  ['[routing]\nprot = 1', 2, 'prot'],
])('aether start --check with the settings %j exits with %d', (settings, status, words) => {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'aether.toml'), settings)
  const args = [LAUNCHER, 'start', '--check', '--data', 'data']
  const ran = spawnSync(process.execPath, args, { cwd, env: {}, encoding: 'utf8' })
  expect(ran.stdout + ran.stderr).toContain(words)
  expect(ran.status).toBe(status)
  expect(existsSync(join(cwd, 'data'))).toBe(false)
})

test('a rolling restart rejects a version that is too old for the data', async () => {
  const [directory, http] = [temporaryDirectory(), await freePort(2)]
  const launcher = join(directory, 'current')
  symlinkSync(LAUNCHER, launcher)
  const node = new ClusterNode({
    id: 'a',
    directory,
    host: '127.0.0.1',
    http,
    listen: http + 1,
    flags: [],
    launcher,
  })
  onTestFinished(() => node.close())
  node.runAlone()
  await node.start()
  await node.ready()
  const identity = { ...SAME, program: { version: '0.10.0', level: 11 } }
  const older = `console.log(${JSON.stringify(JSON.stringify(identity))})`
  mkdirSync(join(directory, 'bin'))
  writeFileSync(join(directory, 'bin/aether.mjs'), older)
  unlinkSync(launcher)
  symlinkSync(join(directory, 'bin/aether.mjs'), launcher)
  const token = await vi.waitUntil(() => node.newToken(), 30_000)
  const env = { AETHER_TOKEN: token }
  const ran = await aether(['cluster', 'rolling-restart', '--server', node.origin], { env })
  expect(ran.stderr).toContain('the node would run 0.10.0. That version is too old')
  expect(ran.stdout).not.toContain('node-1 is restarting')
})
