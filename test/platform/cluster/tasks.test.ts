/** Tasks on three real nodes, with the loss of a machine. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { taskDirectory } from '../../../src/platform/runner/paths.disk.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { programOf, Witness } from '../tasks/program.ts'
import { NODES, Site } from './site.ts'

test('the loss of the machine of a task fails the rollout', async () => {
  const site = new Site()
  await site.start(NODES)
  onTestFinished(() => site.close())
  const witness = new Witness()
  const settings = `memory = "128MB"\nenv = { WITNESS = "${await witness.listen()}" }`
  const slices = (version) => `[slices."com.acme:web:${version}"]\n${settings}`
  const migrated = `${slices(2)}\n[before_rollout]\nargs = ["wait"]`
  for (const version of ['1', '2']) await site.store('web', version, programOf(version))
  expect((await site.apply('shop', slices(1))).exitCode).toBe(0)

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
