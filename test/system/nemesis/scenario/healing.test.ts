/** Five nodes, of which none holds everything, keep all copies of all chunks. */
import { hash } from 'node:crypto'
import { readFileSync, rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { aether } from '../../../cli/fixture.ts'
import { chunkFile, chunksIn, flipByte } from '../../../support/fixture/damage.ts'
import { SEED } from '../../../support/fixture/seed.ts'
import { seededBytes } from '../../../support/twin/random.ts'
import { Arena } from '../arena.ts'

const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5']
const PATIENT = { timeout: 150_000, interval: 250 }
const LONG = { timeout: 15 * 60_000 }

/** Each is one chunk. */
const FILES = Array.from({ length: 40 }, (_, at) => {
  const bytes = Buffer.from(seededBytes(at, 100_000))
  const path = `releases/com/acme/keep/a${at}/1.0/a${at}-1.0.jar`
  return { path, bytes, digest: hash('sha256', bytes) }
})

async function openFilled(): Promise<Arena> {
  const arena = await Arena.open({ seed: SEED, founders: FIVE })
  onTestFinished(() => arena.close())
  await arena.start()
  for (const { path, bytes } of FILES) {
    await expect.poll(() => send(arena, 'n1', 'PUT', path, bytes), PATIENT).toBeLessThan(300)
  }
  await expect.poll(() => copiesOf(arena), PATIENT).toEqual(FILES.map(() => 3))
  return arena
}

async function send(arena: Arena, id: string, method: string, path: string, body?: Buffer) {
  const url = `${arena.node(id).origin}/repository/${path}`
  const answer = await fetch(url, { method, body, headers: arena.cluster.credentials })
  await answer.arrayBuffer()
  return answer.status
}

function run(arena: Arena, id: string, ...args: string[]) {
  const token = arena.cluster.credentials.Authorization.slice(7)
  return aether([...args, '--server', arena.node(id).origin, '--token', token])
}

const status = async (arena: Arena, id: string) =>
  (await run(arena, id, 'cluster', 'status')).stdout

const untilFull = (arena: Arena, id: string) =>
  expect
    .poll(() => run(arena, id, 'cluster', 'status', '--check'), PATIENT)
    .toMatchObject({ exitCode: 0 })

/** For each file, the running nodes with its chunk on their disks. */
function holdersOf(arena: Arena, files = FILES) {
  const disks = arena.cluster
    .running()
    .map((node) => ({ node, held: new Set(chunksIn(node.data)) }))
  return files.map(({ digest }) =>
    disks.filter(({ held }) => held.has(digest)).map((it) => it.node),
  )
}

const copiesOf = (arena: Arena, files = FILES) =>
  holdersOf(arena, files).map(({ length }) => length)

async function expectAllReadable(arena: Arena, files): Promise<void> {
  for (const { origin } of arena.cluster.running()) {
    for (const { path, bytes } of files) {
      const { credentials: headers } = arena.cluster
      const answer = await fetch(`${origin}/repository/${path}`, { headers })
      expect(bytes.equals(Buffer.from(await answer.arrayBuffer())), path).toBe(true)
    }
  }
  expect(arena.crashes()).toEqual([])
}

test('damage is repaired or named, and space comes back while a member is down', {
  ...LONG,
  tags: ['ci'],
}, async () => {
  const arena = await openFilled()
  await untilFull(arena, 'n1')
  const [rotten, removed, lost] = FILES
  const [ofRotten, ofRemoved, ofLost] = holdersOf(arena)
  for (const { data } of ofRotten.slice(1)) flipByte(chunkFile(data, rotten.digest), 9)
  rmSync(chunkFile(ofRemoved[0].data, removed.digest))
  for (const { data } of ofLost) flipByte(chunkFile(data, lost.digest), 9)

  const verified = await run(arena, 'n2', 'verify', '--json')
  const { nodes, unreadable } = JSON.parse(verified.stdout)
  expect([verified.exitCode, unreadable.files]).toEqual([1, [lost.path]])
  expect(nodes.reduce((sum, { check }) => sum + check.repairedChunks, 0)).toBe(3)
  for (const { data } of ofRotten) {
    expect(readFileSync(chunkFile(data, rotten.digest)).equals(rotten.bytes)).toBe(true)
  }
  // The count and the list of files can be a heartbeat apart.
  await expect
    .poll(async () => (await arena.status('n3')).copies.chunks, PATIENT)
    .toContainEqual({ copies: 0, count: 1 })
  await expect.poll(() => status(arena, 'n3'), PATIENT).toContain(lost.path)
  expect(await send(arena, 'n4', 'PUT', lost.path, lost.bytes)).toBeLessThan(300)
  await untilFull(arena, 'n3')

  const onFifth = chunksIn(arena.node('n5').data).filter((it) => FILES.some((f) => f.digest === it))
  await arena.node('n5').kill()
  await expect
    .poll(async () => (await arena.status('n1')).copies.chunks[0]?.count, PATIENT)
    .toBeGreaterThanOrEqual(onFifth.length)
  expect((await arena.status('n1')).copies).toMatchObject({
    chunks: [{ copies: 2 }],
    chunksAgeMs: expect.any(Number),
  })
  const [kept, deleted] = [FILES.slice(0, 20), FILES.slice(20)]
  for (const { path } of deleted) expect(await send(arena, 'n1', 'DELETE', path)).toBe(204)
  expect((await run(arena, 'n1', 'trash', 'purge', '--all')).exitCode).toBe(0)
  await expect.poll(() => copiesOf(arena, deleted), PATIENT).toEqual(deleted.map(() => 0))
  await arena.start(['n5'])
  await expect.poll(() => copiesOf(arena, deleted), PATIENT).toEqual(deleted.map(() => 0))
  await expectAllReadable(arena, kept)
})
