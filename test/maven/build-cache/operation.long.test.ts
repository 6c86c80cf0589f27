/** Build caches in backups, on damaged disks, and without a quorum. */
import { hash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { MiB, startNode } from '../../backup/fixture.ts'
import { Actor } from '../../node/access/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { noise } from '../protocol/client.ts'

const ADD = 'repo add outputs --type cache --size 100MB'
const SOON = { timeout: 40_000, interval: 200 }

const entry = (digit: string) => `/repository/outputs/${digit.repeat(32)}`

function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((each) => each.isFile())
    .map((each) => join(each.parentPath, each.name))
}

async function startCluster() {
  const directory = temporaryDirectory()
  const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory })
  onTestFinished(() => cluster.close())
  const nodes = [...cluster.nodes.values()]
  await Promise.all(nodes.map((node) => node.start()))
  await Promise.all(nodes.map((node) => node.ready()))
  await cluster.authorize()
  const token = cluster.credentials['Authorization']?.replace('Bearer ', '')
  return { cluster, admins: nodes.map(({ origin }) => new Actor(origin, token)) }
}

test('a backup has the settings of a cache, and of its files only those that were deployed too', async () => {
  const admin = await startNode()
  await admin.json(...ADD.split(' '))
  const [cached, shared] = [noise(MiB, 'cached'), noise(MiB, 'shared')]
  await admin.deploy(entry('a'), cached)
  await admin.deploy(entry('b'), shared)
  await admin.deploy(entry('c'), Buffer.from('a small output'))
  await admin.json('backup', 'create', 'out')
  // The blob is in the first backup's list already, as one of the cache.
  const jar = '/repository/releases/com/acme/app/1.0/app-1.0.jar'
  await admin.deploy(jar, shared)
  await admin.json('backup', 'create', 'out')
  await admin.json('backup', 'verify', 'out')
  const objects = filesBelow(join(admin.home, 'out')).map((file) => readFileSync(file))
  const has = (bytes) => objects.some((object) => object.includes(bytes))
  expect([has(cached), has('a small output'), has(shared)]).toEqual([false, false, true])

  const next = await startNode(admin.home)
  await next.json('backup', 'restore', 'out')
  expect(await next.digest(jar)).toBe(hash('sha256', shared))
  expect(await next.digest(entry('b'))).toBe(404)
  await expect
    .poll(async () => (await next.json('repo', 'list')).repositories)
    .toContainEqual(expect.objectContaining({ name: 'outputs', size: 100 * MiB, entries: 0 }))
})

test('an entry that is damaged near its end is a miss, until it is uploaded again', async () => {
  const admin = await startNode()
  await admin.json(...ADD.split(' '))
  const output = noise(13 * MiB, 'output')
  await admin.deploy(entry('a'), output)
  const end = output.subarray(-1_000)
  const chunk = filesBelow(join(admin.server.data, 'chunks')).find((file) =>
    readFileSync(file).includes(end),
  )
  writeFileSync(chunk, readFileSync(chunk).fill(0, 1_000, 2_000))
  expect(await admin.digest(entry('a'))).toBe(404)
  await admin.deploy(entry('a'), output)
  expect(await admin.digest(entry('a'))).toBe(hash('sha256', output))
})

test('without a quorum reads miss and uploads are discarded, until the lease has run out', async () => {
  const { cluster, admins } = await startCluster()
  const [first, second] = admins
  await first.ok(ADD)
  await expect.poll(async () => (await second.send('PUT', entry('a'), 'x')).status).toBe(201)
  expect(await first.status(entry('a'))).toBe(200)
  await Promise.all([cluster.node('n2').kill(), cluster.node('n3').kill()])
  const answers = await Promise.all([first.get(entry('b')), first.send('PUT', entry('c'), 'x')])
  expect(answers.map(({ status }) => status)).toEqual([404, 202])
  await expect.poll(() => first.status(entry('a')), SOON).toBe(503)
  await cluster.node('n2').start()
  await expect.poll(() => first.status(entry('a')), SOON).toBe(200)
})
