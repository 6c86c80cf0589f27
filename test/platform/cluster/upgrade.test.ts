/** A released cluster with a routed application and a cache becomes one of this version. */
import { chmodSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { expectSeamlessUpgrade } from '../model-based/real-sequences.ts'
import { applyHello, hello, underLoad } from './hello.ts'
import { NODES, Site } from './site.ts'

const THIS_VERSION = join(import.meta.dirname, '../../..')

const BLUEPRINT = `[blueprint]
  name = "shop"
  requires = ["http-routing", "caching"]
  [slices."com.acme:hello:1"]
  instances = 3
  memory = "128MB"
  [routing]
  "/shop/*" = "hello"`

test('nodes and services of the previous release are upgraded under load', async () => {
  const release = PREVIOUS_RELEASE
  const programs = temporaryDirectory()
  chmodSync(programs, 0o755)
  const install = (id: string, version: string) => {
    symlinkSync(version, join(programs, 'next'))
    renameSync(join(programs, 'next'), join(programs, id))
  }
  const released = unpackReleasedProgram(release, programs)
  for (const id of NODES) install(id, released)
  const site = new Site()
  await site.start(NODES, (id) => join(programs, id, 'bin/aether.mjs'))
  onTestFinished(() => site.close())
  const run = async (...args: string[]) => {
    const { exitCode, stdout, stderr } = await site.run(args)
    expect(exitCode, stderr).toBe(0)
    return stdout
  }
  const versions = async () =>
    JSON.parse(await run('infra', 'list', '--json')).services.map(({ version }) => version)

  await expect.poll(versions).toEqual([release, release])
  await run('infra', 'install', 'caching')
  await site.store('hello', '1', hello('one'))
  writeFileSync(join(site.directory, 'shop.toml'), BLUEPRINT)
  await run('blueprint', 'apply', 'shop.toml')
  await site.routed('/shop/')
  const caches = NODES.map((id) => cacheOf(site, id))
  await expect.poll(() => caches[0].set('session', 'ann'), { timeout: 60_000 }).toBe('OK')
  const processes = await site.processes('shop')
  const expectUnchanged = async () => {
    await expect.poll(() => site.processes('shop')).toEqual(processes)
    for (const cache of caches) await expect.poll(() => cache.get('session')).toBe('ann')
  }

  await underLoad(site, 'shop', async () => {
    install('n1', THIS_VERSION)
    await site.arena.node('n1').stop()
    await site.restore()
    await expectUnchanged()

    for (const id of NODES) install(id, THIS_VERSION)
    await run('cluster', 'rolling-restart')
    await run('infra', 'upgrade')
    await expectUnchanged()
  })
  expect(await versions()).not.toContain(release)

  // The runners are still those of the release.
  await site.store('hello', '2', hello('two'))
  expect(await applyHello(site, 'shop', '2')).toMatchObject({ exitCode: 0 })
  expect(await underLoad(site, 'shop', () => {})).toEqual(['two'])
})

test('applications of the previous release run through the upgrade of a cluster', () =>
  expectSeamlessUpgrade(NODES))

function cacheOf(site: Site, id: string): Redis {
  const password = site.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  const port = site.arena.node(id).httpPort + 10_000
  const client = new Redis({ host: '127.0.0.1', port, username: 'shop', password })
  // It connects again while its process is replaced.
  client.on('error', () => {})
  onTestFinished(() => client.disconnect())
  return client
}
