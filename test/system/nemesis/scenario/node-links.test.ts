/** What nodes say about their connections to each other. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { aether } from '../../../cli/fixture.ts'
import { sendRequest } from '../../../support/fixture/cluster.ts'
import { Arena } from '../arena.ts'

const NODES = ['n1', 'n2', 'n3']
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
  await expect.poll(readinessOf(arena, 'n3'), SLOW).toMatch(/^503 .*n1 .*MTU/s)
  await expect.poll(statusAt(arena, 'n1'), SLOW).toMatch(/^n3 .*MTU/m)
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
  await expect.poll(readinessOf(arena, 'n3'), SLOW).toMatch(/^503 .*n1 .*secret/s)
  await expect.poll(statusAt(arena, 'n1'), SLOW).toMatch(/^n3 .*secret/m)
  expect(await statusAt(arena, 'n1')()).not.toContain('Start n3')
})
