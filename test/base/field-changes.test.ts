import { expect, test } from 'vitest'
import { describeChanges } from '../../src/base/field-changes.ts'

test('shows the values of listed fields, and only names the others', () => {
  const before = { keep: 5, members: ['a', 'b'], password: 'one', key: 'k', same: true }
  const after = { members: ['b', 'a'], password: 'two', same: true, proxy: 'http://me:pw@proxy' }
  expect(describeChanges(before, after, ['keep', 'members', 'proxy', 'same'])).toBe(
    'keep: 5 -> not set; members: a, b -> b, a; password: changed; key: removed; proxy: not set -> http://[hidden]@proxy',
  )
  expect(describeChanges(before, before)).toBeUndefined()
})

test('shows only the differences of a long list', () => {
  const list = Array.from({ length: 500 }, (_, at) => `g${at}`)
  expect(describeChanges({ list }, { list: [...list.slice(1), 'new'] })).toBe(
    'list: ..., g0 -> ..., new',
  )
})
