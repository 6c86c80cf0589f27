/** `aether cluster recover` on real nodes. */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { excluded } from '../../src/cluster/control/exclusion.ts'
import { partitionOf } from '../../src/cluster/map/partitioning.ts'
import { incompleteOperation, VERSION_UNKNOWN } from '../../src/cluster/map/replica/promise.ts'
import { PARTITION_COUNT } from '../../src/cluster/partition/index.ts'
import { localDisk } from '../../src/storage/disk.ts'
import { openLevelStore } from '../../src/storage/level.disk.ts'
import { openStorage } from '../../src/storage/storage.disk.ts'
import { Admin, bytesOf, jarPath, sha256 } from '../backup/fixture.ts'
import { aether } from '../cli/fixture.ts'
import { ClusterFixture, type ClusterNode } from '../support/fixture/cluster.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { FULL, including, untilStatus } from './status-summary.ts'

const SLOW = { timeout: 200_000 }

/** A cluster at full strength with files, which are returned with their digests. */
async function startCluster(size: number, fileCount = 24) {
  const ids = Array.from({ length: size }, (_, at) => `n${at + 1}`)
  const cluster = await ClusterFixture.found(ids, { directory: temporaryDirectory() })
  onTestFinished(() => cluster.close())
  await Promise.all(ids.map((id) => cluster.node(id).start()))
  await Promise.all(ids.map((id) => cluster.node(id).ready(SLOW.timeout)))
  await cluster.authorize()
  const token = cluster.credentials['Authorization']!.replace('Bearer ', '')
  const at = (id: string) => new Admin(cluster.node(id).origin, token, '/')
  const files = new Map<string, string>()
  for (let number = 0; number < fileCount; number++) {
    const bytes = bytesOf(`${number}`, number % 2 === 0 ? 500 : 100_000)
    await at('n1').deploy(jarPath(`app${number}`), bytes)
    files.set(jarPath(`app${number}`), sha256(bytes))
  }
  await untilStatus(at('n1'), FULL)
  return { cluster, at, files }
}

function recover(node: ClusterNode, ...flags: string[]) {
  return aether(['cluster', 'recover', '--config', node.config, ...flags])
}

async function refusalOfRecovery(node: ClusterNode) {
  return JSON.parse((await recover(node, '--others-are-off', '--json')).stdout).error
}

async function addEmpty(cluster: ClusterFixture, admin: Admin, id: string) {
  await cluster.empty(id)
  await cluster.node(id).start()
  await untilStatus(admin, { waiting: including({ id }) })
  await admin.json('cluster', 'add', id)
}

test('one survivor of three goes on with all files, refuses the others, and grows', async () => {
  const { cluster, at, files } = await startCluster(3)
  const [n1, n2, n3] = [...cluster.nodes.values()] as [ClusterNode, ClusterNode, ClusterNode]
  const inUse = (by) => ({ cause: 'data-directory-in-use', message: expect.stringMatching(by) })
  expect(await refusalOfRecovery(n2)).toMatchObject(inUse(RegExp.escape(n2.data)))
  await Promise.all([n1.kill(), n2.kill()])
  expect(await refusalOfRecovery(n2)).toMatchObject(inUse(/\bn3 .*:\d+/))
  await n3.kill()
  expect(await recover(n2)).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(`n1, n3[^]*n2 .* ${PARTITION_COUNT} `),
    stderr: expect.stringContaining('--others-are-off'),
  })
  expect(await recover(n2, '--others-are-off')).toMatchObject({ exitCode: 0 })

  // As if the command had been killed before its last step.
  renameSync(join(n2.data, 'consensus'), join(n2.data, 'consensus.new'))
  n2.launch()
  expect((await n2.ends()).code).toBe(1)
  expect(n2.logTail()).toContain('aether cluster recover')
  expect(await recover(n2)).toMatchObject({ exitCode: 0 })
  expect(await refusalOfRecovery(n2)).toMatchObject({ cause: 'data-directory-foreign' })

  await n2.start()
  await n2.ready(SLOW.timeout)
  for (const [path, digest] of files) expect(await at('n2').digest(path), path).toBe(digest)
  const later = bytesOf('later', 100_000)
  await at('n2').deploy(jarPath('later'), later)
  files.set(jarPath('later'), sha256(later))

  n1.launch()
  expect((await n1.ends()).code).toBe(1)
  expect(n1.logTail()).toContain(excluded('n1', 'removed', 'n2').message)

  for (const id of ['n1', 'n3']) await addEmpty(cluster, at('n2'), id)
  await untilStatus(at('n2'), { quorum: '3 of 3' })
  await untilStatus(at('n2'), FULL)
  await n2.kill()
  for (const [path, digest] of files) await expect.poll(() => at('n3').digest(path)).toBe(digest)
})

