import { expect, test } from 'vitest'
import { TeamNode } from '../platform/team-node.ts'

test('create and restore name the persistent caches and data directories that they leave out', async () => {
  const [source, target] = [new TeamNode(), new TeamNode()]
  const backup = [`${source.directory}/backups`, '--key', `${source.directory}/backup.key`]
  await source.start()
  expect((await source.ok('backup create', ...backup)).stdout).not.toMatch(/not (included )?in/i)

  await source.ok('infra install caching')
  await source.deploy('com.acme:db:1', 'export const slice = {}')
  const slices = '[slices."com.acme:db:1"]\ndata = true\ninstances = 2'
  await source.apply(
    'shop',
    `requires = ["caching"]\n${slices}\n[caches.jobs]\nengine = "persistent"`,
  )
  await source.ok('blueprint scale shop db 1')
  for (const cache of ['jobs', 'pages'])
    await source.call('shop/caching put', { cache, key: 'a', value: 1 })

  const excluded =
    /Not in this backup:\n.* of shop.db.1 on .*\n.* of shop.db.2 on .*\n.* persistent cache shop\/jobs\n(?! )/
  expect((await source.ok('backup create', ...backup)).stdout).toMatch(excluded)
  await target.start()
  expect((await target.ok('backup restore', ...backup)).stdout).toMatch(excluded)
})
