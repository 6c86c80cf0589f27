/** What the blueprint commands do and say, on three nodes. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { beforeAll, expect, test } from 'vitest'
import { Actor } from '../../node/access/fixture.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { applyHello, hello } from './hello.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const site = sharedSite()
let admin: Actor

beforeAll(async () => {
  for (const version of ['1', '2']) await site.store('hello', version, hello(version))
  await site.store('hello', '3', 'process.exit(1)')
  const token = site.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  admin = new Actor(site.arena.node('n2').origin, token)
})

function apply(actor, name, version, { paths = [`/${name}/*`], flags = '' } = {}) {
  const file = `[blueprint]
    name = "${name}"
    requires = ["http-routing"]
    min_healthy_time = 0
    [slices."com.acme:hello:${version}"]
    memory = "128MB"
    [routing]
    ${paths.map((path) => `"${path}" = "hello"`).join('\n')}`
  writeFileSync(join(actor.home, 'it.toml'), file)
  return actor.run(`blueprint apply it.toml ${flags}`.trim())
}

const get = async (path) => `${(await sendRequest(site.router('n2') + path)).body}`

test('apply || rollback keeps the good release, and the printed command goes further', async () => {
  await apply(admin, 'shop', 1, { paths: ['/shop/*', '/old/*'] })
  const ci = await admin.createToken('ci --role release --blueprint shop --all-groups')
  expect((await apply(ci, 'shop', 2)).exitCode).toBe(0)
  expect((await apply(ci, 'shop', 3)).exitCode).toBe(1)
  const { exitCode, stderr } = await ci.run('blueprint rollback shop')
  expect([exitCode, await get('/shop/')]).toEqual([1, '2'])
  expect(stderr).toContain('com.acme:hello:2')
  const rollback = await ci.run(/aether (blueprint rollback .*\d)/.exec(stderr)[1])
  expect(rollback).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('hello:1') })
  expect(await get('/old/')).toBe('1')
})

test('the stable file ends a canary, which has not failed and is no default target', async () => {
  await apply(admin, 'news', 1)
  await apply(admin, 'news', 2, { flags: '--canary 20%' })
  expect((await apply(admin, 'news', 2, { flags: '--dry-run' })).stderr).not.toContain('canary')
  for (const flags of ['--dry-run', '']) {
    expect((await apply(admin, 'news', 1, { flags })).stderr).toContain('canary')
  }
  const { versions } = await admin.json('blueprint history news')
  expect(versions[1]).toMatchObject({ hasFailed: false, isEndedCanary: true })
  expect((await admin.run('blueprint rollback news')).exitCode).toBe(1)
})

test('the dry run, the apply and the status name the other blueprint', async () => {
  await apply(admin, 'api', 1)
  for (const flags of ['--dry-run', '--no-wait', '']) {
    const { stdout } = await apply(admin, 'billing', 2, { paths: ['/api/bills/*'], flags })
    expect(stdout.match(/^warning: .*"api"/gm)).toHaveLength(1)
  }
  expect(await admin.ok('blueprint status api')).toMatch(/^warning: .*"billing"/m)
})

test('a paused slice finishes its open requests, and gets no new ones on any node', async () => {
  await applyHello(site, 'orders', '1')
  await site.routed('/orders/')
  const urls = NODES.map((id) => `${site.router(id)}/orders/`)
  const statuses = () => Promise.all(urls.map(async (url) => (await sendRequest(url)).status))
  const uploads = urls.map((url) => request(url, { method: 'POST' }))
  const responses = uploads.map((upload) => once(upload, 'response'))
  await Promise.all(uploads.map((upload) => new Promise((sent) => upload.write('a', sent))))
  expect(await statuses()).toEqual([200, 200, 200])

  const paused = admin.json('blueprint scale orders hello 0')
  await until(async () => (await statuses()).every((status) => status === 503))
  for (const upload of uploads) upload.end()
  for (const [response] of await Promise.all(responses)) expect(await text(response)).toBe('1')
  expect((await paused).instances).toEqual([])
  expect(await statuses()).toEqual([503, 503, 503])
})
