import { describe, expect, test } from 'vitest'
import type { NodeId, PartitionId } from '../../../src/base/ids.ts'
import {
  behindIn,
  contains,
  formTable,
  type IsBehind,
  type MemberCondition,
  type MemberConditions,
  type PartitionTable,
  partitionSet,
  partitionsLed,
  plan,
  transition,
} from '../../../src/cluster/partition/index.ts'

const known = ['n1', 'n2', 'n3', 'n4', 'n5'] as NodeId[]
const [n1, n2, n3, n4] = known as [NodeId, NodeId, NodeId, NodeId]
const membersOf = (count: number) => known.slice(0, count).map((id) => ({ id, zone: undefined }))

function conditions(...each: readonly MemberCondition[]): MemberConditions {
  return new Map(each.map((condition, i) => [known[i] as NodeId, condition]))
}

const steady = conditions('steady', 'steady', 'steady', 'steady', 'steady')

function tableOf(count: number): PartitionTable {
  return formTable(3, plan({ members: membersOf(count), factor: 3 }))
}

test('what was said of a table before is not taken for one of this table', () => {
  const table = { ...tableOf(3), version: 4 }
  const behind = partitionSet(new Set([0, 5, 1_023] as PartitionId[]))
  const isBehind = behindIn(
    table,
    new Map([
      [n1, { tableVersion: 4, behind }],
      [n2, { tableVersion: 3, behind: '' }],
      [n3, { tableVersion: 5, behind: '' }],
    ]),
  )
  expect([0, 1, 4, 5, 6, 1_023].map((i) => isBehind(i, n1))).toEqual([
    true,
    false,
    false,
    true,
    false,
    true,
  ])
  expect([n2, n3, n4].map((id) => isBehind(7, id))).toEqual([true, false, true])
  expect(contains('', 9)).toBe(false)
})

describe('a replica that is behind', () => {
  const table = tableOf(3)
  const isBehind: IsBehind = (_, id) => id === n2

  test('gets no role back, and none that is handed over', () => {
    const failed = transition(table, conditions('steady', 'down', 'steady'))?.table
    expect(transition(failed as PartitionTable, steady, isBehind)).toBeUndefined()
    const left = transition(table, conditions('leaving', 'steady', 'steady'), isBehind)
    expect(left?.changes.map(({ to }) => to)).toEqual([n3])
    const alone = transition(table, conditions('leaving', 'steady', 'down'), isBehind)
    expect(alone?.changes.every(({ kind }) => kind === 'failover')).toBe(true)
  })

  test('takes over what nobody else can', () => {
    const some = transition(table, conditions('down', 'steady', 'present'), isBehind)?.table
    expect(new Set(some?.rows.map(({ primary }) => primary))).toEqual(new Set([n2, n3]))
    const led = partitionsLed(table)
    expect(partitionsLed(some as PartitionTable).get(n2)).toBe(led.get(n2))
    const all = transition(table, conditions('down', 'steady', 'down'), isBehind)?.table
    expect(partitionsLed(all as PartitionTable)).toEqual(new Map([[n2, 1_024]]))
  })
})
