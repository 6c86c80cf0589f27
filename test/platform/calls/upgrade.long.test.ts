import { join } from 'node:path'
import { expect, test } from 'vitest'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { startServer } from '../../support/fixture/server.ts'
import { TeamNode } from '../team-node.ts'

const BILLING = `let context
export const slice = {
  start: (given) => { context = given },
  methods: {
    pid: { invoke: () => process.pid },
    put: { invoke: (entry) => context.service('caching').put(entry).catch(({ message }) => message) },
  },
}`

test('an instance of 0.5.0 keeps its name, and calls a service once that is upgraded', async () => {
  const node = new TeamNode()
  await node.start(join(unpackReleasedProgram('0.5.0', node.directory), 'bin/aether.mjs'))
  await node.ok('infra install caching')
  await node.deploy('com.acme:billing:1', BILLING)
  const blueprint = 'requires = ["caching"]\n[slices."com.acme:billing:1"]'
  await node.apply('shop', blueprint)
  const pid = await node.call('billing pid')

  const { data, port } = node.server
  await node.server.terminate()
  await startServer({ data, port, cwd: node.directory })
  await expect.poll(() => node.call('billing pid')).toBe(pid)
  await node.apply('copy', blueprint)
  await node.apply('shop', blueprint)
  expect(await node.call('billing pid')).toBe(pid)

  const book = { cache: 'prices', key: 'book' }
  expect(await node.call('billing put', { ...book, value: 9 })).toContain('infra upgrade caching')
  await node.ok('infra upgrade caching')
  await node.call('billing put', { ...book, value: 9 })
  expect(await node.call('shop/caching get', book)).toBe(9)
})

test('persistent caches of 0.11.0 stop evicting only with consent, or as they have chosen', async () => {
  const node = new TeamNode()
  await node.start(join(unpackReleasedProgram('0.11.0', node.directory), 'bin/aether.mjs'))
  await node.ok('infra install caching')
  await node.deploy(
    'com.acme:billing:1',
    `export const slice = { async start(context) {
      await context.cache('coded', { engine: 'persistent' }).set('a', 1)
    } }`,
  )
  const persistent = 'engine = "persistent"\nmax_entries = 2'
  const caches = `[caches.jobs]\n${persistent}\n[caches.pages]\n${persistent}\neviction = "lru"`
  await node.apply('shop', `requires = ["caching"]\n[slices."com.acme:billing:1"]\n${caches}`)

  const { data, port } = node.server
  await node.server.terminate()
  const upgraded = await startServer({ data, port, cwd: node.directory })
  await expect.poll(() => upgraded.output.stderr).toMatch(/action required.*shop\/jobs/)
  await expect.poll(async () => (await node.run('cache list')).exitCode).toBe(0)
  const refused = await node.run('infra upgrade caching')
  expect(refused.exitCode).toBe(1)
  expect(refused.stderr).toMatch(/full: shop\/coded, shop\/jobs \(.*\n.*--stop-eviction/)
  await node.ok('infra upgrade caching --stop-eviction')

  const put = (cache, key) => node.call('shop/caching put', { cache, key, value: 1 })
  for (const key of 'ab') for (const cache of ['jobs', 'pages']) await put(cache, key)
  expect(await put('jobs', 'c')).toContain('full')
  expect(await put('pages', 'c')).not.toEqual(expect.stringContaining('full'))
  expect(await node.call('shop/caching get', { cache: 'jobs', key: 'a' })).toBe(1)
  expect((await node.ok('cache list')).stdout).toContain('shop/jobs is 100% full')
  expect((await node.json('cache stats shop/coded')).settings.eviction).toBe('none')
})
