/** Artifacts of many chunks on three nodes: damaged on a disk, cut on their way, and left behind by a node that dies. */
import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Client, head, noise, Wire } from '../../../maven/protocol/client.ts'
import { downloadLarge, largeOf, MiB, PIECE, uploadLarge } from '../../../maven/protocol/large.ts'
import { ClusterFixture, type ClusterNode, sendRequest } from '../../../support/fixture/cluster.ts'
import { rounds } from '../../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'

const NODES = ['n1', 'n2', 'n3']
/** Of the blob store: larger bodies are cut there. */
const CHUNK_BYTES = 4 * MiB

const SERVICES = join(import.meta.dirname, '../../../../lib/infra')

/** The nodes store their services: those chunks, named by their digests, are there from the start and stay. */
const own = new Set(
  readdirSync(SERVICES).map((name) => hash('sha256', readFileSync(join(SERVICES, name)))),
)

let cluster: ClusterFixture

// Each test counts the chunks on the disks, so it has disks of its own.
beforeEach(async () => {
  cluster = await ClusterFixture.found(NODES, {
    directory: temporaryDirectory(),
    host: '127.0.0.1',
  })
  for (const id of NODES) cluster.node(id).launch()
  await Promise.all(NODES.map((id) => cluster.node(id).ready()))
  await cluster.authorize()
  const haveServices = () =>
    NODES.every((id) => filesOf(cluster.node(id)).some(({ name }) => own.has(name)))
  await vi.waitFor(() => expect(haveServices()).toBe(true), { timeout: 20_000 })
}, 60_000)

afterEach(() => cluster.close())

const pathOf = (name: string) => `releases/org/large/${name}/1.0/${name}-1.0.zip`

function clientOf({ httpPort }: ClusterNode): Client {
  return new Client({ port: httpPort }, cluster.credentials)
}

function filesOf(node: ClusterNode) {
  const directory = join(node.data, 'chunks')
  const found = readdirSync(directory, { recursive: true, withFileTypes: true })
  return found.filter((entry) => entry.isFile() && entry.name !== 'unclean')
}

/** Of the files of chunks, with the staged ones, those that the test has led to. */
function chunksOf(node: ClusterNode): string[] {
  return filesOf(node)
    .filter(({ name }) => !own.has(name))
    .map((entry) => join(entry.parentPath, entry.name))
}

async function repairedBy(node: ClusterNode): Promise<number> {
  const { body } = await sendRequest(`${node.origin}/metrics`, { headers: cluster.credentials })
  return Number(/^aether_chunks_repaired_total (\d+)$/m.exec(body)?.[1])
}

async function expectAbsent(path: string): Promise<void> {
  for (const id of NODES) {
    const client = clientOf(cluster.node(id))
    expect([id, (await client.get(path)).status]).toEqual([id, 404])
    client.close()
  }
}

test('a chunk whose bytes rot on one disk is read whole, mended from another node, and counted', async () => {
  const bytes = noise(3 * CHUNK_BYTES, 'rot')
  const node = cluster.node('n1')
  const client = clientOf(node)
  expect((await client.put(pathOf('rot'), bytes)).status).toBe(201)
  const chunks = chunksOf(node)
  expect(chunks.length).toBe(3)
  for (const chunk of chunks) {
    const file = await open(chunk, 'r+')
    await file.write(Buffer.from('rotten'), 0, 6, MiB)
    await file.close()
  }
  const { status, body } = await client.get(pathOf('rot'))
  expect([status, body.equals(bytes)]).toEqual([200, true])
  await expect.poll(() => repairedBy(node), { timeout: 10_000 }).toBe(3)
  client.close()
})

test('an upload cut at any chunk boundary leaves nothing to be seen, and is taken when it is sent again', async () => {
  const path = pathOf('cut')
  const sizeBytes = 4 * CHUNK_BYTES
  const node = cluster.node('n2')
  // The jar of a service may still be staged.
  await expect.poll(() => chunksOf(node)).toEqual([])
  for (let boundary = CHUNK_BYTES; boundary < sizeBytes; boundary += CHUNK_BYTES) {
    const wire = await Wire.connect(node.httpPort)
    const authorization = `Authorization: ${cluster.credentials['Authorization']}`
    await wire.write(head(`PUT /repository/${path}`, authorization, `Content-Length: ${sizeBytes}`))
    for (let sent = 0; sent < boundary; sent += MiB) await wire.write(PIECE)
    await expect.poll(() => chunksOf(node).length, { timeout: 10_000 }).toBeGreaterThan(0)
    wire.destroy()
    await expect.poll(() => chunksOf(node), { timeout: 10_000 }).toEqual([])
    await expectAbsent(path)
  }
  expect(await uploadLarge(node.httpPort, `/repository/${path}`, sizeBytes)).toBe(201)
  for (const id of NODES) {
    const { httpPort } = cluster.node(id)
    expect(await downloadLarge(httpPort, `/repository/${path}`)).toEqual(largeOf(sizeBytes))
  }
})

test('a large artifact whose node is killed half way is not there, and goes through another node', async () => {
  const path = pathOf('killed')
  const sizeBytes = rounds(80, 500) * MiB
  const victim = cluster.node('n3')
  let killed: Promise<void> | undefined
  const upload = uploadLarge(victim.httpPort, `/repository/${path}`, sizeBytes, (sentBytes) => {
    if (sentBytes >= sizeBytes / 2) killed ??= victim.kill()
  })
  await expect(upload).rejects.toThrow()
  await killed
  const other = cluster.node('n1')
  expect((await clientOf(other).get(path)).status).toBe(404)
  expect(await uploadLarge(other.httpPort, `/repository/${path}`, sizeBytes)).toBe(201)
  await victim.start()
  await victim.ready()
  for (const id of NODES) {
    const { httpPort } = cluster.node(id)
    expect(await downloadLarge(httpPort, `/repository/${path}`)).toEqual(largeOf(sizeBytes))
  }
  expect(readdirSync(join(victim.data, 'chunks', 'tmp'))).toEqual([])
}, 240_000)

test('all nodes give back the space of what is deleted, and of what a killed node had left on them', async () => {
  const client = clientOf(cluster.node('n2'))
  expect((await client.put(pathOf('deleted'), noise(3 * CHUNK_BYTES, 'deleted'))).status).toBe(201)
  const victim = cluster.node('n3')
  const before = chunksOf(cluster.node('n1')).length
  const wire = await Wire.connect(victim.httpPort)
  const authorization = `Authorization: ${cluster.credentials['Authorization']}`
  await wire.write(
    head(`PUT /repository/${pathOf('left')}`, authorization, `Content-Length: ${100 * MiB}`),
  )
  for (let sent = 0; sent < 10 * CHUNK_BYTES; sent += MiB) await wire.write(noise(MiB, `${sent}`))
  await expect.poll(() => chunksOf(cluster.node('n1')).length).toBeGreaterThan(before + 4)
  await victim.kill()
  wire.destroy()
  await victim.start()
  await victim.ready()
  const body = JSON.stringify({ target: 'org.large', purge: true })
  const deleted = await client.send('POST', '/api/v1/services/artifact-repo/delete', { body })
  expect(deleted.status).toBe(200)
  client.close()
  for (const id of NODES) {
    const files = () => chunksOf(cluster.node(id))
    await expect.poll(files, { message: id, timeout: 120_000 }).toEqual([])
  }
})
