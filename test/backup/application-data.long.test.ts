/** The data directories and persistent caches of one node, through backups and restores. */
import fs from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { killRunner } from '../../src/platform/runner/start.process.ts'
import { TeamNode } from '../platform/team-node.ts'
import { startServer } from '../support/fixture/server.ts'

const PATIENCE = { timeout: 60_000 }
const MB = 1_024 ** 2

const dataOf = ({ server }: TeamNode, id: string, ...path: string[]) =>
  join(server.data, 'instances', id, 'data', ...path)

async function statusOf(node: TeamNode) {
  return JSON.parse((await node.run('blueprint status shop --json')).stdout)
}

async function startShop(rest: string, launcherOf = (_directory: string) => undefined) {
  const node = new TeamNode()
  await node.start(launcherOf(node.directory))
  await node.ok('infra install caching')
  await node.deploy('com.acme:db:1', 'export const slice = {}')
  await node.apply('shop', `requires = ["caching"]\n${rest}`)
  return node
}

const backupOf = ({ directory }: TeamNode) => `${directory}/backups --key ${directory}/backup.key`

async function restore(backup: string): Promise<TeamNode> {
  const node = new TeamNode()
  await node.start()
  await node.ok(`backup restore ${backup} --take-over`)
  return node
}

const untilHealthy = (node: TeamNode) =>
  expect.poll(async () => (await statusOf(node)).state, PATIENCE).toBe('healthy')

test('directories come back with their files, also detached ones, unless they opt out', async () => {
  const source =
    await startShop(`[slices.db]\nartifact = "com.acme:db:1"\ndata = true\ninstances = 2
    [slices.scratch]\nartifact = "com.acme:db:1"\ndata = true\nbackup = false`)
  const backup = backupOf(source)
  const large = Buffer.concat([1, 2, 3, 4].map((byte) => Buffer.alloc(MB, byte)))
  const oddName = Buffer.from('/caf\xe9', 'latin1')
  const odd = (node) => Buffer.concat([Buffer.from(dataOf(node, 'shop.db.1', 'sub')), oddName])
  fs.mkdirSync(dataOf(source, 'shop.db.1', 'sub'))
  fs.writeFileSync(odd(source), '', { mode: 0o754 })
  fs.writeFileSync(dataOf(source, 'shop.db.1', 'large'), large)
  fs.symlinkSync('../elsewhere', dataOf(source, 'shop.db.1', 'link'))
  for (const id of ['shop.db.2', 'shop.scratch.3']) fs.writeFileSync(dataOf(source, id, 'id'), id)
  await source.ok('blueprint scale shop db 1')
  expect(await source.json(`backup create ${backup}`)).toMatchObject({ excluded: [] })
  fs.writeFileSync(dataOf(source, 'shop.db.1', 'large'), large.fill(9, 0, 10))
  const { addedBytes } = await source.json(`backup create ${backup}`)
  expect(addedBytes / MB).toBeCloseTo(1, 0)

  const target = await restore(backup)
  await untilHealthy(target)
  expect(fs.readFileSync(dataOf(target, 'shop.db.1', 'large')).equals(large)).toBe(true)
  expect(fs.statSync(odd(target)).mode & 0o777).toBe(0o754)
  expect(fs.readlinkSync(dataOf(target, 'shop.db.1', 'link'))).toBe('../elsewhere')
  const scratch = (await statusOf(target)).instances.find(({ slice }) => slice === 'scratch')
  expect(fs.readdirSync(dataOf(target, scratch.id))).toEqual([])

  // The detached directory is still only a copy, which the next backup passes on.
  expect(await target.json(`backup create ${backup}`)).toMatchObject({ excluded: [] })
  const third = await restore(backup)
  await third.ok('blueprint scale shop db 2')
  expect(fs.readFileSync(dataOf(third, 'shop.db.2', 'id'), 'utf8')).toBe('shop.db.2')

  const { sizeBytes } = await third.json(`backup create ${backup}`)
  await third.ok('blueprint delete shop --data')
  expect((await third.json(`backup create ${backup}`)).sizeBytes).toBeLessThan(sizeBytes - 3 * MB)
})

