import { expect, test } from 'vitest'
import { COLOCATION } from '../../../src/cache/control/service-config.ts'
import { holdsRows, nextPlacement } from '../../../src/platform/services/placement.ts'
import {
  fromStoredPlacement,
  toStoredPlacement,
} from '../../../src/platform/state/stored-placement.ts'

const live = (...nodes: string[]) => nodes.map((node) => ({ node, boot: `boot of ${node}` }))
const ownersOf = ({ rows, members }) => rows.map((row) => members[Number.parseInt(row[0], 36)].node)

test('a newcomer owns rows only after all have settled', () => {
  const two = nextPlacement(undefined, live('n1', 'n2'), false)
  const three = live('n1', 'n2', 'n3')
  const joined = nextPlacement(two, three, false)
  expect(ownersOf(joined)).toEqual(ownersOf(two))
  expect(nextPlacement(joined, three, false)).toBeUndefined()
  const settled = nextPlacement(joined, three, true)
  expect(new Set(ownersOf(settled))).toEqual(new Set(['n1', 'n2', 'n3']))
  expect([two.epoch, joined.epoch, settled.epoch]).toEqual([1, 2, 3])
  expect(nextPlacement(settled, three, true)).toBeUndefined()
})

test('a draining process keeps its rows until the others have them, and can be undrained', () => {
  const all = live('n1', 'n2', 'n3')
  const before = nextPlacement(undefined, all, false)
  const draining = all.map((it) => (it.node === 'n2' ? { ...it, isDraining: true } : it))
  const moving = nextPlacement(before, draining, true)
  expect(moving.rows).toEqual(before.rows)
  const after = nextPlacement(moving, draining, true)
  expect([holdsRows(moving, 'n2'), holdsRows(after, 'n2')]).toEqual([true, false])
  expect(after.members).toHaveLength(3)
  expect(nextPlacement(after, draining, true)).toBeUndefined()
  expect(nextPlacement(nextPlacement(after, all, true), all, true).rows).toEqual(before.rows)
})

test('a feature is in the placement while all processes have it', () => {
  const [first, second] = live('n1', 'n2')
  const able = (it) => ({ ...it, features: ['b', 'a'] })
  const mixed = nextPlacement(undefined, [able(first), { ...second, features: ['b'] }], false)
  expect(mixed.features).toEqual(['b'])
  const upgraded = nextPlacement(mixed, [able(first), able(second)], false)
  expect(upgraded).toEqual({ ...mixed, epoch: 2, features: ['a', 'b'] })
})

test('the colocation of caches is stored as a flag', () => {
  const placement = { epoch: 1, members: [], rows: [], features: [COLOCATION] }
  const stored = toStoredPlacement(placement)
  expect(stored.colocatesDatabases).toBe(true)
  expect(fromStoredPlacement(stored)).toEqual(placement)
  expect(fromStoredPlacement({ ...stored, colocatesDatabases: undefined }).features).toEqual([])
})
