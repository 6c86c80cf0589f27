import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readConfig } from '../../../../src/node/config/config.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { aether, temporaryDirectory } from '../../fixture.ts'

async function machine(settings?: string | Buffer) {
  const cwd = temporaryDirectory()
  const path = join(cwd, 'aether.toml')
  if (settings !== undefined) writeFileSync(path, settings)
  const port = await freePort()
  // The default is below the directory of this process, where npm start may have left data.
  const env = { AETHER_DATA: join(cwd, 'data') }
  const init = (...flags: string[]) =>
    aether(['cluster', 'init', '--advertise', `127.0.0.1:${port}`, ...flags], { cwd, env })
  return { cwd, env, path, port, init, config: () => readConfig({ config: path }, {}).value }
}

test('init writes settings with which a node starts, and keys that others cannot read', async () => {
  const { cwd, port, init, config } = await machine()
  const ran = await init()
  expect(ran).toMatchObject({ exitCode: 0, stderr: '' })
  expect(ran.stdout).toContain('Start the node as usual: aether start\n')
  expect(config()).toMatchObject({
    host: '127.0.0.1',
    cluster: { id: 'node-1', address: `127.0.0.1:${port}`, needsEnrollment: true },
  })
  expect(config().encryptionKeys.current).toHaveLength(64)
  for (const key of ['cluster.secret', 'encryption.key']) {
    expect(statSync(join(cwd, key)).mode & 0o077).toBe(0)
  }
})

test('init keeps what the operator has written, also in UTF-16, and overwrites no key', async () => {
  const own = '\ufeff# Ours\r\nport = 9000\r\n[routing]\r\nport = 9001'
  const { cwd, path, init, config } = await machine(Buffer.from(own, 'utf16le'))
  writeFileSync(join(cwd, 'encryption.key'), 'of something else')
  expect((await init()).stdout).toContain('encryption-2.key')
  expect(readFileSync(path, 'utf8')).toContain('# Ours\nport = 9000\n[routing]\nport = 9001\n')
  expect(readFileSync(join(cwd, 'encryption.key'), 'utf8')).toBe('of something else')
  expect(config().encryptionKeys).toBeDefined()
})

test.each([
  [undefined, ['--zone', 'West_1'], 'west-1'],
  ['[cluster]\nzone = "west"', [], 'west'],
  ['[cluster]\nzone = "west"', ['--zone', 'east'], 'east'],
])('init with the settings %j and the flags %j sets the zone', async (settings, flags, zone) => {
  const { init, config } = await machine(settings)
  expect(await init(...flags)).toMatchObject({ exitCode: 0, stderr: '' })
  expect(config().cluster.zone).toBe(zone)
})

test('a second init changes nothing', async () => {
  const { path, init } = await machine()
  await init()
  const before = readFileSync(path, 'utf8')
  expect((await init()).stderr).toContain('the node node-1 already belongs to a cluster')
  expect(readFileSync(path, 'utf8')).toBe(before)
})

test('init over the settings of a lost cluster keeps them, with a new secret and no peers', async () => {
  const { cwd, env, path, port, config } = await machine()
  const secret = 's'.repeat(32)
  writeFileSync(join(cwd, 'cluster.secret'), secret)
  const section = 'id = "n2"\nzone = "east"\njoin = true\nsecret_file = "cluster.secret"'
  const peers = `[cluster.peers]\nn1 = "127.0.0.1:1"\nn2 = "127.0.0.1:${port}"`
  writeFileSync(path, `offline = true\n[cluster]\n${section}\n[routing]\nport = 9001\n${peers}`)
  const ran = await aether(['cluster', 'init'], { cwd, env })
  expect(ran.stdout, ran.stderr).toContain('a new, empty cluster')
  const { cluster, given } = config()
  expect(cluster).toMatchObject({ id: 'n2', zone: 'east', needsEnrollment: true })
  expect([...cluster.peers]).toEqual([['n2', `127.0.0.1:${port}`]])
  expect(`${cluster.secret}`).not.toBe(secret)
  expect(given.all()).toMatchObject({ offline: true, routing: { port: 9001 } })
})

test.each([
  [['--advertise', '0.0.0.0'], 'cannot reach this node'],
  [['--advertise', 'http://localhost'], 'cannot reach this node'],
  [['--advertise', 'localhost:8080'], 'is the HTTP port'],
  [['--id', 'Node 1'], 'is not a valid node name'],
  [['--zone', 'far east'], 'is not a valid zone name'],
])('init %j is refused, and writes nothing', async (flags, message) => {
  const { cwd, init } = await machine()
  expect(await init(...flags)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining(message),
  })
  expect(readdirSync(cwd)).toEqual([])
})

test('init refuses a port that is taken', async () => {
  const { cwd, port, init } = await machine()
  const server = createServer().listen(port, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  expect((await init()).stderr).toContain(
    `could not listen for cluster connections on 127.0.0.1:${port}`,
  )
  expect(readdirSync(cwd)).toEqual([])
})

test('a node with data keeps its name, and cannot join another cluster', async () => {
  const { cwd, port, init } = await machine()
  const data = join(cwd, 'data')
  mkdirSync(join(data, 'engine'), { recursive: true })
  expect((await init('--data', data, '--id', 'a')).stderr).toContain('standalone node named node-1')
  const invitation = `127.0.0.1:${port}/${'0'.repeat(48)}`
  const joined = await aether(['cluster', 'join', invitation, '--data', data], { cwd })
  expect(joined.stderr).toContain('joining requires an empty data directory')
})
