import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { LoadMeter } from '../../../src/platform/autoscaler/load-meter.ts'
import {
  coolDownMsOf,
  decideScale,
  withSample,
} from '../../../src/platform/autoscaler/scaling-policy.ts'
import { VirtualClock } from '../../support/twin/clock.ts'

const RANGE = { min: 1, max: 20, cpuCores: 0.7, requests: 50, warmUpMs: 30_000, coolDownMs: 60_000 }

/** The decisions for a curve that gives the figures at a second; undefined: they are missing. */
function follow(curve, seconds: number, { from = 4, autoscaling = RANGE } = {}) {
  const decisions = []
  let samples = []
  let current = from
  for (let nowMs = 0; nowMs <= seconds * 1_000; nowMs += 2_000) {
    const figures = curve(nowMs / 1_000, current)
    const sample = { atMs: nowMs, cpuCores: 0, requests: 0, load: {}, isSettled: true, ...figures }
    if (figures !== undefined) samples = withSample(samples, sample, autoscaling)
    const coolDownMs = coolDownMsOf(autoscaling, decisions, nowMs)
    const roomFor = (count) => count
    const verdict = decideScale({ autoscaling, current, samples, nowMs, coolDownMs, roomFor })
    if (verdict === undefined) continue
    decisions.push({ atMs: nowMs, from: current, ...verdict })
    current = verdict.to
    samples = []
  }
  return decisions
}

const targetsOf = (decisions) => decisions.map(({ to }) => to)

test('the figure that needs the most instances decides, and a step at most doubles', () => {
  const decisions = follow(() => ({ cpuCores: 1, requests: 600 }), 200)
  expect(targetsOf(decisions)).toEqual([8, 12])
  expect(decisions[0]).toMatchObject({
    atMs: 30_000,
    kind: 'up',
    reason: 'at least 600 requests in flight for 10 s, with a target of 50 per instance',
  })
})

test('a step down waits for the cool-down, at most halves, and ends at min', () => {
  const decisions = follow(() => ({}), 400, { from: 9, autoscaling: { ...RANGE, min: 2 } })
  expect(targetsOf(decisions)).toEqual([5, 3, 2])
  expect(decisions[0].atMs).toBe(60_000)
})

test('short peaks add no instance, and keep those that there are', () => {
  expect(follow((second) => ({ cpuCores: second % 40 < 8 ? 9 : 0 }), 600)).toEqual([])
})

test('nothing is removed while an instance is not healthy and warm', () => {
  expect(follow(() => ({ isSettled: false }), 300)).toEqual([])
})

test.each([0, 9])('nothing is decided on %d cores with gaps in the figures', (cpuCores) => {
  expect(follow((second) => (second % 30 < 18 ? { cpuCores } : undefined), 600)).toEqual([])
})

test('a steady load with a tenth of noise never changes direction', async () => {
  const noises = fc.array(fc.double({ min: 0.9, max: 1.1, noNaN: true }), { minLength: 7 })
  const loads = fc.double({ min: 0, max: 16, noNaN: true })
  await fc.assert(
    fc.property(loads, noises, fc.integer({ min: 1, max: 20 }), (cores, noise, from) => {
      // Each level of the noise lasts longer than the cool-down.
      const curve = (second) => ({
        cpuCores: cores * noise[Math.floor(second / 70) % noise.length],
      })
      const directions = follow(curve, 900, { from }).map((it) => Math.sign(it.to - it.from))
      expect(new Set(directions).size).toBeLessThanOrEqual(1)
    }),
    { numRuns: 40 },
  )
})

test('consumers that are needed to keep the lag at zero are removed ever more rarely', () => {
  const autoscaling = { ...RANGE, load: { lag_messages: 100 } }
  const curve = (_, current) => ({ load: { lag_messages: current < 4 ? 400 : 0 } })
  const decisions = follow(curve, 1_600, { autoscaling })
  const waits = decisions.flatMap(({ from, to, atMs }, index) =>
    to < from ? Math.round((atMs - (decisions[index - 1]?.atMs ?? 0)) / 60_000) : [],
  )
  expect(waits).toEqual([1, 2, 4, 8, 8])
})

test('the meter gives cores and requests, and no instances once the router is silent', async () => {
  const clock = new VirtualClock()
  const meter = new LoadMeter(clock)
  let cpuMs = 0
  const run = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      await clock.advance(1_000)
      cpuMs += 500
      const statuses = [
        { id: 'web', cpuMs },
        { id: 'router', cpuMs: 0 },
      ]
      meter.noteStatuses(statuses)
      // A change of state makes the runner repeat its last measurement.
      meter.noteStatuses(statuses)
    }
  }
  await run(30)
  meter.noteRequests('router', [{ instance: 'web', underWay: 7 }])
  const web = { id: 'web', cpuCores: expect.closeTo(0.5, 2), requests: 7 }
  expect(meter.read([]).instances[0]).toEqual(web)
  await run(9)
  expect(meter.read([]).instances).toBeUndefined()
})

/** Decides for four instances after 30 seconds with the same figures. */
function decideOn(figures, more = {}) {
  const sample = { cpuCores: 2.5, requests: 0, load: {}, isSettled: true, ...figures }
  const samples = Array.from({ length: 16 }, (_, at) => ({ ...sample, atMs: at * 2_000 }))
  const input = { autoscaling: RANGE, current: 4, samples, nowMs: 30_000, coolDownMs: 60_000 }
  return decideScale({ ...input, ...more })
}

test('a step that memory prevents says how many instances are needed', () => {
  expect(decideOn({ requests: 600 }, { roomFor: () => 0 })).toEqual({
    to: 4,
    kind: 'lack-of-memory',
    reason: expect.stringMatching(/; the nodes lack memory for 8$/),
  })
})

test('an unreported metric is noted once, whichever others are reported', () => {
  const last = decideOn({ unreported: { names: ['jobs'], others: ['mails'] } })
  expect(last).toEqual({
    to: 4,
    kind: 'unreported',
    reason:
      'no service reports jobs, so the autoscaler will not scale down; reported metrics: mails',
  })
  expect(decideOn({ unreported: { names: ['jobs'], others: [] } }, { last })).toBeUndefined()
  expect(decideOn({ unreported: { names: ['job'], others: [] } }, { last }).kind).toBe('unreported')
})

test.each([
  ['its kind', { kind: 'unreported', reason: 'in any words' }],
  ['the wording of 0.6.0', { reason: 'no service reports jobs, so the autoscaler will not' }],
])('a note about an unreported metric is recognized by %s', (_, last) => {
  expect(decideOn({}, { last })).toEqual({
    to: 4,
    kind: 'reported',
    reason: 'all metrics listed in the load setting are now reported',
  })
})