test('a directory that cannot be copied keeps its previous copy, and is reported', async () => {
  const source = await startShop('[slices."com.acme:db:1"]\ndata = true')
  const backup = backupOf(source)
  const directory = dataOf(source, 'shop.db.1')
  fs.writeFileSync(join(directory, 'orders'), 'first')
  await source.ok(`backup create ${backup}`)
  fs.writeFileSync(join(directory, 'orders'), 'second')
  fs.renameSync(directory, `${directory}-away`)
  const metrics = async () => (await fetch(`${source.server.url}/metrics`)).text()
  // The time is that of the previous copy.
  const omission = /\b20\d\d-\S+Z .*\bshop\.db\.1 .*missing/
  expect((await source.ok(`backup create ${backup}`)).stdout).toMatch(omission)
  expect((await source.run('doctor')).stdout).toMatch(omission)
  expect(await metrics()).toContain('\naether_backup_omissions 1')
  const target = await restore(backup)
  await untilHealthy(target)
  expect(fs.readFileSync(dataOf(target, 'shop.db.1', 'orders'), 'utf8')).toBe('first')

  fs.renameSync(`${directory}-away`, directory)
  await source.ok(`backup create ${backup}`)
  expect((await source.run('doctor')).stdout).not.toMatch(omission)
  expect(await metrics()).toContain('\naether_backup_omissions 0')

  const [{ pid }] = (await statusOf(source)).instances
  await source.apply(
    'shop',
    'requires = ["caching"]\n[slices."com.acme:db:1"]\ndata = true\nbackup = false',
  )
  expect((await statusOf(source)).instances).toMatchObject([{ pid }])
  fs.renameSync(directory, `${directory}-away`)
  expect(await source.json(`backup create ${backup}`)).toMatchObject({ excluded: [] })
})

test('persistent caches come back once, with the options of their slices', async () => {
  const source = await startShop(
    '[slices]\n[caches.jobs]\nengine = "persistent"\npartitioned = true',
  )
  const backup = backupOf(source)
  const code = `export const slice = {
    start: (context) => context.cache('coded', { engine: 'persistent' }).set('a', 1) }`
  await source.deploy('com.acme:coder:1', code)
  await source.apply('other', 'requires = ["caching"]\n[slices."com.acme:coder:1"]')
  await source.ok('blueprint scale other coder 0')
  const put = (node, cache, key, value) => node.call('shop/caching put', { cache, key, value })
  const get = (node, cache, key) => node.call('shop/caching get', { cache, key })
  for (const key of 'abc') for (const cache of ['jobs', 'pages']) await put(source, cache, key, 1)
  expect(await source.json(`backup create ${backup}`)).toMatchObject({ excluded: [] })

  const target = await restore(backup)
  for (const key of 'abc') await expect.poll(() => get(target, 'jobs', key), PATIENCE).toBe(1)
  expect(await get(target, 'pages', 'a')).not.toBe(1)
  const coded = { entries: 1, settings: { engine: 'persistent' } }
  expect(await target.json('cache stats other/coded')).toMatchObject(coded)
  await put(target, 'jobs', 'a', 2)
  await target.ok('cache clear other/coded')
  const { data, port } = target.server
  await target.server.stop()
  await killRunner(data)
  await startServer({ data, port, cwd: target.directory })
  await expect.poll(() => get(target, 'jobs', 'a'), PATIENCE).toBe(2)

  await target.ok(`backup create ${backup}`)
  const third = await restore(backup)
  await expect.poll(() => get(third, 'jobs', 'a'), PATIENCE).toBe(2)
  const { caches } = await third.json('cache list')
  expect(caches.filter(({ entries }) => entries > 0).map(({ name }) => name)).toEqual(['shop/jobs'])
})
