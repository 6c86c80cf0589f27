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
  for (const key of ['a', 'b', 'c', 'd', 'e']) numbered(key)
  expect(numbered('a').number).toBe(6)
})
