import { expect, test } from 'vitest'
import { Plan } from '../../src/base/plan.ts'

function planOf(...items: string[]): Plan {
  const plan = new Plan()
  for (const item of items) plan.admit(item)
  return plan
}

test('an id depends on the items, and not on their order', () => {
  const { id } = planOf('a', 'b')
  expect(planOf('b', 'a').confirm(id).ok).toBe(true)
  for (const other of [planOf('a'), planOf('a', 'b', 'c'), planOf('a', 'c')]) {
    expect(other.confirm(id)).toMatchObject({ error: { kind: 'outdated-plan' } })
  }
  expect(planOf('a').confirm(undefined).ok).toBe(true)
  expect(planOf('a').confirm('').ok).toBe(false)
})

test('a confirmed plan admits nothing that arrives later', () => {
  const plan = planOf('a')
  plan.confirm(plan.id)
  expect([plan.admit('a'), plan.admit('b'), plan.admit('b')]).toEqual([true, false, false])
})

test('a plan resumes at the time of its preview, but never in the future', () => {
  const { id } = Plan.resume(undefined, 1_000)
  expect(Plan.resume(id, 5_000).timeMs).toBe(1_000)
  expect(Plan.resume(id, 900).timeMs).toBe(900)
  expect(Plan.resume('nonsense', 900).timeMs).toBe(900)
})
