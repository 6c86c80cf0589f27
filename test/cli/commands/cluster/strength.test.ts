import { expect, test } from 'vitest'
import { describeWeakness } from '../../../../src/api-types/cluster-strength.ts'

test.each([
  [['n2'], 'while n2 is down'],
  [['n2', 'n3'], 'while n2 and n3 are down'],
])('partitions without a majority name the members %j that are down', (down, words) => {
  const members = ['n1', 'n2', 'n3', 'n4', 'n5'].map((id) => ({
    id,
    state: down.includes(id) ? 'down' : 'up',
  }))
  const partitions = { total: 1_024, withoutMajority: 9 }
  expect(describeWeakness({ self: 'n1', hasQuorum: true, members, partitions })).toContain(words)
})
