/** Data directories, and the warnings of `rollback` and `run`, as a team meets them. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { parse } from 'smol-toml'
import { beforeAll, expect, test } from 'vitest'
import { moduleJarOf } from '../support/fixture/jar.ts'
import { TeamNode } from './team-node.ts'

const COUNTER = `
  let counts
  export const slice = { start(context) { counts = context.map('counts') } }
  export default async () => {
    const count = ((await counts.get('visits'))?.value ?? 0) + 1
    await counts.set('visits', count)
    return Response.json(count)
  }`

const node = new TeamNode()
beforeAll(async () => {
  await node.start()
  for (const version of [1, 2]) await node.deploy(`com.acme:store:${version}`, COUNTER)
})

const store = (settings = '', version = 1) =>
  `[slices."com.acme:store:${version}"]\nmemory = "128MB"\n${settings}`
const exists = (id) => existsSync(join(node.server.data, 'instances', id, 'data'))
const errorOf = async (words) => (await node.run(words)).stderr
const listed = async (name) =>
  (await node.json(`blueprint data ${name}`)).directories.map(({ id, state }) => `${id} ${state}`)

test('a detached directory is announced, listed, and removed only by its command', async () => {
  const apply = (count, ...flags) =>
    node.apply('shop', store(`data = true\ninstances = ${count}`), ...flags)
  await apply(2)
  const { stderr } = await apply(1, '--dry-run')
  expect(stderr.match(/shop\.store\.\d+(?=.*aether blueprint data)/g)).toEqual(['shop.store.2'])
  const { detachedDirectories } = JSON.parse((await apply(1, '--json')).stdout)
  expect(detachedDirectories).toMatchObject([{ id: 'shop.store.2' }])
  expect(await listed('shop')).toEqual(['shop.store.1 attached', 'shop.store.2 detached'])
  expect((await apply(2, '--dry-run')).stderr).toMatch(/shop\.store\.2(?!.*aether blueprint data)/)

  expect(await node.error('blueprint delete-data shop.store.1')).toMatchObject({
    statusCode: 409,
    message: expect.stringContaining('shop.store.1'),
  })
  expect(await node.error('blueprint delete-data shop.store.9')).toMatchObject({
    cause: 'not-found',
  })
  expect(exists('shop.store.2')).toBe(true)
  await node.ok('blueprint delete-data shop.store.2')
  await expect.poll(() => listed('shop')).toEqual(['shop.store.1 attached'])
  expect(['shop.store.1', 'shop.store.2'].map(exists)).toEqual([true, false])

  await node.ok('blueprint delete shop --data')
  await expect.poll(() => listed('shop')).toEqual([])
  expect(exists('shop.store.1')).toBe(false)
})

test('data outlasts a plain delete, and delete --data removes it afterwards', async () => {
  const text = `requires = ["http-routing"]\n${store('data = true')}\n[routing]\n"/*" = "store"`
  await node.apply('ledger', text)
  expect(await node.get('/')).toBe('1')
  await node.apply('ledger', '[slices]')
  await node.ok('blueprint delete ledger')
  expect(await listed('ledger')).toEqual(['ledger.store.1 detached'])
  expect(await errorOf('blueprint apply ledger.toml')).toMatch(/data directories.*--inherit/s)
  expect((await node.apply('ledger', text, '--dry-run', '--inherit')).stderr).toContain(
    'ledger.store.1',
  )

  expect(await node.json('blueprint delete ledger --data')).toMatchObject({ revision: 0 })
  await expect.poll(() => listed('ledger')).toEqual([])
  expect(exists('ledger.store.1')).toBe(false)
  expect(await node.error('blueprint delete ledger --data')).toMatchObject({ cause: 'not-found' })
  await node.apply('ledger', text)
  expect(await node.get('/')).toBe('1')
})

test('delete --data empties caches that keep running for another blueprint', async () => {
  await node.ok('infra install caching')
  const names = ['kept', 'gone']
  for (const name of names) await node.apply(name, 'requires = ["caching"]\n[slices]')
  const { port } = parse(readFileSync(join(node.directory, 'aether.toml'), 'utf8')).caching
  for (const username of names) {
    const client = new Redis({ host: '127.0.0.1', port, username, password: node.server.token })
    await client.set('book', 1).finally(() => client.disconnect())
  }
  const filled = async () =>
    (await node.json('cache list')).caches.flatMap(({ name, entries }) => (entries ? name : []))
  await node.ok('blueprint delete gone')
  expect(await filled()).toEqual(['gone/0', 'kept/0'])
  expect(await errorOf('blueprint apply gone.toml')).toMatch(/caching.*--inherit/s)
  await node.ok('blueprint delete gone --data')
  await expect.poll(filled).toEqual(['kept/0'])
})

test('a rollback to a blocked version needs --allow-blocked', async () => {
  await node.apply('risky', store('', 2))
  await node.apply('risky', '[slices]')
  await node.ok('block add com.acme:store:2 --reason', 'leaks passwords')
  const refusal = await errorOf('blueprint rollback risky')
  expect(refusal).toMatch(/store .*blocked.*leaks passwords/)
  const { stderr } = await node.ok(/aether (blueprint rollback .*)/.exec(refusal)[1])
  expect(stderr).toMatch(/note: store .*blocked.*leaks passwords/)
  expect(await node.json('blueprint status risky')).toMatchObject({ state: 'healthy' })
})

test('run replaces its own blueprint, and one from a file only with --replace', async () => {
  await node.apply('notes', store())
  node.write('notes.jar', await moduleJarOf('export default () => new Response()'))
  const run = 'run notes.jar --min-healthy-time 0'
  const history = async () => JSON.parse((await node.ok('blueprint history notes --json')).stdout)
  const isRefused = async () => {
    const before = await history()
    const refusal = { exitCode: 1, stderr: expect.stringContaining('--replace') }
    expect(await node.run(run)).toMatchObject(refusal)
    expect(await history()).toEqual(before)
  }
  await isRefused()
  await node.ok(`${run} --replace`)
  await node.ok(`${run} --memory 256MB --start-timeout 1m --env A=b -- argument`)
  await node.ok(run)

  const { text } = (await history()).versions.at(-1)
  node.write('edited.toml', text.replace('instances = 1', 'instances = 1\nsticky = true'))
  await node.ok('blueprint apply edited.toml')
  await isRefused()
})

test("a request for staging's host does not reach production", async () => {
  await node.deploy('com.acme:site:1', "export default () => new Response('served')")
  const apply = (name, settings, route) => {
    const head = `[blueprint]\nname = "${name}"\nrequires = ["http-routing"]\nmin_healthy_time = 0`
    const rest = `[slices]\n"com.acme:site:1" = 1\n[routing]\n"${route}" = "site"`
    node.write('site.toml', [head, settings, rest].join('\n'))
    return node.ok('blueprint apply site.toml')
  }
  await apply('production', '', '/cart/*')
  const staged = await apply('staging', 'environment = "qa"\nroute_host = "qa.test"', '/api/*')
  expect(staged.stderr).toMatch(/qa\.test .* production\b.*\[routing]/)
  const { stdout } = await node.run('route test GET http://qa.test/cart/ --json')
  expect(JSON.parse(stdout).others).toContainEqual(
    expect.objectContaining({ why: 'other-environment' }),
  )
  await expect.poll(() => node.get('/api/', { host: 'qa.test' })).toBe('served')
  expect(await node.get('/cart/', { host: 'shop.test' })).toBe('served')
  expect(await node.get('/cart/', { host: 'qa.test' })).toContain('404')
})
