import { expect, test } from 'vitest'
import { FIRST_LEVEL, FLOOR_LEVEL, LEVEL } from '../../../src/cluster/feature.ts'
import { absentFounders, commonLevel } from '../../../src/cluster/membership/change-rules.ts'
import { explainBarrier, tooOldMemberError } from '../../../src/cluster/membership/floor.ts'

const up = (id, level = LEVEL, version?) => ({ id, state: 'up', vitals: { level, version } })
const down = (id) => ({ id, state: 'down' })

test('the barrier names every member that is not up', () => {
  const reason = explainBarrier([up('n1'), down('n2'), { id: 'n3', state: 'suspected' }])
  expect(reason).toContain('waiting for n2, n3:')
  expect(explainBarrier([up('n1')])).not.toContain('remove')
})

test('a member is too old if it has reported a level below the floor', () => {
  expect(tooOldMemberError([up('n1'), up('n2', FLOOR_LEVEL), down('n3')])).toBeUndefined()
  expect(tooOldMemberError([up('n1'), up('n2', 10, '0.8.0')])).toMatchObject({
    code: 'member-too-old',
    message: expect.stringContaining('n2 runs 0.8.0'),
    next: expect.stringContaining('Stop all nodes'),
  })
})

test.each([
  ['that never started', undefined, FLOOR_LEVEL],
  ['with data', 'its disk', FIRST_LEVEL],
])('a founder %s that is down allows a lower level only', (_, incarnation, level) => {
  const members = [{ id: 'n1' }, { id: 'n2', incarnation }]
  const health = [up('n1'), down('n2')]
  expect(commonLevel(health, absentFounders({ members }, health))).toBe(level)
})
