/** Tasks on three real nodes, during an upgrade from 0.6.0 and with the loss of a machine. */
import { chmodSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { taskDirectory } from '../../../src/platform/runner/paths.disk.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { programOf, Witness } from '../tasks/program.ts'
import { NODES, Site } from './site.ts'

const THIS_VERSION = join(import.meta.dirname, '../../..')

test('tasks need all nodes upgraded, and the loss of their machine fails the rollout', async () => {
  const programs = temporaryDirectory()
  chmodSync(programs, 0o755)
  for (const id of ['n1', 'n2']) symlinkSync(THIS_VERSION, join(programs, id))
  symlinkSync(unpackReleasedProgram('0.6.0', programs), join(programs, 'n3'))
  const site = new Site()
  await site.start(NODES, (id) => join(programs, id, 'bin/aether.mjs'))
  onTestFinished(() => site.close())
  const witness = new Witness()
  const settings = `memory = "128MB"\nenv = { WITNESS = "${await witness.listen()}" }`
  const slices = (version) => `[slices."com.acme:web:${version}"]\n${settings}`
  const migrated = `${slices(2)}\n[before_rollout]\nargs = ["wait"]`
  for (const version of ['1', '2']) await site.store('web', version, programOf(version))
  expect((await site.apply('shop', slices(1))).exitCode).toBe(0)

  expect((await site.run(['task', 'run', 'shop'])).stderr).toContain('does not support tasks yet')
  expect((await site.apply('shop', migrated)).stderr).toContain('does not support tasks yet')
  symlinkSync(THIS_VERSION, join(programs, 'next'))
  renameSync(join(programs, 'next'), join(programs, 'n3'))
  await site.arena.node('n3').kill()
  await site.restore()

  // The task runs on one node, so the other two relay its output.
  const { stdout } = await site.run(['task', 'run', 'shop', '--json', '--', 'lines=20000'])
  for (const at of NODES) {
    const ran = await site.run(['task', 'logs', JSON.parse(stdout).id], { at })
    expect(ran.stdout.trimEnd().split('\n'), ran.stderr).toHaveLength(20_002)
  }

  writeFileSync(join(site.directory, 'shop.toml'), `[blueprint]\nname = "shop"\n${migrated}`)
  await site.run(['blueprint', 'apply', 'shop.toml', '--no-wait'])
  const { id } = await witness.next()
  const { node } = (await site.status('shop')).awaitedTask
  await site.switchOff(node)
  await killRunner(taskDirectory(site.arena.node(node).data))
  const at = NODES.find((other) => other !== node)
  const lost = await site.run(['task', 'logs', id], { at })
  expect(lost.stderr).toMatch(new RegExp(`unknown.*${node}`))
  expect(lost.exitCode).toBe(125)

  await site.restore()
  await expect.poll(async () => (await site.status('shop')).state).toBe('healthy')
  const { failure, slices: running } = await site.status('shop')
  expect(failure.instance).toBe(id)
  expect(running[0].artifact).toBe('com.acme:web:1')
  expect(witness.starts).toHaveLength(2)
})
