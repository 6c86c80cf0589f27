import { expect, onTestFinished, test } from 'vitest'
import { err, ok } from '../../../src/base/result.ts'
import { Agent } from '../../../src/platform/agent/agent.driver.ts'
import { leaseMsOf } from '../../../src/platform/agent/workloads.ts'
import {
  ASSIGNMENTS,
  BLUEPRINTS,
  encodeBlueprintRecord,
  encodeRecord,
} from '../../../src/platform/state/records.ts'
import { PlatformState } from '../../../src/platform/state/state.driver.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'
import { VirtualClock } from '../../support/twin/clock.ts'
import { slice } from '../world.ts'

/** The agent of n1 in virtual time. `lists` has all that it has sent to its runner. */
function startAgent() {
  const host = hostReplicated(1)
  onTestFinished(() => host.close())
  const clock = new VirtualClock()
  const state = new PlatformState(host.tenant)
  const lists = []
  const busy = new Set<string>()
  const faults: string[] = []
  const agent = new Agent({
    clock,
    self: 'n1',
    state,
    prepare: async ({ blueprint }) => {
      if (faults.length > 0) return err({ detail: faults.shift() })
      return ok({ command: '/bin/true', args: [], env: { AETHER_TOKEN: blueprint }, cwd: '/' })
    },
    run: (list) => lists.push(list),
    isBusy: (id) => busy.has(id),
    outlivesNodeMs: leaseMsOf,
    changed: () => {},
  })
  let requests = 0
  const write = async (key: string, record: object | undefined) => {
    const encode = key.startsWith(BLUEPRINTS) ? encodeBlueprintRecord : encodeRecord
    const operation = record ? { kind: 'put', key, value: encode(record) } : { kind: 'delete', key }
    const requestId = `agent ${++requests}`
    expect(await host.tenant.write([operation], { requestId })).toMatchObject({ ok: true })
    await state.read()
    await clock.advance(0)
  }
  const running = () => lists.at(-1).map(({ id, revision }) => `${id} ${revision}`)
  return { agent, clock, lists, busy, faults, write, running }
}

const desired = (build: string) => ({ desired: { requires: [], slices: [slice({ build })] } })
const assigned = (blueprint: string, isLeaving = false) => ({
  next: 2,
  instances: [{ id: `${blueprint}.web.1`, slice: 'web', build: 'v1', node: 'n1', isLeaving }],
})

test('what no record describes any more goes on until it has left, and answers its requests first', async () => {
  const { clock, busy, write, running } = startAgent()
  await write(`${BLUEPRINTS}shop`, desired('v1'))
  await write(`${ASSIGNMENTS}shop`, assigned('shop'))
  expect(running()).toEqual(['shop.web.1 v1'])
  // Two versions later, while it is still needed.
  await write(`${BLUEPRINTS}shop`, desired('v3'))
  expect(running()).toEqual(['shop.web.1 v1'])
  await write(`${BLUEPRINTS}shop`, undefined)
  busy.add('shop.web.1')
  await write(`${ASSIGNMENTS}shop`, assigned('shop', true))
  await clock.advance(20_000)
  expect(running()).toEqual(['shop.web.1 v1'])
  busy.clear()
  await clock.advance(100)
  expect(running()).toEqual([])
})

test('a slice that becomes a singleton keeps its process, with the lease of a singleton', async () => {
  const { lists, write } = startAgent()
  await write(`${BLUEPRINTS}shop`, desired('v1'))
  await write(`${ASSIGNMENTS}shop`, assigned('shop'))
  expect(lists.at(-1)).toMatchObject([{ revision: 'v1', outlivesNodeMs: 20_000 }])
  const single = slice({ build: 'v1', instances: 1, isSingleton: true })
  await write(`${BLUEPRINTS}shop`, { desired: { requires: [], slices: [single] } })
  expect(lists.at(-1)).toMatchObject([{ revision: 'v1', outlivesNodeMs: 5_000 }])
})

test('the same slice in two blueprints gets the token of each', async () => {
  const { lists, write } = startAgent()
  for (const name of ['east', 'west']) {
    await write(BLUEPRINTS + name, desired('v1'))
    await write(ASSIGNMENTS + name, assigned(name))
  }
  expect(lists.at(-1)).toMatchObject([
    { id: 'east.web.1', env: { AETHER_TOKEN: 'east' } },
    { id: 'west.web.1', env: { AETHER_TOKEN: 'west' } },
  ])
})

test('a jar that cannot be prepared is reported, and tried again after 5 s', async () => {
  const { agent, clock, faults, write, running } = startAgent()
  faults.push('the disk is full')
  await write(`${BLUEPRINTS}shop`, desired('v1'))
  await write(`${ASSIGNMENTS}shop`, assigned('shop'))
  expect(agent.reports()).toMatchObject([{ state: 'failed', reason: 'the disk is full' }])
  expect(await clock.until(() => running().length === 1)).toBe(5_000)
})

test('the first list is sent though it is empty, unless the node is stopping', () => {
  const [starting, stopping] = [startAgent(), startAgent()]
  stopping.agent.close()
  for (const { agent } of [starting, starting, stopping]) agent.update()
  expect([starting.lists, stopping.lists]).toEqual([[[]], []])
})
