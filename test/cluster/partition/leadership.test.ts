import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import {
  formTable,
  type IsBehind,
  type MemberCondition,
  type MemberConditions,
  type PartitionTable,
  partitionsLed,
  plan,
  type RoleChange,
  transition,
  underReplicated,
} from '../../../src/cluster/partition/index.ts'

const [n1, n2, n3] = ['n1', 'n2', 'n3'] as NodeId[]
const known = ['n1', 'n2', 'n3', 'n4', 'n5'] as NodeId[]

function tableOf(nodes: number): PartitionTable {
  const members = known.slice(0, nodes).map((id) => ({ id, zone: undefined }))
  return formTable(3, plan({ members, factor: 3 }))
}

function conditions(...each: readonly MemberCondition[]): MemberConditions {
  return new Map(each.map((condition, i) => [known[i] as NodeId, condition]))
}

function follow(table: PartitionTable, now: MemberConditions) {
  const next = transition(table, now)
  if (next === undefined) throw new Error('nothing has changed')
  return next
}

const totalOf = (changes: readonly RoleChange[]) =>
  changes.reduce((sum, { partitions }) => sum + partitions, 0)

describe('a member with a slow disk', () => {
  const table = tableOf(3)

  test('hands its partitions to the others, and gets them back when it is steady', () => {
    const next = follow(table, conditions('slow', 'steady', 'steady'))
    expect(partitionsLed(next.table).get(n1!) ?? 0).toBe(0)
    expect(next.changes.map(({ kind }) => kind)).toEqual(['slow-disk', 'slow-disk'])
    expect(transition(next.table, conditions('present', 'steady', 'steady'))).toBeUndefined()
    const back = follow(next.table, conditions('steady', 'steady', 'steady'))
    expect(partitionsLed(back.table)).toEqual(partitionsLed(table))
  })

  test('keeps the partitions whose writes need it anyway', () => {
    expect(transition(table, conditions('slow', 'slow', 'steady'))).toBeUndefined()
  })

  test('gets no partitions of a member that is down while a faster one can take them', () => {
    const { changes } = follow(table, conditions('slow', 'down', 'present'))
    expect(changes).toMatchObject([{ kind: 'failover', from: n2, to: n3 }])
  })
})

describe('a member that is down', () => {
  const table = tableOf(3)
  const led = partitionsLed(table).get(n1!)!
  const down = conditions('down', 'steady', 'steady')

  test('loses exactly the partitions it led, each to a new epoch', () => {
    const next = follow(table, down)
    for (const [i, row] of table.rows.entries()) {
      const now = next.table.rows[i]!
      expect(now).toEqual(row.primary === n1 ? { ...row, primary: now.primary, epoch: 2 } : row)
    }
    expect(next.table.version).toBe(2)
    expect(totalOf(next.changes)).toBe(led)
    expect(next.changes.every(({ kind, from }) => kind === 'failover' && from === n1)).toBe(true)
  })

  test('loses them to the others in equal parts', () => {
    const counts = [...partitionsLed(follow(table, down).table).values()]
    expect(counts).toEqual([512, 512])
  })

  test('leaves every partition that it holds under-replicated', () => {
    expect(underReplicated(table, 3, down, () => false)).toBe(1_024)
    expect(underReplicated(table, 3, conditions('steady', 'leaving', 'present'), () => false)).toBe(
      0,
    )
    expect(underReplicated(table, 4, conditions('steady', 'steady', 'steady'), () => false)).toBe(
      1_024,
    )
  })

  test('is one that is no member any more, too', () => {
    const gone = new Map([...down].filter(([id]) => id !== n1))
    expect(follow(table, gone).table).toEqual(follow(table, down).table)
  })

  test('gets its partitions back when it is steady again, and no earlier', () => {
    const { table: failed } = follow(table, down)
    expect(transition(failed, conditions('present', 'steady', 'steady'))).toBeUndefined()
    const back = follow(failed, conditions('steady', 'steady', 'steady'))
    expect(back.table.rows.map(({ primary }) => primary)).toEqual(
      table.rows.map(({ primary }) => primary),
    )
    expect(back.changes.every(({ kind, to }) => kind === 'return' && to === n1)).toBe(true)
    expect(Math.max(...back.table.rows.map(({ epoch }) => epoch))).toBe(3)
  })

  test('leaves its partitions to one that is not steady when there is no other', () => {
    const next = follow(table, conditions('down', 'down', 'present'))
    expect([...partitionsLed(next.table)]).toEqual([[n3, 1_024]])
  })
})

