import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { ClusterClock } from '../../../src/cluster/time/cluster-clock.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
const START = Date.UTC(2026, 0, 1)

/** The clock of `n1`. `wrongMs` has how far each machine's clock is ahead; absent ones are silent. */
class World {
  realMs = START
  readonly clock: ClusterClock
  readonly wrongMs: Record<string, number>

  constructor(voters: string[], wrongMs: Record<string, number>, guard?) {
    this.wrongMs = wrongMs
    this.clock = new ClusterClock({
      self: 'n1',
      voters: () => voters,
      wall: { nowMs: () => this.realMs + wrongMs.n1 },
      monotonic: { nowMs: () => this.realMs - START },
      guard,
    })
    this.pass(0)
  }

  pass(elapsedMs: number): void {
    this.realMs += elapsedMs
    for (const [node, byMs] of Object.entries(this.wrongMs)) {
      if (node !== 'n1') this.clock.recordPeerClock(node, this.realMs + byMs)
    }
    this.clock.advance(elapsedMs)
  }

  /** How far both times are ahead of the real one. */
  get errors() {
    const { clock, realMs } = this
    return { reached: clock.reachedMs() - realMs, stamp: clock.stampMs() - realMs }
  }
}

const THREE = ['n1', 'n2', 'n3']

describe('in a cluster', () => {
  test('wrong clocks of a minority never make data older than it is, whoever is silent', async () => {
    const errors = fc.array(fc.integer({ min: -400 * DAY, max: 400 * DAY }), { maxLength: 2 })
    const order = (voters) => fc.shuffledSubarray(voters, { minLength: voters.length })
    const shapes = fc.oneof(order(THREE), order([...THREE, 'n4']), order([...THREE, 'n4', 'n5']))
    await fc.assert(
      fc.property(
        shapes,
        errors,
        fc.subarray(['n2', 'n3', 'n4', 'n5']),
        (voters, wrong, silent) => {
          const minority = wrong.slice(0, Math.floor((voters.length - 1) / 2))
          const heard = voters
            .map((node, at) => [node, minority[at] ?? 0])
            .filter(([node]) => !silent.includes(node))
          const { reached, stamp } = new World(voters, Object.fromEntries(heard)).errors
          expect(reached).toBeLessThanOrEqual(0)
          if (heard.length > voters.length / 2) expect(stamp).toBeGreaterThanOrEqual(-2_000)
        },
      ),
    )
  })

  test.each([30 * DAY, -30 * DAY])(
    'a node whose clock is off by %i ms has the right time',
    (n1) => {
      const world = new World(THREE, { n1, n2: 0, n3: 0 })
      expect(world.errors).toEqual({ reached: 0, stamp: 0 })
      expect(world.clock.status(THREE).offsets.map(({ aheadMs }) => aheadMs)).toEqual([n1, 0, 0])
    },
  )

  test('nothing is old enough once a majority has been silent for a minute', () => {
    const world = new World(THREE, { n1: 0, n2: 0 })
    delete world.wrongMs.n2
    world.pass(MINUTE + 1)
    expect(world.clock.reachedMs()).toBe(0)
    expect(world.clock.status(THREE)).toEqual({ isKnown: false, offsets: [] })
  })

  test('the clocks of learners do not count', () => {
    const world = new World(THREE, { n1: DAY, n2: 0, n3: 0, n4: DAY, n5: DAY })
    expect(world.errors).toEqual({ reached: 0, stamp: 0 })
  })

  test('a report that arrives late does not make its clock look behind', () => {
    const { clock, realMs } = new World(THREE, { n1: 0, n2: 0, n3: 0 })
    clock.recordPeerClock('n2', realMs - 20_000)
    expect(clock.status(THREE).offsets[1]).toEqual({ node: 'n2', aheadMs: 0 })
  })

  test.each([DAY, -DAY])('a jump by %i ms harms nothing before it is noticed', (byMs) => {
    const world = new World(THREE, { n1: 0, n2: 0, n3: 0 })
    world.wrongMs.n1 = byMs
    expect(world.errors).toEqual({ reached: 0, stamp: Math.max(0, byMs) })
  })
})

describe('a single node', () => {
  test('trusts a jump forward after a day, and until then stamps with the later time', () => {
    const world = new World(['n1'], { n1: 0 })
    world.wrongMs.n1 = 30 * DAY
    world.pass(1_000)
    world.pass(DAY - MINUTE)
    expect(world.errors).toEqual({ reached: 0, stamp: 30 * DAY })
    expect(world.clock.status(['n1']).jump).toEqual({ byMs: 30 * DAY, waitMs: MINUTE })
    world.pass(MINUTE)
    expect(world.errors).toEqual({ reached: 30 * DAY, stamp: 30 * DAY })
  })

  test('keeps its stamps right while the clock is set back, and goes on when it is mended', () => {
    const world = new World(['n1'], { n1: 0 })
    world.wrongMs.n1 = -30 * DAY
    world.pass(HOUR)
    expect(world.errors).toEqual({ reached: -30 * DAY, stamp: 0 })
    world.wrongMs.n1 = 0
    world.pass(1_000)
    expect(world.errors).toEqual({ reached: 0, stamp: 0 })
  })

  test('waits anew after a further jump', () => {
    const world = new World(['n1'], { n1: 0 })
    world.wrongMs.n1 = HOUR
    world.pass(0)
    world.pass(HOUR - MINUTE)
    world.wrongMs.n1 = 30 * DAY
    world.pass(2 * MINUTE)
    expect(world.errors.reached).toBe(0)
  })

  test('follows small corrections at once', () => {
    const world = new World(['n1'], { n1: 0 })
    world.wrongMs.n1 = 30_000
    world.pass(1_000)
    expect(world.errors).toEqual({ reached: 30_000, stamp: 30_000 })
  })

  test('doubts the time for which it was off, for as long as that was', () => {
    const world = new World(['n1'], { n1: 0 }, { trustedMs: START - HOUR })
    expect(world.errors).toEqual({ reached: -HOUR, stamp: 0 })
    world.pass(HOUR)
    expect(world.errors).toEqual({ reached: 0, stamp: 0 })
  })
})
