import { expect, test } from 'vitest'
import { memoize } from '../../src/base/memoize.ts'

test('computes a result once as long as it is used', () => {
  const computed: string[] = []
  const echo = memoize(2, (key) => {
    computed.push(key)
    return { key }
  })
  for (const key of ['a', 'b', 'a', 'c', 'a', 'd', 'a', 'e', 'a']) expect(echo(key).key).toBe(key)
  expect(computed).toEqual(['a', 'b', 'c', 'd', 'e'])
})

test('forgets what was not asked for lately', () => {
  let count = 0
  const numbered = memoize(2, () => ({ number: ++count }))
  for (const key of 'abcdefghijklmnopqrstuvwxyz') numbered(key)
  expect(numbered('a').number).toBe(27)
})

test('keeps a part of a cycle that is larger than the cache', () => {
  let count = 0
  const numbered = memoize(100, () => ({ number: ++count }))
  for (let call = 0; call < 2_000; call++) numbered(`${call % 200}`)
  expect(count).toBeLessThan(1_400)
})

test('comes to hold a key that is used again and again, also when it is full', () => {
  const computed: string[] = []
  const echo = memoize(10, (key) => ({ key, count: computed.push(key) }))
  for (let call = 0; call < 1_000; call++) echo(call > 20 && call % 2 === 0 ? 'hot' : `${call}`)
  expect(computed.filter((key) => key === 'hot').length).toBeLessThan(8)
})
