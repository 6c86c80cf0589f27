import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import {
  type MemberView,
  unavailableReason,
} from '../../../src/cluster/membership/unavailable-reason.ts'
import type { RefusalReason } from '../../../src/cluster/wire/index.ts'

const ids = ['n1', 'n2', 'n3'] as NodeId[]
const members = ids.map((id) => {
  return { id, incarnation: undefined, address: `${id}:1`, role: 'voter' as const }
})

function view(more: Partial<MemberView>): MemberView {
  return {
    self: 'n1' as NodeId,
    connected: new Set(),
    committed: { epoch: 1, members },
    contacts: [],
    refusals: new Map(),
    stalled: undefined,
    unaware: undefined,
    latest: undefined,
    ...more,
  }
}

function refusals(...said: [string, RefusalReason][]) {
  return new Map(said as [NodeId, RefusalReason][])
}

test('a node says for whom it waits', () => {
  expect(unavailableReason(view({}))).toBe(
    'is waiting for n2 and n3: 1 of 3 voters can be reached, and 2 are needed. Start n2 and n3. Use `aether cluster recover` only if too many voters are permanently lost',
  )
  expect(unavailableReason(view({ connected: new Set(['n3' as NodeId]) }))).toBeUndefined()
})

test('it says what those who refuse it have said', () => {
  const refused = view({ refusals: refusals(['n3', 'foreign-roster']) })
  expect(unavailableReason(refused)).toContain(
    '; n3 is forming a cluster with different [cluster.peers]',
  )
})

test('a node that joins says what to do next', () => {
  const joining = { self: 'n4' as NodeId, committed: { epoch: 0, members: [] }, contacts: ids }
  expect(unavailableReason(view(joining))).toBe('is waiting for a response from n1, n2 or n3')
  const told = { ...joining, refusals: refusals(['n2', 'not-a-member']) }
  expect(unavailableReason(view(told))).toContain('`aether cluster add n4` on n2')
  const replaced = { ...joining, refusals: refusals(['n2', 'other-incarnation']) }
  expect(unavailableReason(view(replaced))).toContain('`aether cluster remove n4`, then')
  const foreign = { ...joining, refusals: refusals(['n2', 'foreign-cluster']) }
  expect(unavailableReason(view(foreign))).toBe('n2 belongs to a cluster with a different name')
})

test('a log that needs a newer program is named before all others', () => {
  expect(unavailableReason(view({ stalled: 'a command of format 2' }))).toContain('newer version')
})

test.each([
  [{ isWithdrawn: true }, 'the disk of this node has stalled'],
  [{ refusals: refusals(['n2', 'duplicate']) }, 'two processes claim to be n1'],
  [
    { awaitedFounders: ['n2', 'n3'] },
    'is waiting for n2 and n3: this node has an empty data directory',
  ],
])('a node in the state %o says: %s', (state, sentence) => {
  expect(unavailableReason(view(state))).toContain(sentence)
})
