import { expect, test } from 'vitest'
import { claimSweep } from '../../../src/maven/search/sweep-state.ts'

const DONE = { by: 'b', startMs: 0, isDone: true, restore: undefined, hasSilentNodes: false }
const CALM = {
  self: 'a',
  nowMs: 1_000,
  alive: new Set(['a', 'b']),
  hasSilentNodes: false,
  restore: undefined,
  hasDroppedChanges: false,
}

test.each([
  ['there was none', { sweep: undefined }, {}],
  ['a node has died with changes', { writers: ['b', 'dead'] }, {}],
  ['the sweeping node has died', { sweep: { ...DONE, by: 'dead', isDone: false } }, {}],
  ['a backup was restored', {}, { restore: '1 finished' }],
  ['changes were dropped', {}, { hasDroppedChanges: true }],
  ['the last old node was upgraded', { sweep: { ...DONE, hasSilentNodes: true } }, {}],
  ['a day has passed', {}, { nowMs: 86_400_000 }],
])('a sweep is due when %s', (_, state, now) => {
  expect(claimSweep({ writers: ['b'], sweep: DONE, ...state }, { ...CALM, ...now })).toMatchObject({
    writers: ['b'],
    sweep: { by: 'a', isDone: false },
  })
})

test('no sweep is due when nothing has happened, or while another node sweeps', () => {
  expect(claimSweep({ writers: ['a', 'b'], sweep: DONE }, CALM)).toBeUndefined()
  const sweeping = { writers: ['dead'], sweep: { ...DONE, isDone: false } }
  expect(claimSweep(sweeping, CALM)).toBeUndefined()
})