describe('a member that is about to stop', () => {
  test('hands over what it leads, and does not get it back before it has been away', () => {
    const now = conditions('steady', 'leaving', 'steady')
    const next = follow(tableOf(3), now)
    expect(next.changes.every(({ kind, from }) => kind === 'hand-over' && from === n2)).toBe(true)
    expect(partitionsLed(next.table).has(n2!)).toBe(false)
    expect(transition(next.table, now)).toBeUndefined()
    expect(transition(next.table, conditions('steady', 'present', 'steady'))).toBeUndefined()
  })

  test('keeps what nobody else can lead', () => {
    expect(transition(tableOf(3), conditions('down', 'leaving', 'down'))?.changes ?? []).toSatisfy(
      (changes: RoleChange[]) => changes.length === 0,
    )
  })
})

describe('a member whose disk is full', () => {
  const table = tableOf(3)
  const isBehind = (...who: NodeId[]) => ((_, id) => who.includes(id)) satisfies IsBehind

  test('is relieved of what it leads, and of nothing else', () => {
    const next = follow(table, conditions('full', 'steady', 'steady'))
    expect(next.changes.every(({ kind, from }) => kind === 'relief' && from === n1)).toBe(true)
    expect([...partitionsLed(next.table).values()]).toEqual([512, 512])
  })

  test('leads on unless others can write without it', () => {
    for (const others of [
      ['full', 'steady'],
      ['steady', 'down'],
      ['leaving', 'steady'],
    ] as const) {
      const next = transition(table, conditions('full', ...others))
      expect(next?.changes.filter(({ from }) => from === n1) ?? []).toEqual([])
    }
    const now = conditions('full', 'steady', 'steady')
    expect(transition(table, now, isBehind(n2!))).toBeUndefined()
    expect(transition(tableOf(2), conditions('full', 'steady'))).toBeUndefined()
  })

  test('takes over only what nobody with room can lead, whatever that one lacks', () => {
    const now = conditions('down', 'full', 'steady')
    expect([...partitionsLed(follow(table, now).table).keys()]).toEqual([n2, n3])
    const taken = follow(table, now).changes.filter(({ from }) => from === n1)
    expect(taken.map(({ to }) => to)).toEqual([n3])
    const late = transition(table, now, isBehind(n3!))?.changes.map(({ to }) => to)
    expect(late).toEqual([n3])
    const full = follow(table, conditions('down', 'full', 'full'))
    expect([...partitionsLed(full.table).values()]).toEqual([512, 512])
  })

  test('keeps what it leads for one that is back, when that one could write with nobody', () => {
    const { table: failed } = follow(table, conditions('down', 'steady', 'steady'))
    expect(transition(failed, conditions('steady', 'full', 'full'))).toBeUndefined()
    const { changes } = follow(failed, conditions('steady', 'full', 'steady'))
    expect(changes.map(({ kind, from }) => `${kind} ${from}`)).toContain('relief n2')
  })
})

describe('any conditions', () => {
  const condition = fc.constantFrom<MemberCondition>('steady', 'present', 'full', 'leaving', 'down')
  const all = fc.tuple(condition, condition, condition, condition, condition)

  test('lead in one step to a table that does not change until they do', async () => {
    await fc.assert(
      fc.property(fc.array(all, { minLength: 1, maxLength: 4 }), (history) => {
        let table = tableOf(5)
        for (const each of history) {
          const now = conditions(...each)
          const next = transition(table, now)
          if (next === undefined) continue
          expect(next.table.version).toBe(table.version + 1)
          const changed = next.table.rows.filter((row, i) => row !== table.rows[i])
          expect(changed.length).toBe(totalOf(next.changes))
          const hasRoom = (id: NodeId) => /steady|present/.test(now.get(id) ?? '')
          const canLead = (id: NodeId) => hasRoom(id) || now.get(id) === 'full'
          const wrong = next.table.rows.filter((row, i) => {
            const { primary, epoch } = table.rows[i]!
            const isNewEpoch = row.epoch === epoch + (row.primary === primary ? 0 : 1)
            const isLed = canLead(row.primary) || !row.replicas.some(canLead)
            const isStuck = !hasRoom(row.primary) && row.replicas.filter(hasRoom).length > 1
            return !isNewEpoch || !isLed || isStuck || !row.replicas.includes(row.primary)
          })
          expect(wrong).toEqual([])
          table = next.table
          expect(transition(table, now)).toBeUndefined()
        }
      }),
      { numRuns: 40 },
    )
  })
})
