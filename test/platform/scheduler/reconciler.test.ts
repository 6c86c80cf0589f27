import { beforeEach, expect, onTestFinished, test } from 'vitest'
import type { NodeId, RequestId } from '../../../src/base/ids.ts'
import type { ControlStore } from '../../../src/base/port.ts'
import { systemJobs } from '../../../src/base/system-clock.driver.ts'
import type { ClusterStatus } from '../../../src/cluster/membership/index.ts'
import { StatusReports } from '../../../src/platform/agent/status-reports.driver.ts'
import { Reconciler } from '../../../src/platform/scheduler/reconciler.driver.ts'
import { PlatformPeers } from '../../../src/platform/state/peers.driver.ts'
import {
  ASSIGNMENTS,
  BLUEPRINTS,
  type BlueprintRecord,
  encodeBlueprintRecord,
} from '../../../src/platform/state/records.ts'
import { PlatformState } from '../../../src/platform/state/state.driver.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'
import { type SliceOptions, slice } from '../world.ts'

const self = 'n1' as NodeId
const network = { send: () => false, isConnected: () => false, listen: () => {} }
const peers = new PlatformPeers(network, () => undefined)
let host: ReturnType<typeof hostReplicated>
beforeEach(() => {
  host = hostReplicated(1)
  return () => host.close()
})

let requests = 0
const newRequestId = () => `platform ${++requests}` as RequestId

function put(name: string, options: SliceOptions, revision = 1): Promise<unknown> {
  const slices = [slice({ instances: 1, ...options })]
  const desired = { name, requires: [], routes: [], slices, revision, appliedMs: 0, by: 'admin' }
  const record: BlueprintRecord = { desired, state: 'changing' }
  const operation = {
    kind: 'put',
    key: BLUEPRINTS + name,
    value: encodeBlueprintRecord(record),
  } as const
  return host.tenant.write([operation], { requestId: newRequestId() })
}

/** The coordinator of a node that is alone and says of each instance that it is healthy. */
async function coordinate(
  control: ControlStore,
): Promise<{ state: PlatformState; told: object[] }> {
  const state = new PlatformState(control)
  await state.open(async () => {})
  const status = { self, hasQuorum: true, members: [{ id: self, role: 'voter', state: 'up' }] }
  const members = { status: () => status as unknown as ClusterStatus }
  const instancesOf = () =>
    [...state.records.assignments.values()].flatMap(({ record }) =>
      record.instances
        .filter(({ isLeaving }) => !isLeaving)
        .map(({ id, slice, build }) => ({
          ...{ id, slice, build, blueprint: '', state: 'healthy' as const, port: 1, pid: 1 },
          ...{ startedMs: 0, restarts: 0, memoryBytes: 0, cpuMs: 0, reason: undefined },
        })),
    )
  const statusReports: StatusReports = new StatusReports({
    members,
    peers,
    report: () => ({
      node: self,
      seen: Object.fromEntries(
        [...state.records.assignments].map(([name, { revision }]) => [name, revision]),
      ),
      instances: instancesOf(),
      host: { memoryBytes: 2 ** 30, javas: [] },
    }),
    findJavas: async () => {},
    changed: () => {},
  })
  state.onChange(() => statusReports.publish())
  statusReports.publish()
  const told: object[] = []
  const reconciler = new Reconciler({
    ...{ control, members, state, statusReports, newRequestId },
    jobs: systemJobs(() => {}),
    isActive: () => true,
    tidy: async () => {},
    lastLines: async () => [],
    report: (_level, _message, detail) => told.push(detail),
  })
  onTestFinished(async () => {
    await reconciler.close()
    state.close()
  })
  return { state, told }
}

test('a record that cannot be written holds back no other blueprint, and is told once', async () => {
  await put('a-large', { env: { TEXT: 'x'.repeat(40_000) } })
  await put('small', {})
  const { state, told } = await coordinate(host.tenant)
  const stateOf = (name: string) => state.records.blueprints.get(name)?.record.state
  await expect.poll(() => stateOf('small')).toBe('healthy')
  expect(stateOf('a-large')).toBe('changing')
  const faults = told.filter((detail) => 'reason' in detail)
  expect(faults).toEqual([{ blueprint: 'a-large', reason: expect.stringContaining('65536') }])
})

test('what was decided on an older wish is not written over a newer one', async () => {
  await put('first', { build: 'old' })
  await put('second', { build: 'old' })
  let isFirst = true
  const assigned: string[] = []
  const control: ControlStore = {
    get: (key) => host.tenant.get(key),
    list: (prefix) => host.tenant.list(prefix),
    watch: (prefix, from) => host.tenant.watch(prefix, from),
    write: async (operations, options) => {
      // Another node applies a new version between two writes of the same step.
      if (isFirst) await put('second', { build: 'new' }, 2)
      isFirst = false
      const result = await host.tenant.write(operations, options)
      const second = operations.find(({ key }) => key === `${ASSIGNMENTS}second`)
      if (result.ok && second?.kind === 'put') assigned.push(second.value)
      return result
    },
  }
  const { state } = await coordinate(control)
  await expect
    .poll(() => state.records.blueprints.get('second')?.record)
    .toMatchObject({ state: 'healthy', desired: { revision: 2 } })
  expect(assigned).toEqual([expect.stringContaining('"build":"new"')])
})
