/** New versions on three nodes, while requests to the routers of all of them go on: none may fail. */
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, describe, expect, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { applyHello, underLoad } from './hello.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const site = sharedSite()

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
})

/** Each test has a blueprint of its own, which begins with version 1. */
async function running(name: string, instances = 3): Promise<void> {
  const { exitCode, stderr } = await applyHello(site, name, '1', { instances })
  expect(exitCode, stderr).toBe(0)
  await site.routed(`/${name}/`)
}

describe.concurrent('a blueprint on three nodes', () => {
  test('starts an instance on each, which every router reaches', async () => {
    await running('spread')
    const { instances } = await site.status('spread')
    expect(instances.map(({ node }) => node).sort()).toEqual(NODES)
  })

  test('gets a new version step by step, and the one before by a rollback', async () => {
    await running('rolled')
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
