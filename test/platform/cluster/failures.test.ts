/**
 * Real nodes that restart or are lost while requests go on: none may fail. When each step happens
 * is proved in virtual time, in `../takeover.slow.test.ts`.
 */
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { bundledSlice } from '../../support/fixture/slice.ts'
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

test('every instance goes on in a rolling restart of the cluster', async () => {
  await running('restarted', WAITING)
  const before = await site.processes('restarted')
  await underLoad(site, 'restarted', async () => {
    expect(await site.run(['cluster', 'rolling-restart'])).toMatchObject({ exitCode: 0 })
  })
  await expectSameProcesses('restarted', before)
})

test('a single instance answers all routers and calls in a rolling restart', async () => {
  await running('single', { ...WAITING, instances: 1 })
  await site.store('clock', '1', await bundledSlice(CLOCK))
  onTestFinished(() => site.delete('clock'))
  await site.apply('clock', '[slices."com.acme:clock:1"]\ninstances = 1\ndata = true')
  const [{ node }] = await site.healthy('clock')
  const other = NODES.find((id) => id !== node)
  await underLoad(site, 'single', async () => {
    expect(await site.run(['cluster', 'rolling-restart'])).toMatchObject({ exitCode: 0 })
  })
  const { boot } = await vitalsOf(node, other)
  const headers = { ...site.arena.cluster.credentials, 'Content-Type': 'application/json' }
  const body = JSON.stringify({ node })
  const restart = `${site.arena.node(other).origin}/api/v1/cluster/restart`
  await sendRequest(restart, { method: 'POST', headers, body, timeoutMs: 60_000 })
  for (let now = { boot }; now.boot === boot || !now.isReady; now = await vitalsOf(node, other)) {
    expect(await site.run(['call', 'clock', 'time'], { at: other })).toMatchObject({ stderr: '' })
  }
})

test('what a lost node ran runs elsewhere', async () => {
  await running('moved')
  await underLoad(site, 'moved', async (traffic) => {
    await traffic.leave(`${site.router('n3')}/moved/`)
    await site.switchOff('n3')
    await site.movedFrom('n3', 'moved', 3)
  })
  await site.restore()
  await site.routed('/moved/')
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
