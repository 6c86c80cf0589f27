/** A build cache on a real node, as its administrator and HTTP clients see it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import type { Server } from '../../support/fixture/server.ts'

let server: Server
let [admin, anonymous, ci, developer]: Actor[] = []

const entry = (digit: string) => `outputs/${digit.repeat(32)}`
const listed = async (name = 'outputs') =>
  (await admin.json('repo list')).repositories.find((each) => each.name === name)

async function addCache(name: string) {
  await admin.ok(`repo add ${name} --type cache --size 1MB`)
  await admin.ok(`grant token:ci deploy --repository ${name}`)
  await admin.ok(`grant authenticated read --repository ${name}`)
}

beforeAll(async () => {
  ;({ server, admin, anonymous } = await startCompany())
  ci = await admin.createToken('ci --role read')
  developer = await admin.createToken('developer --role deploy --repository snapshots')
  await addCache('outputs')
})

afterAll(() => server.stop())

test('CI writes, developers read, and hits, misses and size are shown', async () => {
  await addCache('counted')
  const path = `counted/${'a'.repeat(32)}`
  expect(await developer.status(path)).toBe(404)
  expect((await developer.send('PUT', path, 'poison')).status).toBe(403)
  expect((await anonymous.send('PUT', path, 'poison')).status).toBe(401)
  expect((await ci.send('PUT', path, 'classes')).status).toBe(201)
  expect(await developer.get(path)).toMatchObject({ status: 200, text: 'classes' })
  expect(await anonymous.status(path)).toBe(401)
  expect(await admin.ok('repo list')).toMatch(/cache +size 1.0 MB \(7 B used\); hits 1; misses 1/)
  const { text } = await admin.get('/metrics')
  expect(text).toContain('aether_build_cache_requests_total{repository="counted",outcome="hit"} 1')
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
  const outputs = '[repositories.outputs]\ntype = "cache"\nsize = "1MB"'
  expect(exported).toContain(outputs)
  const changed = exported.replace(outputs, outputs.replace('1MB', '3MB'))
  const added = '[repositories.second]\ntype = "cache"\nsize = "2GB"'
  writeFileSync(join(admin.home, 'c.toml'), `${changed}\n${added}\n`)
  await admin.ok('config apply c.toml')
  expect([(await listed()).size, (await listed('second')).size]).toEqual([3 * 2 ** 20, 2 ** 31])
  expect((await admin.run('config plan c.toml')).exitCode).toBe(0)
})
