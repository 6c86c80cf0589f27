import { setImmediate as turn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import type { ControlEntry, ControlStore } from '../../../src/base/port.ts'
import {
  type MemberSituation,
  PartitionDirectory,
} from '../../../src/cluster/partition/directory.driver.ts'
import { type MemberCondition, zoneKey } from '../../../src/cluster/partition/index.ts'

const ids = ['n1', 'n2', 'n3'] as NodeId[]
const [n1, n2, n3] = ids as [NodeId, NodeId, NodeId]

/** The directory of n1, over a control state that takes every write at once, or refuses it for `refusal.reason`. */
function directoryOf(zone?: string) {
  const entries = new Map<string, ControlEntry>()
  const refusal: { reason: string | undefined } = { reason: undefined }
  const said: string[] = []
  let writes = 0
  const write: ControlStore['write'] = async ([operation]) => {
    writes++
    const { reason } = refusal
    if (reason !== undefined) return { ok: false, error: { kind: 'unavailable', reason } }
    const { key, value } = operation as { key: string; value: string }
    entries.set(key, { value, revision: writes })
    return { ok: true, value: writes }
  }
  const directory = new PartitionDirectory({
    self: n1,
    zone,
    isAlone: false,
    read: (key) => entries.get(key),
    control: { write } as ControlStore,
    relieved() {},
    report: (_, message) => said.push(message),
  })
  const tick = async (count: number, situation: MemberSituation, canWrite = true) => {
    for (let i = 0; i < count; i++) {
      directory.tick(situation, () => canWrite)
      await turn()
      directory.refresh()
    }
  }
  return { directory, entries, refusal, said, tick, writes: () => writes }
}

function situation(tableVersion: number, ...each: readonly MemberCondition[]): MemberSituation {
  return {
    conditions: new Map(each.map((condition, i) => [ids[i] as NodeId, condition])),
    progress: new Map(ids.map((id) => [id, { tableVersion, behind: '' }])),
    voters: ids.slice(0, each.length),
  }
}

const steady = (tableVersion: number) => situation(tableVersion, 'steady', 'steady', 'steady')

test('the first table knows the zones of all members', async () => {
  const { directory, entries, tick } = directoryOf('east')
  entries.set(zoneKey(n2), { value: 'east', revision: -1 })
  await tick(50, steady(0))
  expect(entries.get(zoneKey(n1))?.value).toBe('east')
  expect(directory.table).toBeUndefined()
  entries.set(zoneKey(n3), { value: 'west', revision: -1 })
  await tick(2, steady(0))
  expect(directory.table?.version).toBe(1)
})

test('the first table waits three seconds for a member that does not come', async () => {
  const { directory, tick } = directoryOf()
  await tick(70, situation(0, 'present', 'present', 'down'))
  expect(directory.table).toBeUndefined()
  await tick(10, situation(0, 'present', 'present', 'down'))
  expect(directory.table?.rows[0]?.replicas.length).toBe(3)
})

test('a write that fails is tried again half a second later, and told once', async () => {
  const { directory, refusal, said, tick, writes } = directoryOf()
  refusal.reason = 'the state is full'
  await tick(50, situation(0, 'steady'))
  expect(writes()).toBeLessThan(8)
  expect(said).toEqual(['could not update the partition table; will retry'])
  refusal.reason = undefined
  await tick(30, situation(0, 'steady'))
  expect(directory.table?.version).toBe(1)
})

test('listeners learn of a table before it is used, and of each later one', async () => {
  const { directory, tick } = directoryOf()
  const versions: number[] = []
  directory.follow(({ version }) => versions.push(version))
  await tick(3, situation(0, 'steady'))
  expect(versions).toEqual([1])
  directory.follow(({ version }) => versions.push(-version))
  expect(versions).toEqual([1, -1])
})

test('nothing is written without a quorum', async () => {
  const { tick, writes } = directoryOf('east')
  await tick(300, steady(0), false)
  expect(writes()).toBe(0)
})
