/** A build cache on a real node, as its administrator and HTTP clients see it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Server } from '../../fixture/server.ts'
import { type Actor, startCompany } from '../../node/access/fixture.ts'

let server: Server
let [admin, anonymous, ci, developer]: Actor[] = []

const entry = (digit: string) => `outputs/${digit.repeat(32)}`
const listed = async (name = 'outputs') =>
  (await admin.json('repo list')).repositories.find((each) => each.name === name)

beforeAll(async () => {
  ;({ server, admin, anonymous } = await startCompany())
  await admin.ok('repo add outputs --type cache --size 1MB')
  ci = await admin.createToken('ci --role read')
  developer = await admin.createToken('developer --role deploy --repository snapshots')
  await admin.ok('grant token:ci deploy --repository outputs')
  await admin.ok('grant authenticated read --repository outputs')
})

afterAll(() => server.stop())

test('CI writes, developers read, and hits, misses and size are shown', async () => {
  expect(await developer.status(entry('a'))).toBe(404)
  expect((await developer.send('PUT', entry('a'), 'poison')).status).toBe(403)
  expect((await anonymous.send('PUT', entry('a'), 'poison')).status).toBe(401)
  expect((await ci.send('PUT', entry('a'), 'classes')).status).toBe(201)
  expect(await developer.get(entry('a'))).toMatchObject({ status: 200, text: 'classes' })
  expect(await anonymous.status(entry('a'))).toBe(401)
  expect(await admin.ok('repo list')).toMatch(/cache +size 1.0 MB \(7 B used\); hits 1; misses 1/)
  const { text } = await admin.get('/metrics')
  expect(text).toContain('aether_build_cache_requests_total{repository="outputs",outcome="hit"} 1')
})

test('an upload that cannot be stored gets 202, and is counted', async () => {
  const answer = await ci.send('PUT', entry('b'), Buffer.alloc(3_000_000))
  expect(answer).toMatchObject({ status: 202, text: expect.stringContaining('Discarded') })
  expect(await ci.status(entry('b'))).toBe(404)
  expect(await listed()).toMatchObject({ discarded: 1 })
})

test('an entry is deleted by those who may delete, and goes to no trash', async () => {
  await ci.send('PUT', entry('c'), 'poison')
  expect((await ci.send('DELETE', entry('c'))).status).toBe(403)
  expect((await admin.send('DELETE', entry('c'))).status).toBe(204)
  expect(await ci.status(entry('c'))).toBe(404)
  expect((await admin.json('trash list')).items).toEqual([])
})

test('a cache takes no artifacts, is in no group, and its uploads are not audited', async () => {
  expect(await admin.deploy('com.acme:app:1.0', 'outputs')).toBe(400)
  expect((await listed('public')).members).toEqual(['releases', 'snapshots'])
  expect((await admin.run('repo add all --members outputs')).stderr).toContain('is a build cache')
  expect((await admin.audit()).filter((line) => line.startsWith('ci '))).toEqual([])
})

test('a cache needs a size', async () => {
  expect((await admin.run('repo add more --type cache')).stderr).toContain('--size 50GB')
  expect((await admin.run('repo set outputs --size 50')).stderr).toContain('at least 1MB')
})

test('aether config exports a cache, and adds and changes one', async () => {
  const exported = await admin.ok('config export')
  expect(exported).toContain('[repositories.outputs]\ntype = "cache"\nsize = "1MB"')
  const added = '[repositories.second]\ntype = "cache"\nsize = "2GB"'
  writeFileSync(join(admin.home, 'c.toml'), `${exported.replace('"1MB"', '"3MB"')}\n${added}\n`)
  await admin.ok('config apply c.toml')
  expect([(await listed()).size, (await listed('second')).size]).toEqual([3 * 2 ** 20, 2 ** 31])
  expect((await admin.run('config plan c.toml')).exitCode).toBe(0)
})
