import { expect, test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { exploreMoves } from './move-explorer.ts'

test('a partition that keeps moving loses nothing and has one primary, under any schedule', () => {
  const sums: Record<string, number> = {}
  for (const seed of seeds(rounds(10, 300))) {
    try {
      for (const [name, count] of Object.entries(exploreMoves(seed))) {
        sums[name] = (sums[name] ?? 0) + count
      }
    } catch (cause) {
      throw new Error(`exploreMoves(${seed}): ${cause}`, { cause })
    }
  }
  for (const name of ['added', 'removed', 'completed', 'deleted', 'failovers', 'crashes', 'ok']) {
    expect(sums[name], name).toBeGreaterThan(10)
  }
})

test('a takeover that completes after the next primary has written loses nothing', () => {
  expect(() => exploreMoves(628_481_357)).not.toThrow()
})
