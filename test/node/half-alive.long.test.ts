/** Three nodes as processes, of which one is half alive. */

import { execFileSync } from 'node:child_process'
import { closeSync, constants, openSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeEach, expect, test } from 'vitest'
import { text, utf8 } from '../../src/base/bytes.ts'
import {
  CLONE_REJECTED_MESSAGE,
  SELF_CLONED_MESSAGE,
} from '../../src/cluster/membership/duplicates.ts'
import { localDisk } from '../../src/storage/disk.ts'
import { FailStop } from '../../src/storage/fail-stop.ts'
import { SnapshotFile } from '../../src/storage/snapshot.disk.ts'
import { aether } from '../cli/fixture.ts'
import { sendRequest } from '../support/fixture/cluster.ts'
import { NODES, sharedCluster } from '../support/fixture/shared-cluster.ts'

const PATIENCE = { timeout: 90_000, interval: 500 }

const cluster = await sharedCluster()
cluster.node('n3').serveIsolated()

/** The length of each node's log when the test began. */
const logStarts = new Map<string, number>()

beforeEach(() => {
  for (const id of NODES) logStarts.set(id, cluster.node(id).logTail(Infinity).length)
})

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
  return cluster.node(id).logTail(Infinity).slice(logStarts.get(id))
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
    body: expect.stringMatching(/disk.*stalled/),
  })
  expect(await statusAt('n2')).toMatch(/n1 +voter +disk stalled/)
  expect(await statusAt('n1')).toMatch(/NO QUORUM on n1.*disk/)
  const { body: metrics } = await ask('n2', '/metrics')
  expect(metrics).toContain('aether_cluster_member_disk_stalled{member="n1"} 1')
  expect(metrics).toMatch(/^aether_disk_sync_duration_seconds_count [1-9]/m)
  for (let at = 0; at < 12; at++) {
    const path = `/repository/releases/com/acme/a${at}/1/a${at}-1.jar`
    expect((await ask('n2', path, 'PUT', 'x'.repeat(100_000) + at)).status).toBe(201)
  }
  expect(logOf('n1')).toMatch(/disk.*stalled/)
  expect(logOf('n3')).toMatch(/member.*disk.*stalled/)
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
  await expect.poll(readiness, PATIENCE).toMatch(/\bn3\b.*clone/)
  await expect.poll(() => logOf(clone.id), PATIENCE).toMatch(/same id.*clone/)
  await expect.poll(() => logOf('n3'), PATIENCE).toContain(SELF_CLONED_MESSAGE)
  const members = async () => JSON.parse((await ask('n1', '/api/v1/cluster')).body).members
  await expect
    .poll(members, PATIENCE)
    .toContainEqual(expect.objectContaining({ id: 'n3', duplicateAt: expect.any(String) }))
  expect(logOf('n1') + logOf('n2')).toContain(CLONE_REJECTED_MESSAGE)
  expect(logOf('n1').slice(logged)).not.toContain('a member is down')
  await clone.stop()
  await expect.poll(() => statusAt('n1'), PATIENCE).toContain('strength: full')
})

const FILES = { 'app-1.jar': 'large '.repeat(50_000), 'app-1-sources.jar': 'small' }

/**
 * Deploys a complete release, kills all nodes, and starts n3 alone, which has `serve_isolated`.
 * Returns the path of the artifact.
 */
async function survive(group: string, change = async () => {}): Promise<string> {
  const app = `/repository/releases/${group}/app`
  for (const [name, bytes] of Object.entries(FILES)) {
    expect((await ask('n1', `${app}/1/${name}`, 'PUT', bytes)).status).toBe(201)
  }
  const versions = '<versioning><versions><version>1</version></versions></versioning>'
  const metadata = `<metadata><groupId>${group}</groupId><artifactId>app</artifactId>${versions}</metadata>`
  expect((await ask('n1', `${app}/maven-metadata.xml`, 'PUT', metadata)).status).toBe(200)
  await expect.poll(() => statusAt('n3'), PATIENCE).toContain('strength: full')
  // Longer than a node takes to record what is committed.
  await sleep(5_000)
  await Promise.all(NODES.map((id) => cluster.node(id).kill()))
  await change()
  const logged = logOf('n3').length
  await cluster.node('n3').start()
  await expect
    .poll(() => logOf('n3').slice(logged), PATIENCE)
    .toMatch(/"level":"warn".*"reason":.*"msg":"[^"]*quorum[^"]*metrics/)
  return app
}

test('a survivor of a power cut serves status, metrics and releases, and then rejoins', async () => {
  const app = await survive('recent')
  expect(await statusAt('n3')).toMatch(/NO QUORUM.*\bn1\b.*\bn2\b.*cluster recover/)
  expect((await ask('n3', '/metrics')).body).toContain('\naether_cluster_has_quorum 0\n')
  for (const [name, body] of Object.entries(FILES)) {
    expect(await ask('n3', `${app}/1/${name}`)).toMatchObject({ status: 200, body })
  }
  expect((await ask('n3', `${app}/2/app-2.jar`)).status).toBe(503)
  expect((await ask('n3', '/health/ready')).status).toBe(503)
  expect((await ask('n3', '/api/v1/blueprints')).status).toBe(503)
  const headers = { Authorization: 'Bearer aether_unknown' }
  const unknown = () => sendRequest(`${cluster.node('n3').origin}/api/v1/cluster`, { headers })
  expect((await unknown()).status).toBe(503)
  await cluster.node('n1').start()
  await cluster.node('n3').ready(90_000)
  expect((await unknown()).status).toBe(401)
  expect((await ask('n3', `${app}/2/app-2.jar`, 'PUT', 'next')).status).toBe(201)
})

test('a survivor whose state is more than a day old serves its status, and no release', async () => {
  const app = await survive('stale', async () => {
    const path = join(cluster.node('n3').data, 'last-quorum')
    const options = { disk: localDisk, path, failStop: new FailStop(), admit: async () => true }
    const { file, content } = await SnapshotFile.open(options)
    const saved = JSON.parse(text(content!))
    await file.save(utf8(JSON.stringify({ ...saved, quorumMs: saved.quorumMs - 86_400_000 })))
  })
  expect(await statusAt('n3')).toContain('NO QUORUM')
  expect((await ask('n3', `${app}/1/app-1-sources.jar`)).status).toBe(503)
  await cluster.node('n1').start()
  await cluster.node('n3').ready(90_000)
  expect((await ask('n3', `${app}/1/app-1-sources.jar`)).status).toBe(200)
})
