/** What nodes say about their connections to each other. */
import { readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { aether } from '../../../cli/fixture.ts'
import { sendRequest } from '../../../support/fixture/cluster.ts'
import { unpackReleasedProgram } from '../../../support/fixture/released.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Arena } from '../arena.ts'
import { type Trial, trial } from './trial.ts'

const NODES = ['n1', 'n2', 'n3']
const THIS_VERSION = join(import.meta.dirname, '../../../..')
const SLOW = { timeout: 60_000, interval: 200 }

async function started() {
  const arena = await Arena.open({ seed: 1, founders: NODES })
  onTestFinished(() => arena.close())
  await arena.start()
  return arena
}

function statusAt(arena: Arena, id: string) {
  const token = arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  const access = ['--server', arena.node(id).origin, '--token', token]
  return async () => (await aether(['cluster', 'status', ...access])).stdout
}

function readinessOf(arena: Arena, id: string) {
  return async () => {
    const { status, body } = await sendRequest(`${arena.node(id).origin}/health/ready`)
    return `${status} ${body}`
  }
}

test('a node that loses large packets is not ready, names that, and returns by itself', async () => {
  const arena = await started()
  for (const id of ['n1', 'n2']) arena.proxy.set(id, 'n3', { kind: 'mtu' })
  for (const id of ['n1', 'n2']) {
    const url = `${arena.node(id).origin}/repository/releases/com/acme/${id}/1/${id}-1.txt`
    const { credentials: headers } = arena.cluster
    const body = id.repeat(50_000)
    const deployed = await sendRequest(url, { method: 'PUT', headers, body, timeoutMs: 30_000 })
    expect(deployed.status).toBe(201)
  }
  await expect.poll(readinessOf(arena, 'n3'), SLOW).toMatch(/^503 .*n1 is running, but: .*MTU/s)
  await expect.poll(statusAt(arena, 'n1'), SLOW).toMatch(/^n3 is running, but: .*MTU/m)
  await expect.poll(readinessOf(arena, 'n1'), SLOW).toMatch(/^200/)
  arena.proxy.heal()
  await expect.poll(readinessOf(arena, 'n3'), SLOW).toMatch(/^200/)
})

test('a member with another secret is named with that cause, and nobody is told to start it', async () => {
  const arena = await started()
  const { config } = arena.node('n3')
  writeFileSync(join(arena.directory, 'other.secret'), 'other'.repeat(8), { mode: 0o600 })
  await arena.node('n3').stop()
  writeFileSync(config, readFileSync(config, 'utf8').replace('cluster.secret', 'other.secret'))
  await arena.node('n3').start()
  await expect
    .poll(readinessOf(arena, 'n3'), SLOW)
    .toMatch(/^503 .*n1 is running, but: .*same secret/s)
  await expect.poll(statusAt(arena, 'n1'), SLOW).toMatch(/^n3 is running, but: .*same secret/m)
  expect(await statusAt(arena, 'n1')()).not.toContain('Start n3')
})

test('the links of 0.4.0 become encrypted as its nodes are upgraded, while clients write', async () => {
  const directory = temporaryDirectory()
  const install = (id: string, version: string) => {
    symlinkSync(version, join(directory, 'next'))
    renameSync(join(directory, 'next'), join(directory, id))
  }
  const released = unpackReleasedProgram('0.4.0', directory)
  for (const id of NODES) install(id, released)

  const scenario = async ({ arena, commits }: Trial) => {
    const restartAs = async (id: string, version: string) => {
      await arena.node(id).stop()
      install(id, version)
      await arena.start([id])
      await commits(20)
    }
    const links = async () =>
      (await arena.status('n1')).links
        .filter(({ from, service, failure }) => from === 'n1' && !service && !failure)
        .map(({ to, isEncrypted }) => `${to} ${isEncrypted ? 'encrypted' : 'clear'}`)
    await restartAs('n1', THIS_VERSION)
    await expect.poll(links, SLOW).toEqual(['n2 clear', 'n3 clear'])
    await restartAs('n2', THIS_VERSION)
    await expect.poll(links, SLOW).toEqual(['n2 encrypted', 'n3 clear'])
    await restartAs('n2', released)
    await expect.poll(links, SLOW).toEqual(['n2 clear', 'n3 clear'])
    for (const id of ['n2', 'n3']) await restartAs(id, THIS_VERSION)
    await expect.poll(links, SLOW).toEqual(['n2 encrypted', 'n3 encrypted'])
  }
  const launcher = (id: string) => join(directory, id, 'bin/aether.mjs')
  await trial(NODES, scenario, { launcher, host: '127.0.0.1' })
})
