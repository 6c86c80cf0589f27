import { join } from 'node:path'
import { expect, test } from 'vitest'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { startServer } from '../../support/fixture/server.ts'
import { TeamNode } from '../team-node.ts'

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
