/** Several nodes as users start them: a process and a configuration file each, on loopback. */

import { chmodSync, existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { READABLE_SECRET_MESSAGE } from '../../src/node/node.ts'
import { aether } from '../cli/fixture.ts'
import {
  ClusterFixture,
  enrollAsFounder,
  type HttpAnswer,
  sendRequest,
} from '../support/fixture/cluster.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const clusters: ClusterFixture[] = []
afterEach(() => Promise.all(clusters.splice(0).map((cluster) => cluster.close())))

async function found(...founders: string[]): Promise<ClusterFixture> {
  const cluster = await ClusterFixture.found(founders, { directory: temporaryDirectory() })
  clusters.push(cluster)
  return cluster
}

/** All of these nodes at once, until each of them serves. */
async function run(cluster: ClusterFixture, ...ids: string[]): Promise<void> {
  for (const id of ids) cluster.node(id).launch()
  await Promise.all(ids.map((id) => cluster.node(id).ready()))
}

type Call = { readonly method?: string; readonly body?: string; readonly timeoutMs?: number }

function ask(cluster: ClusterFixture, id: string, path: string, call: Call = {}) {
  const { origin } = cluster.node(id)
  return sendRequest(`${origin}${path}`, { ...call, headers: cluster.credentials })
}

function put(cluster: ClusterFixture, id: string, key: string, body: string): Promise<HttpAnswer> {
  return ask(cluster, id, `/api/v1/control/user/${key}`, { method: 'PUT', body, timeoutMs: 15_000 })
}

async function get(cluster: ClusterFixture, id: string, key: string): Promise<string> {
  return (await ask(cluster, id, `/api/v1/control/user/${key}`, { timeoutMs: 15_000 })).body
}

type Status = {
  readonly epoch: number
  readonly hasQuorum: boolean
  readonly members: { id: string; role: string; isConnected: boolean; behindSlots: number }[]
  readonly waiting: { id: string }[]
}

async function statusOf(cluster: ClusterFixture, id: string): Promise<Status> {
  return JSON.parse((await ask(cluster, id, '/api/v1/cluster')).body)
}

/** Asks until it is so. */
async function until(isSo: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + 30_000
  while (!(await isSo())) {
    if (performance.now() > deadlineMs) throw new Error('it did not come to be in time')
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

describe('three nodes', { shuffle: false }, () => {
  let cluster: ClusterFixture

  afterAll(() => cluster.close())

  beforeAll(async () => {
    cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory: temporaryDirectory() })
    await run(cluster, 'n1', 'n2', 'n3')
    await cluster.authorize()
    // By then each founder is bound to its disk.
    await until(async () => (await statusOf(cluster, 'n2')).epoch === 4)
    expect((await put(cluster, 'n1', 'first', 'kept')).status).toBe(204)
  })

  test('form a cluster, and one of them creates the only token', async () => {
    const said = ['n1', 'n2', 'n3'].map((id) => cluster.node(id).logTail(Number.POSITIVE_INFINITY))
    expect(said.join('').match(/token show-admin/g)).toHaveLength(1)
    expect(said.join('')).not.toMatch(/aether_[\w-]{43}/)
    expect(await statusOf(cluster, 'n2')).toMatchObject({
      hasQuorum: true,
      members: [{ id: 'n1' }, { id: 'n2' }, { id: 'n3' }],
      waiting: [],
    })
  })

  test('show what the log does as metrics', async () => {
    const metrics = (await ask(cluster, 'n1', '/metrics')).body
    for (const name of [
      'consensus_slots_total',
      'consensus_forfeited_slots_total',
      'consensus_phases_per_slot_bucket',
      'consensus_requests_per_batch_bucket',
      'consensus_sync_duration_seconds_bucket',
      'consensus_applied_slot',
      'consensus_snapshots_total',
      'cluster_has_quorum',
      'disk_free_bytes',
      'disk_total_bytes',
      'cluster_peer_lag_slots',
      'cluster_peer_connected',
      'cluster_frames_dropped_total',
    ]) {
      expect(metrics).toMatch(new RegExp(`^aether_${name}.* [\\d.]+$`, 'm'))
    }
    expect(metrics).toMatch(/^aether_cluster_peer_connected\{peer="n3"\} 1$/m)
  })

  test('hold what was written to one of them, whichever is killed', async () => {
    for (const [i, victim] of ['n1', 'n2', 'n3'].entries()) {
      const [other, third] = ['n1', 'n2', 'n3'].filter((id) => id !== victim) as [string, string]
      expect((await put(cluster, victim, `k${i}`, 'before')).status).toBe(204)
      await cluster.node(victim).kill()
      expect(await get(cluster, other, `k${i}`)).toBe('before')
      expect((await put(cluster, third, `k${i}`, 'after')).status).toBe(204)
      cluster.node(victim).launch()
      await cluster.node(victim).ready()
      expect(await get(cluster, victim, `k${i}`)).toBe('after')
    }
  })

  test('go on where they were when all were killed at once', async () => {
    await Promise.all(['n1', 'n2', 'n3'].map((id) => cluster.node(id).kill()))
    await run(cluster, 'n1', 'n2', 'n3')
    expect(await get(cluster, 'n2', 'first')).toBe('kept')
    expect((await put(cluster, 'n3', 'first', 'again')).status).toBe(204)
  })

  test('stop the one that is removed while it runs', async () => {
    await until(async () => (await statusOf(cluster, 'n1')).partitions?.underReplicated === 0)
    const removed = await ask(cluster, 'n1', '/api/v1/cluster/members/n3', { method: 'DELETE' })
    expect(removed.status).toBe(200)
    expect(await cluster.node('n3').ends()).toEqual({ code: 1, signal: null })
    expect(cluster.node('n3').logTail()).toMatch(/aether: .*n3/)
    expect(cluster.node('n3').logTail()).toContain('aether cluster invite')
    expect(await get(cluster, 'n1', 'first')).toBe('again')
  })

  test('take it in again when it is added', async () => {
    await cluster.empty('n3')
    await cluster.node('n3').start()
    await until(async () => (await statusOf(cluster, 'n1')).waiting.length > 0)
    const waits = await sendRequest(`${cluster.node('n3').origin}/health/ready`)
    expect(waits.status).toBe(503)
    expect(waits.body).toContain('aether cluster add n3')
    const body = '{"id":"n3"}'
    const added = await ask(cluster, 'n1', '/api/v1/cluster/members', { method: 'POST', body })
    expect(added.status).toBe(201)
    await cluster.node('n3').ready()
    await until(async () => {
      const { members } = await statusOf(cluster, 'n3')
      return members.every(({ role, isConnected }) => role === 'voter' && isConnected)
    })
    expect(await get(cluster, 'n3', 'first')).toBe('again')
  })
})

test('one of three is up, tells what it waits for, and calls nothing absent', async () => {
  const cluster = await found('n1', 'n2', 'n3')
  await cluster.node('n1').start()
  const ready = await ask(cluster, 'n1', '/health/ready')
  expect(ready.status).toBe(503)
  expect(JSON.parse(ready.body)).toEqual({
    status: 'not-ready',
    reason: expect.stringMatching(/\bn2\b.*\bn3\b.*data directory/),
  })
  expect((await ask(cluster, 'n1', '/repository/releases/a/b/1/b-1.pom')).status).toBe(503)
  cluster.credentials = { Authorization: 'Bearer aether_unknown' }
  expect((await ask(cluster, 'n1', '/api/v1/cluster')).status).toBe(503)
  expect((await ask(cluster, 'n1', '/health/live')).status).toBe(200)
  await cluster.node('n1').stop()
})

test('a node says at its start that other users may read the secret', async () => {
  const cluster = await found('n1')
  const node = cluster.node('n1')
  const secret = join(node.data, '../../cluster.secret')
  for (const [mode, count] of [
    [0o600, 0],
    [0o644, 1],
  ] as const) {
    chmodSync(secret, mode)
    await node.start()
    await node.stop()
    const said =
      node
        .logTail(Number.POSITIVE_INFINITY)
        .match(new RegExp(`"warn".*${READABLE_SECRET_MESSAGE}`, 'g')) ?? []
    expect(said).toHaveLength(count)
  }
})

test('founders that do not name the same peers do not form a cluster', async () => {
  const cluster = await found('n1', 'n2', 'n3')
  cluster.declare('n2', ['n1', 'n2'])
  await Promise.all(['n1', 'n2'].map((id) => cluster.node(id).start()))
  const reason = async () => (await ask(cluster, 'n1', '/health/ready')).body
  await until(async () => /\bn2 [^;]*\[cluster\.peers\]/.test(await reason()))
  await cluster.node('n2').stop()
  // It has begun with these peers, and may have promised something to them.
  cluster.declare('n2', ['n1', 'n2', 'n3'])
  cluster.node('n2').launch()
  expect(await cluster.node('n2').ends()).toMatchObject({ code: 1 })
  expect(cluster.node('n2').logTail()).toMatch(/aether: .*peers.*: n1 = \S+, n2 = \S+$/m)
  rmSync(join(cluster.node('n2').data, 'consensus'), { recursive: true })
  // n1 has never admitted the first disk of n2.
  for (const id of ['n2', 'n3']) cluster.node(id).launch()
  await Promise.all(['n1', 'n2', 'n3'].map((id) => cluster.node(id).ready()))
})

test('two of three founders wait, and print the command that lets them begin', async () => {
  const cluster = await found('n1', 'n2', 'n3')
  const { config, data } = cluster.node('n1')
  const form = (...absent: string[]) =>
    aether(['cluster', 'form', ...absent.flatMap((id) => ['--without', id]), '--config', config])
  expect(await form('n3')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('/health/ready'),
  })
  await Promise.all(['n1', 'n2'].map((id) => cluster.node(id).start()))
  const command = 'aether cluster form --without n3 '
  await until(async () => (await ask(cluster, 'n1', '/health/ready')).body.includes(command))
  await until(async () => cluster.node('n1').logTail().includes(command))
  expect((await ask(cluster, 'n1', '/repository/releases/a/b/1/b-1.pom')).status).toBe(503)
  expect((await form('n4')).stderr).toContain('[cluster.peers] lists: n2, n3')
  expect(await form('n2', 'n3')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/\b2\b.*\b3\b.*\[cluster\.peers\]/s),
  })
  expect((await form('n3')).exitCode).toBe(0)
  await Promise.all(['n1', 'n2'].map((id) => cluster.node(id).ready()))
  expect(await form('n3')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(data) })
  expect(readdirSync(join(data, 'consensus')).join()).not.toContain('form')
  await run(cluster, 'n3')
})

