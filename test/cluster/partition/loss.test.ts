import { expect, test } from 'vitest'
import {
  decodeTable,
  encodeTable,
  formTable,
  LOST,
  lostPartitions,
  partitionsInMinority,
  recoveredTable,
  withLossAccepted,
} from '../../../src/cluster/partition/index.ts'

const WHOLE = { isEmpty: false, isPartial: false, epoch: 1 }

/** The first rows are as given; `a` has all others whole. */
function recovered(...first: { replicas?: string[]; copy?: object }[]) {
  const given = Array.from({ length: 1_024 }, (_, row) => first[row] ?? {})
  const placement = given.map(({ replicas = ['b', 'a', 'c'] }) => replicas)
  const copies = given.map(({ copy }) => ({ ...WHOLE, ...copy }))
  return recoveredTable(formTable(3, placement), 'a', copies)
}

test.each([
  ['a whole replica', {}, 'a'],
  ['no replica', { replicas: ['b', 'c', 'd'] }, LOST],
  ['a replica that was catching up', { copy: { isPartial: true } }, LOST],
  ['a replica that was never filled', { copy: { isEmpty: true } }, LOST],
  ['the only replica, never written', { replicas: ['a'], copy: { isEmpty: true } }, 'a'],
])('a partition of which the survivor has %s', (_, row, holder) => {
  expect(recovered(row).rows[0]).toMatchObject({ replicas: [holder], primary: holder })
})

test('a recovered row is in a later epoch than any that the survivor has promised', () => {
  expect(recovered({ copy: { epoch: 5_000 } }).rows[0].epoch).toBeGreaterThan(5_000)
})

test('lost partitions survive the encoding', () => {
  const table = recovered(...Array(500).fill({ replicas: ['b', 'c', 'd'] }))
  expect(decodeTable(encodeTable(table))).toEqual({ ok: true, value: table })
})

test('accepted partitions go to the survivor, or to another member if it is gone', () => {
  const table = recovered({ copy: { isPartial: true } })
  const accepted = withLossAccepted(table, ['a', 'e'], 'e')
  expect([lostPartitions(table, ['a']), lostPartitions(accepted, ['a'])]).toEqual([1, 0])
  expect(accepted.rows[0]).toMatchObject({ replicas: ['a'], epoch: table.rows[0].epoch + 1 })
  expect(withLossAccepted(table, ['e'], 'e').rows[0]).toMatchObject({ primary: 'e', origin: 'e' })
})

test('a partition is lost only with all its members, and goes on with those that remain', () => {
  const placement = [['a', 'b', 'c'], ['b', 'c', 'd'], ...Array(1_022).fill(['a', 'b', 'e'])]
  const table = formTable(3, placement)
  expect(lostPartitions(table, ['a', 'e'])).toBe(1)
  expect(partitionsInMinority(table, ['a', 'e'])).toBe(1)
  const { rows } = withLossAccepted(table, ['a', 'e'], 'e')
  expect(rows[0]).toEqual({ replicas: ['a'], primary: 'a', epoch: 2 })
  expect(rows[1]).toEqual({ replicas: ['e'], primary: 'e', epoch: 2, origin: 'e' })
  expect(rows[2]).toBe(table.rows[2])
})
