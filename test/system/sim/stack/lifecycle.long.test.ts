/** @module-tag full-size */
import { expect, test } from 'vitest'
import { rounds, SEED, seeds } from '../../../support/fixture/seed.ts'
import { simulateLifecycle } from './lifecycle.ts'
import { drawEvent, type EventKind, play } from './lifecycle-events.ts'

async function expectSound(nodes: number, events: readonly EventKind[]): Promise<void> {
  const { workload } = await simulateLifecycle(SEED, async (life) => {
    while (life.site.machines.length < nodes) await life.join()
    await life.settle()
    for (const kind of events) await play(life, kind)
  })
  expect(workload.acknowledged.length).toBeGreaterThan(5)
}

test('a second node that dies while it joins fails no request', () =>
  expectSound(1, ['interrupted-join']))

test('rolled-back nodes stop, and their witness keeps its copy', () =>
  expectSound(3, ['founder-rollback', 'majority-rollback']))

test.each<EventKind>(['disk-loss', 'rollback', 'divergence', 'restore', 'turmoil'])(
  'three joined nodes get over the event %s',
  (kind) => expectSound(3, [kind]),
)

test.each(seeds(rounds(1, 2)))('the random lifecycle %d keeps every invariant', async (seed) => {
  const { inspector } = await simulateLifecycle(seed, async (life) => {
    for (let count = 0; count < 8; count++) await play(life, drawEvent(life))
  })
  expect(inspector.goodStatuses).toBeGreaterThan(0)
})
