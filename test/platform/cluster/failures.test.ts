/**
 * Real nodes that restart or are lost while requests go on: none may fail. When each step happens
 * is proved in virtual time, in `../takeover.slow.test.ts`.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { taskDirectory } from '../../../src/platform/runner/paths.disk.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { bundledSlice } from '../../support/fixture/slice.ts'
import { programOf, Witness } from '../tasks/program.ts'
import { applyHello, underLoad } from './hello.ts'
import { sharedSite } from './shared-site.ts'
import { NODES } from './site.ts'

const site = sharedSite()

beforeAll(async () => {
  await site.store('hello', '1', "export default { fetch: () => new Response('one') }")
})

async function running(name: string, options = {}): Promise<void> {
  onTestFinished(() => site.delete(name))
  const { exitCode, stderr } = await applyHello(site, name, '1', options)
  expect(exitCode, stderr).toBe(0)
  await site.routed(`/${name}/`)
}

/** Instances with data wait for their node, which a busy machine starts later than a takeover. */
const WAITING = { data: true }

const CLOCK = `
  import { defineMethod, defineSlice } from 'aether/slice'
  import * as z from 'zod/mini'
  export const slice = defineSlice({ methods: { time: defineMethod(z.any(), async () => Date.now()) } })`

async function vitalsOf(node: string, at: string) {
  return (await site.arena.status(at)).members.find(({ id }) => id === node).vitals
}

async function expectSameProcesses(name: string, before: object): Promise<void> {
  for (const id of NODES) {
    await site.healthy(name, id)
    expect(await site.processes(name, id)).toEqual(before)
  }
}

test('a node is killed and started again: every instance goes on', async () => {
  await running('killed', WAITING)
  const before = await site.processes('killed')
  await underLoad(site, 'killed', async () => {
    await site.arena.node('n1').kill()
    await site.restore()
  })
  await expectSameProcesses('killed', before)
})

test('in a rolling restart every instance goes on, and a single one answers all nodes', async () => {
  await running('restarted', WAITING)
  const before = await site.processes('restarted')
  await running('single', { ...WAITING, instances: 1 })
  await site.store('clock', '1', await bundledSlice(CLOCK))
  onTestFinished(() => site.delete('clock'))
  await site.apply('clock', '[slices."com.acme:clock:1"]\ninstances = 1\ndata = true')
  const [{ node }] = await site.healthy('clock')
  const other = NODES.find((id) => id !== node)
  const restartAll = async () =>
    expect(await site.run(['cluster', 'rolling-restart'])).toMatchObject({ exitCode: 0 })
  await underLoad(site, 'restarted', () => underLoad(site, 'single', restartAll))
  await expectSameProcesses('restarted', before)
  const { boot } = await vitalsOf(node, other)
  const headers = { ...site.arena.cluster.credentials, 'Content-Type': 'application/json' }
  const body = JSON.stringify({ node })
  const restart = `${site.arena.node(other).origin}/api/v1/cluster/restart`
  await sendRequest(restart, { method: 'POST', headers, body, timeoutMs: 60_000 })
  for (let now = { boot }; now.boot === boot || !now.isReady; now = await vitalsOf(node, other)) {
    expect(await site.run(['call', 'clock', 'time'], { at: other })).toMatchObject({ stderr: '' })
  }
})

test('the whole cluster is switched off and on: it runs what it ran, where it ran', async () => {
  await running('kept')
  const places = async () => (await site.instances('kept')).map(({ id, node }) => `${id} ${node}`)
  const before = await places()
  await Promise.all(NODES.map((id) => site.switchOff(id)))
  await site.restore()
  await site.routed('/kept/')
  await site.healthy('kept')
  expect(await places()).toEqual(before)
})

test('the loss of the machine of a task fails the rollout', async () => {
  onTestFinished(() => site.delete('shop'))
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
