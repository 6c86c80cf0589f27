import { expect, test } from 'vitest'
import { unknownResult } from '../../../src/platform/state/task-record.ts'
import { progressOfTask } from '../../../src/platform/tasks/rollout-gate.ts'

test('a task with an unknown result fails its rollout, and says why', () => {
  const task = { id: 't1', slice: 'web', ...unknownResult('its node n2 is down') }
  expect(progressOfTask(task)).toMatchObject({
    kind: 'failed',
    reason: 'the task before the rollout has an unknown result, because its node n2 is down',
  })
})
