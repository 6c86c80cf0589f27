/** New versions on three nodes, while requests to the routers of all of them go on: none may fail. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, describe, expect, test } from 'vitest'
import { Actor } from '../../node/access/fixture.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { applyHello, underLoad } from './hello.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const site = sharedSite()
let admin: Actor

/** Answers with its word, or counts the uploads under way. It does not wait for them to end. */
const program = (word: string) => `
  process.on('SIGTERM', () => process.kill(process.pid, 'SIGKILL'))
  let uploads = 0
  export default {
    async fetch(request) {
      if (request.url.endsWith('/uploads')) return new Response(String(uploads))
      if (request.method === 'POST') uploads++
      return new Response('${word}' + (await request.text()))
    },
  }`

beforeAll(async () => {
  await site.store('hello', '1', program('one'))
  await site.store('hello', '2', program('two'))
  await site.store('hello', '3', "console.log('no table product'); process.exit(3)")
  const token = site.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  admin = new Actor(site.arena.node('n2').origin, token)
})

/** Each test has a blueprint of its own, which begins with version 1. */
async function running(name: string, instances = 3): Promise<void> {
  const { exitCode, stderr } = await applyHello(site, name, '1', { instances })
  expect(exitCode, stderr).toBe(0)
  await site.routed(`/${name}/`)
}

describe.concurrent('a blueprint on three nodes', () => {
  test('runs on each, gets a new version step by step, and the one before by a rollback', async () => {
    await running('rolled')
    const { instances } = await site.status('rolled')
    expect(instances.map(({ node }) => node).sort()).toEqual(NODES)
    const forth = await underLoad(site, 'rolled', async () => {
      expect(await applyHello(site, 'rolled', '2', { at: 'n2' })).toMatchObject({ exitCode: 0 })
    })
    expect(forth).toEqual(['one', 'two'])
    const back = await underLoad(site, 'rolled', async () => {
      expect(await site.run(['blueprint', 'rollback', 'rolled'])).toMatchObject({ exitCode: 0 })
    })
    expect(back).toEqual(['two', 'one'])
  })

  test('takes a version back that crashes, and the command says why', async () => {
    await running('broken')
    const answers = await underLoad(site, 'broken', async () => {
      const { exitCode, stderr } = await applyHello(site, 'broken', '3')
      expect(exitCode).toBe(1)
      expect(stderr).toMatch(/revision 2 .*code 3\b/)
      expect(stderr).toContain('no table product')
    })
    expect(answers).toEqual(['one'])
  })

  test('lets an instance that is replaced finish the request that it has', async () => {
    await running('drained', 1)
    const [{ node }] = (await site.status('drained')).instances
    const url = `${site.router(NODES.find((id) => id !== node))}/drained/`
    const upload = request(url, { method: 'POST' })
    const answer = new Promise((resolve) => {
      upload.on('response', (response) => resolve(text(response))).on('error', resolve)
    })
    upload.write(' got')
    const ask = async (path: string) => (await sendRequest(url + path).catch(() => ({}))).body
    await until(async () => (await ask('uploads')) === '1')
    const applied = applyHello(site, 'drained', '2', { instances: 1 })
    await until(async () => (await ask('')) === 'two')
    // An instance without requests would be gone after one second.
    await sleep(3_000)
    upload.end(' all')
    expect(await answer).toBe('one got all')
    expect(await applied).toMatchObject({ exitCode: 0 })
  })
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

describe('the blueprint commands', () => {
  test('apply || rollback keeps the good release, and the printed command goes further', async () => {
    await apply(admin, 'shop', 1, { paths: ['/shop/*', '/old/*'] })
    const ci = await admin.createToken('ci --role release --blueprint shop --all-groups')
    expect((await apply(ci, 'shop', 2)).exitCode).toBe(0)
    expect((await apply(ci, 'shop', 3)).exitCode).toBe(1)
    const { exitCode, stderr } = await ci.run('blueprint rollback shop')
    expect([exitCode, await get('/shop/')]).toEqual([1, 'two'])
    expect(stderr).toContain('com.acme:hello:2')
    const rollback = await ci.run(/aether (blueprint rollback .*\d)/.exec(stderr)[1])
    expect(rollback).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('hello:1') })
    expect(await get('/old/')).toBe('one')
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
    await running('orders')
    const urls = NODES.map((id) => `${site.router(id)}/orders/`)
    const statuses = () => Promise.all(urls.map(async (url) => (await sendRequest(url)).status))
    const uploads = urls.map((url) => request(url, { method: 'POST' }))
    const responses = uploads.map((upload) => once(upload, 'response'))
    await Promise.all(uploads.map((upload) => new Promise((sent) => upload.write('a', sent))))
    expect(await statuses()).toEqual([200, 200, 200])

    const paused = admin.json('blueprint scale orders hello 0')
    await until(async () => (await statuses()).every((status) => status === 503))
    for (const upload of uploads) upload.end()
    for (const [response] of await Promise.all(responses)) expect(await text(response)).toBe('onea')
    expect((await paused).instances).toEqual([])
    expect(await statuses()).toEqual([503, 503, 503])
  })
})
