import { expect, test } from 'vitest'
import {
  BUSY_BYTES_PER_SECOND,
  MoveThrottle,
} from '../../../src/cluster/blob/repair/move-throttle.driver.ts'
import { useVirtualTime } from '../../support/fixture/virtual-time.ts'

const MOVE = { replicas: ['n1', 'n2', 'n3'], learners: ['n4'] }
const REPAIR = { replicas: ['n1', 'n2', 'n4'] }

test.each([
  ['a move yields to the builds of a replica', MOVE, { n1: false, n2: true, n3: false }, 10],
  ['a move among idle nodes goes on', MOVE, { n1: false, n2: false, n3: false }, 0],
  ['the rebuild of a lost copy goes on', MOVE, { n1: true, n2: true }, 0],
  ['the repair of a replica goes on', REPAIR, { n1: true, n2: true, n4: true }, 0],
])('%s', async (_, row, members, seconds) => {
  useVirtualTime()
  const throttle = new MoveThrottle({
    placement: { self: 'n4', row: () => row },
    busyMembers: () => new Map(Object.entries(members)),
  })
  const startMs = performance.now()
  for (let step = 0; step < 10; step++) await throttle.wait(7, BUSY_BYTES_PER_SECOND)
  expect(Math.round((performance.now() - startMs) / 1_000)).toBe(seconds)
})
