import { expect, test } from 'vitest'
import { choose } from '../../../src/routing/upstream/choice.ts'
import { Ejection, mayEject } from '../../../src/routing/upstream/ejection.ts'
import { RetryBudget } from '../../../src/routing/upstream/retry-budget.ts'
import { SEED } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'

const random = seededRandom(SEED)
const program = (name: string, load: number, isEjected = false) => ({
  name,
  load,
  isEjected,
  upstream: { name },
})
const [here, busy, far, out] = [
  program('here', 1),
  program('busy', 9),
  program('far', 0),
  program('out', 0, true),
]

test('a program of the first group is chosen, however busy it is', () => {
  expect(choose([[], [busy], [far]], [], random)).toBe(busy)
})

test('of two at random the less loaded one is chosen', () => {
  const third = program('third', 4)
  const chosen = new Set<string | undefined>()
  for (const first of [0, 0.4, 0.7]) {
    for (const second of [0, 0.9]) {
      const numbers = [first, second]
      const it = choose([[here, busy, third]], [], () => numbers.shift() ?? 0)
      chosen.add(it?.name)
    }
  }
  expect(chosen).toEqual(new Set(['here', 'third']))
})

test('one that has not taken the request is not asked again, and an ejected one last', () => {
  const groups = [[out, here], [far]]
  expect(choose(groups, [], random)).toBe(here)
  expect(choose(groups, [here.upstream], random)).toBe(far)
  expect(choose(groups, [here.upstream, far.upstream], random)).toBe(out)
  const all = [here, far, out].map(({ upstream }) => upstream)
  expect(choose(groups, all, random)).toBeUndefined()
})

test('a program is ejected after five failures in a row, each time for longer', () => {
  const ejection = new Ejection()
  const fail = () => [1, 2, 3, 4, 5].map(() => ejection.record(true))
  expect(fail()).toEqual([false, false, false, false, true])
  expect(ejection.begin()).toBe(30_000)
  ejection.tick(29_999)
  expect(ejection.isActive).toBe(true)
  ejection.tick(1)
  expect(ejection.isActive).toBe(false)
  ejection.record(true)
  ejection.record(false)
  expect(fail()).toEqual([false, false, false, false, true])
  expect(ejection.begin()).toBe(60_000)
  ejection.tick(60_000)
  ejection.tick(300_000)
  expect(ejection.begin()).toBe(30_000)
})

test.each([
  [1, 0, false],
  [2, 0, true],
  [2, 1, false],
  [19, 1, false],
  [20, 1, true],
])('of %i programs with %i ejected one more may be: %s', (programs, ejected, expected) => {
  expect(mayEject(programs, ejected)).toBe(expected)
})

test('a fifth of the requests may be repeated, and some at any rate', () => {
  const budget = new RetryBudget()
  const taken = () => {
    let count = 0
    while (budget.take()) count++
    return count
  }
  expect(taken()).toBe(100)
  for (let count = 0; count < 1_000; count++) budget.count()
  expect(taken()).toBe(200)
  budget.tick(5_000)
  expect(taken()).toBe(50)
})