test('a node that was alone grows', async () => {
  const cluster = await found('node-1')
  const first = cluster.node('node-1')
  await run(cluster, 'node-1')
  await cluster.authorize()
  expect((await put(cluster, 'node-1', 'k', 'alone')).status).toBe(204)
  for (const id of ['n2', 'n3']) {
    await (await cluster.prepareJoiner(id)).start()
    await until(async () => (await statusOf(cluster, 'node-1')).waiting.some((it) => it.id === id))
    const body = JSON.stringify({ id })
    const added = await ask(cluster, 'node-1', '/api/v1/cluster/members', { method: 'POST', body })
    expect(added.status).toBe(201)
    await cluster.node(id).ready()
    await until(async () => {
      const { members } = await statusOf(cluster, 'node-1')
      return members.every(({ role }) => role === 'voter')
    })
  }
  await first.kill()
  expect(await get(cluster, 'n2', 'k')).toBe('alone')
  expect((await put(cluster, 'n3', 'k', 'grown')).status).toBe(204)
  // With an emptied disk it waits. If told to begin anew, one of those that it took in stops it.
  rmSync(first.data, { recursive: true })
  first.launch()
  await until(async () => first.logTail().includes('aether cluster init'))
  await enrollAsFounder(first.data)
  expect(await first.ends()).toEqual({ code: 1, signal: null })
  expect(first.logTail()).toMatch(/aether: .*node-1.*data directory/)
  expect(first.logTail()).toContain('aether cluster remove node-1')
})

test('a data directory of another node is refused with the name it has', async () => {
  const cluster = await found('n1')
  await run(cluster, 'n1')
  await cluster.node('n1').stop()
  const other = await found('n2')
  const node = other.node('n2')
  await cluster.node('n1').saveData(node.data)
  expect(existsSync(join(node.data, 'consensus', 'identity'))).toBe(true)
  node.launch()
  expect(await node.ends()).toMatchObject({ code: 1 })
  expect(node.logTail()).toMatch(/aether: .*\bn1\b.*\bproof\b.*\bn2\b/)
  expect(node.logTail()).toContain('id = "n1"')
})
