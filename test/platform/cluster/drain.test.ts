/** A node with instances and caches is drained while requests go on. */
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { listProcesses } from '../../../src/platform/runner/system/process-table.process.ts'
import { hello } from './hello.ts'
import { Site } from './site.ts'
import { Traffic } from './traffic.ts'

/** With a single copy, a cache survives only if it is handed over. */
const blueprint = `requires = ["http-routing", "caching"]
  [slices."com.acme:hello:1"]
  instances = 3
  memory = "128MB"
  [caches]
  replicas = 1
  [routing]
  "/shop/*" = "hello"`

test('a drained node hands over its instances and caches, and leaves no process', async () => {
  const site = await Site.open()
  onTestFinished(() => site.close())
  await site.run(['infra', 'install', 'caching'])
  await site.store('hello', '1', hello('one'))
  expect(await site.apply('shop', blueprint)).toMatchObject({ exitCode: 0 })
  await site.routed('/shop/')
  const password = site.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  const port = site.arena.node('n1').httpPort + 10_000
  const cache = new Redis({ host: '127.0.0.1', port, username: 'shop', password })
  onTestFinished(() => cache.disconnect())
  await expect.poll(() => cache.set('session', 'ann'), { timeout: 60_000 }).toBe('OK')
  const runners = ['n2', 'n3'].map((id) => site.runnerOf(id))

  const traffic = new Traffic([`${site.router('n1')}/shop/`])
  onTestFinished(async () => void (await traffic.end()))
  await Promise.all([site.arena.drain('n2', 'n1'), site.arena.drain('n3', 'n1')])
  await traffic.more()
  expect(await traffic.end()).toEqual([])

  expect((await site.healthy('shop')).map(({ node }) => node)).toEqual(['n1', 'n1', 'n1'])
  await expect.poll(() => cache.get('session'), { timeout: 30_000 }).toBe('ann')
  expect((await listProcesses()).filter(({ pid }) => runners.includes(pid))).toEqual([])
})
