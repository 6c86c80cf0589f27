import { afterAll, afterEach, expect, test } from 'vitest'
import type { NodeId, RequestId } from '../../src/base/ids.ts'
import { ok } from '../../src/base/result.ts'
import { Agent } from '../../src/platform/agent.driver.ts'
import { ASSIGNMENTS, BLUEPRINTS, encodeRecord } from '../../src/platform/records.ts'
import { PlatformState } from '../../src/platform/state.driver.ts'
import { leaseMsOf } from '../../src/platform/tasks.ts'
import type { InstanceSpec } from '../../src/runner/index.ts'
import { hostReplicated } from '../cluster/control/replicated-host.ts'
import { slice } from './world.ts'

const self = 'n1' as NodeId
const host = hostReplicated(1)
const state = new PlatformState(host.tenant)
let specs: readonly InstanceSpec[] = []
const busy = new Set<string>()
const agent = new Agent({
  self,
  state,
  prepare: async ({ blueprint }) => {
    const place = { cwd: '/', user: undefined, memoryBytes: 1e9 }
    return ok({ command: '/bin/true', args: [], env: { AETHER_TOKEN: blueprint }, ...place })
  },
  run: (list) => {
    specs = list
  },
  isBusy: (id) => busy.has(id),
  outlivesNodeMs: leaseMsOf,
  changed: () => {},
})
afterAll(async () => {
  agent.close()
  state.close()
  await host.close()
})

let requests = 0

async function write(key: string, record: object | undefined): Promise<void> {
  const operation =
    record === undefined
      ? ({ kind: 'delete', key } as const)
      : ({ kind: 'put', key, value: encodeRecord(record) } as const)
  const requestId = `agent ${++requests}` as RequestId
  expect(await host.tenant.write([operation], { requestId })).toMatchObject({ ok: true })
  await state.read()
}

const wish = (build: string) => ({ wish: { requires: [], slices: [slice({ build })] } })
const assigned = (build: string, isLeaving = false) => ({
  next: 2,
  instances: [{ id: 'shop.web.1', slice: 'web', build, node: self, isLeaving }],
})
const running = () => specs.map(({ id, revision }) => `${id} ${revision}`)

afterEach(async () => {
  for (const name of [...state.records.assignments.keys()])
    await write(ASSIGNMENTS + name, undefined)
})

test('what no record describes any more goes on until it has left, and answers its requests first', async () => {
  await write(`${BLUEPRINTS}shop`, wish('v1'))
  await write(`${ASSIGNMENTS}shop`, assigned('v1'))
  await expect.poll(running).toEqual(['shop.web.1 v1'])
  // Two versions later, while it is still needed.
  await write(`${BLUEPRINTS}shop`, wish('v3'))
  expect(running()).toEqual(['shop.web.1 v1'])
  await write(`${BLUEPRINTS}shop`, undefined)
  busy.add('shop.web.1')
  await write(`${ASSIGNMENTS}shop`, assigned('v1', true))
  await new Promise((resolve) => setTimeout(resolve, 1_300))
  expect(running()).toEqual(['shop.web.1 v1'])
  busy.clear()
  await expect.poll(running).toEqual([])
})

test('a slice that becomes a singleton keeps its process, with the lease of a singleton', async () => {
  const leases = () => specs.map(({ revision, outlivesNodeMs }) => [revision, outlivesNodeMs])
  await write(`${BLUEPRINTS}shop`, wish('v1'))
  await write(`${ASSIGNMENTS}shop`, assigned('v1'))
  await expect.poll(leases).toEqual([['v1', 20_000]])
  const single = slice({ build: 'v1', instances: 1, isSingleton: true })
  await write(`${BLUEPRINTS}shop`, { wish: { requires: [], slices: [single] } })
  expect(leases()).toEqual([['v1', 5_000]])
})

test('the same slice in two blueprints gets the token of each', async () => {
  for (const name of ['east', 'west']) {
    await write(BLUEPRINTS + name, wish('v1'))
    const instance = {
      id: `${name}.web.1`,
      slice: 'web',
      build: 'v1',
      node: self,
      isLeaving: false,
    }
    await write(ASSIGNMENTS + name, { next: 2, instances: [instance] })
  }
  await expect
    .poll(() => specs.map(({ id, env }) => [id, env['AETHER_TOKEN']]))
    .toEqual([
      ['east.web.1', 'east'],
      ['west.web.1', 'west'],
    ])
})
