/** Three nodes as processes, of which one is half alive. */
import { execFileSync } from 'node:child_process'
import { closeSync, constants, openSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { ClusterFixture, sendRequest } from '../fixture/cluster.ts'
import { temporaryDirectory } from '../fixture/server.ts'

const IDS = ['n1', 'n2', 'n3']
const PATIENCE = { timeout: 90_000, interval: 500 }

let cluster: ClusterFixture

beforeEach(async () => {
  cluster = await ClusterFixture.found(IDS, { directory: temporaryDirectory() })
  await Promise.all(IDS.map((id) => cluster.node(id).start()))
  await Promise.all(IDS.map((id) => cluster.node(id).ready()))
  await cluster.authorize()
}, 90_000)

afterEach(() => cluster.close())

function ask(id: string, path: string, method = 'GET', body?: string) {
  const options = { method, headers: cluster.credentials, timeoutMs: 20_000 }
  return sendRequest(cluster.node(id).origin + path, { ...options, ...(body && { body }) })
}

async function statusAt(id: string): Promise<string> {
  const token = cluster.credentials['Authorization']?.replace('Bearer ', '') ?? ''
  const server = cluster.node(id).origin
  return (await aether(['cluster', 'status', '--server', server, '--token', token])).stdout
}

async function ledBy(id: string): Promise<number> {
  const { partitions } = JSON.parse((await ask('n2', '/api/v1/cluster')).body)
  return partitions.led.find(({ node }: { node: string }) => node === id)?.partitions ?? 0
}

function logOf(id: string): string {
  return cluster.node(id).logTail(Number.POSITIVE_INFINITY)
}

/** Opening a pipe for writing hangs in the kernel until somebody reads it, as a hung disk does. */
function hangDisk(id: string): () => void {
  const probe = join(cluster.node(id).data, 'disk-probe')
  execFileSync('mkfifo', [`${probe}.pipe`])
  renameSync(`${probe}.pipe`, probe)
  return () => {
    const reader = openSync(probe, constants.O_RDONLY | constants.O_NONBLOCK)
    rmSync(probe)
    closeSync(reader)
  }
}

test('the lowest voter hands over while its disk hangs, and comes back by itself', async () => {
  const release = hangDisk('n1')
  await expect.poll(() => ledBy('n1'), PATIENCE).toBe(0)
  expect(await ask('n1', '/health/ready')).toMatchObject({
    status: 503,
    body: expect.stringContaining('the disk of this node has stalled'),
  })
  expect(await statusAt('n2')).toMatch(/the disk of n1 has stalled[\s\S]*n1 +voter +disk stalled/)
  expect(await statusAt('n1')).toContain('NO QUORUM for n1, whose disk has stalled')
  const { body: metrics } = await ask('n2', '/metrics')
  expect(metrics).toContain('aether_cluster_member_disk_stalled{member="n1"} 1')
  expect(metrics).toMatch(/^aether_disk_sync_duration_seconds_count [1-9]/m)
  for (let at = 0; at < 12; at++) {
    const path = `/repository/releases/com/acme/a${at}/1/a${at}-1.jar`
    expect((await ask('n2', path, 'PUT', 'x'.repeat(100_000) + at)).status).toBe(201)
  }
  expect(logOf('n1')).toContain('the disk has stalled')
  expect(logOf('n3')).toContain('a member is down: its disk has stalled')
  release()
  await expect.poll(() => ledBy('n1'), PATIENCE).toBeGreaterThan(0)
  await expect.poll(() => statusAt('n2'), PATIENCE).toContain('strength: full')
})

test('a clone is refused and named by all, while the original goes on', async () => {
  const original = cluster.node('n3')
  const clone = await cluster.prepareClone('n3')
  await original.stop()
  await original.saveData(clone.data)
  await original.start()
  await original.ready()
  const logged = logOf('n1').length
  await clone.start()
  const readiness = async () => (await ask(clone.id, '/health/ready')).body
  await expect.poll(readiness, PATIENCE).toContain('two processes claim to be n3')
  await expect.poll(() => logOf(clone.id), PATIENCE).toContain('another process with the same id')
  await expect.poll(() => logOf('n3'), PATIENCE).toContain('claims to be this node')
  await expect.poll(() => statusAt('n1'), PATIENCE).toContain('two processes claim to be n3')
  expect(logOf('n1') + logOf('n2')).toContain('two processes claim to be the same member')
  expect(logOf('n1').slice(logged)).not.toContain('a member is down')
  await clone.stop()
  await expect.poll(() => statusAt('n1'), PATIENCE).toContain('strength: full')
})
