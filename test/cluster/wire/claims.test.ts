import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import { Claims } from '../../../src/cluster/wire/claims.ts'

const [n1, n2] = ['n1', 'n2'] as [NodeId, NodeId]

function contested(): Claims<string> {
  const claims = new Claims<string>(3_000)
  expect(claims.add(n1, 'first')).toBeUndefined()
  expect(claims.add(n2, 'other')).toBeUndefined()
  expect(claims.add(n1, 'second')).toBe('first')
  expect(claims.tick(2_999)).toEqual([])
  return claims
}

test('a second connection is refused, once, when the first has outlived any remnant', () => {
  const claims = contested()
  expect(claims.tick(1)).toEqual(['second'])
  expect(claims.tick(3_000)).toEqual([])
  expect(claims.end(n1, 'second')).toEqual([])
  expect(claims.holders).toEqual(['first', 'other'])
})

test('a second connection takes over when the first of its node ends', () => {
  const claims = contested()
  expect(claims.end(n2, 'other')).toEqual([])
  expect(claims.end(n1, 'first')).toEqual(['second'])
  expect(claims.add(n1, 'second')).toBeUndefined()
  expect(claims.tick(3_000)).toEqual([])
})

test('a second connection that has ended is not refused', () => {
  const claims = contested()
  claims.end(n1, 'second')
  expect(claims.tick(1)).toEqual([])
})