test('partitions without a complete copy answer 503 until their loss is accepted', async () => {
  // The survivor has the manifest but lacks the chunk of about one large file in four.
  const { cluster, at, files } = await startCluster(5, 100)
  await cluster.close()
  const survivor = cluster.node('n4')
  // It was catching up in the partitions of these files, if it has them at all.
  const partial = [0, 2, 4, 6, 8, 10].map((number) => `app${number}`)
  const place = { disk: localDisk, directory: survivor.data, openStore: openLevelStore }
  const storage = await openStorage(place)
  for (const name of partial) {
    const partition = partitionOf('artifacts', `releases/com/acme/${name}`)
    await storage.engine.commit([incompleteOperation(partition, VERSION_UNKNOWN)])
  }
  await storage.close()
  const plan = JSON.parse((await recover(survivor, '--others-are-off', '--json')).stdout)
  expect(plan.lostPartitions).toBeGreaterThan(0.3 * PARTITION_COUNT)
  expect(plan.missingChunks).toBeGreaterThan(0)

  await survivor.start()
  await survivor.ready(SLOW.timeout)
  const admin = at('n4')
  await untilStatus(admin, { hasQuorum: true, partitions: { lost: plan.lostPartitions } })
  const small = [...files].filter((_, number) => number % 2 === 0)
  for (const name of partial) expect(await admin.digest(jarPath(name))).toBe(503)
  for (const [path, digest] of small) expect([digest, 503]).toContain(await admin.digest(path))
  const anonymous = await fetch(`${admin.url}/api/v1/cluster/accept-loss`, { method: 'PUT' })
  expect(anonymous.status).toBe(401)

  // A new node under an old name does not stand in for what is lost.
  await addEmpty(cluster, admin, 'n1')
  const nodes = including({ node: 'n1', incoming: expect.toSatisfy((count) => count > 0) })
  await untilStatus(admin, {
    hasQuorum: true,
    partitions: { lost: expect.any(Number), moves: { nodes, bytesPerSecond: 0 } },
  })
  await cluster.node('n1').ready(SLOW.timeout)
  for (const name of partial) expect(await at('n1').digest(jarPath(name))).toBe(503)

  await expect.poll(async () => (await at('n1').run('cluster', 'accept-loss')).exitCode).toBe(0)
  // The second node votes once it has all data, and no data moves before the loss is accepted.
  await untilStatus(admin, { quorum: '2 of 2' })
  await untilStatus(admin, { isReplicated: true })
  const kept = new Map<string, string>()
  for (const [path, digest] of small) {
    const found = await admin.digest(path)
    expect([digest, 404], path).toContain(found)
    if (found === digest) kept.set(path, digest)
    else await admin.deploy(path, Buffer.from('again'))
  }
  expect(partial.filter((name) => kept.has(jarPath(name)))).not.toEqual([])

  // The new node has fetched all of it, and can be the next survivor.
  await untilStatus(admin, { isReplicated: true })
  await cluster.close()
  const next = cluster.node('n1')
  const recovered = JSON.parse((await recover(next, '--others-are-off', '--json')).stdout)
  expect(recovered).toMatchObject({ isRecovered: true, lostPartitions: 0 })
  await next.start()
  await next.ready(SLOW.timeout)
  for (const [path, digest] of kept) expect(await at('n1').digest(path), path).toBe(digest)
})

test('after the rollback of a majority, one side is recovered and the other salvaged', async () => {
  const { cluster, at } = await startCluster(3)
  const [n1, n2, n3] = [...cluster.nodes.values()] as [ClusterNode, ClusterNode, ClusterNode]
  const start = (...nodes: ClusterNode[]) =>
    Promise.all(nodes.map((node) => node.start().then(() => node.ready(SLOW.timeout))))
  const killAll = () => Promise.all([n1, n2, n3].map((node) => node.kill()))
  const [forgotten, forked] = [bytesOf('forgotten', 100_000), bytesOf('forked', 100_000)]
  await killAll()
  for (const { data } of [n1, n2]) cpSync(data, `${data}.copy`, { recursive: true })
  await start(n1, n2, n3)
  await at('n3').deploy(jarPath('forgotten'), forgotten)
  await untilStatus(at('n3'), FULL)
  await n3.stop()
  await killAll()
  for (const { data } of [n1, n2]) {
    rmSync(data, { recursive: true })
    renameSync(`${data}.copy`, data)
  }
  await start(n1, n2)
  await at('n1').deploy(jarPath('forked'), forked)

  const ended = Promise.all([n1.ends(), n2.ends()])
  await n3.start()
  expect(await ended).toMatchObject([{ code: 1 }, { code: 1 }])
  expect(n1.logTail()).toContain('aether salvage')
  await untilStatus(at('n3'), { members: including({ conflict: 'rolled-back' }) })
  await n3.stop()
  expect(await recover(n3, '--others-are-off')).toMatchObject({ exitCode: 0 })
  const salvaged = await aether(['salvage', `${n1.data}.salvaged`, '--config', n1.config])
  expect(salvaged.stdout, salvaged.stderr).toContain('AETHER_CLUSTER_NAME=salvaged')
  rmSync(n1.data, { recursive: true })
  renameSync(`${n1.data}.salvaged`, n1.data)
  const settings = readFileSync(n1.config, 'utf8').replace(/^name = .*\n/m, '')
  writeFileSync(n1.config, settings.replace('[cluster]', '[cluster]\nname = "salvaged"'))
  await start(n1, n3)
  await at('n3').json('import', `${n1.origin}/repository/releases`, '--repository', 'releases')
  expect(await at('n3').digest(jarPath('forgotten'))).toBe(sha256(forgotten))
  expect(await at('n3').digest(jarPath('forked'))).toBe(sha256(forked))
})
