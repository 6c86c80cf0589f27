import { expect, test } from 'vitest'
import { confirmPlan } from '../../src/console/api/confirm-plan.ts'

test('a preview without a plan is repeated, and must not differ', async () => {
  const shown = { plan: undefined, files: 1, appliedMs: 1 }
  const steps: string[] = []
  const confirm = (current: object) =>
    confirmPlan(shown, {
      preview: async () => current,
      act: async () => steps.push('act'),
      refresh: () => steps.push('refresh'),
    })
  await expect(confirm({ files: 2 })).rejects.toMatchObject({ problem: { kind: 'outdated-plan' } })
  await confirm({ files: 1, appliedMs: 2 })
  expect(steps).toEqual(['refresh', 'act'])
})
