import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { err } from '../../src/base/result.ts'
import { sleep, systemJobs } from '../../src/base/system-clock.driver.ts'

beforeEach(() => void vi.useFakeTimers({ now: 1_000_000 }))
afterEach(() => void vi.useRealTimers())

/** A job that notes when each of its runs begins. */
function startJob({ run = () => {}, ...options }, delayMs?) {
  const warnings = []
  const begun = []
  const jobs = systemJobs((fields, message) => warnings.push({ ...fields, message }))
  const noting = (signal) => {
    begun.push(performance.now())
    return run(signal, begun.length)
  }
  const job = jobs.start({ name: 'a', failure: 'a has failed', ...options, run: noting }, delayMs)
  return { jobs, job, begun, warnings }
}

test('runs at its interval, and never twice at a time', async () => {
  const run = (_, count) => sleep(count === 2 ? 230 : 10)
  const { begun } = startJob({ intervalMs: 100, run })
  await vi.advanceTimersByTimeAsync(650)
  expect(begun).toEqual([100, 200, 500, 600])
})

test('jobs that began at different moments come to share their wake-ups', async () => {
  const { begun } = startJob({ intervalMs: 100 }, 37)
  await vi.advanceTimersByTimeAsync(250)
  expect(begun).toEqual([37, 100, 200])
})

test('events share a run, and one during a run causes another', async () => {
  const { job, begun } = startJob({ run: () => sleep(50) })
  await vi.advanceTimersByTimeAsync(1_000)
  for (const delayMs of [30, 10, 20]) job.wake(delayMs)
  await vi.advanceTimersByTimeAsync(20)
  job.wake(60)
  job.wake(70)
  await vi.advanceTimersByTimeAsync(1_000)
  expect(begun).toEqual([1_010, 1_080])
  expect(vi.getTimerCount()).toBe(0)
})

test('backs off after a rejection or a refusal, however often it is woken', async () => {
  const run = async (_, count) => {
    if (count === 1) throw new Error('thrown')
    return count < 5 ? err({ reason: 'refused' }) : undefined
  }
  const backOff = { firstMs: 100, maxMs: 300 }
  const { jobs, job, begun, warnings } = startJob({ run, backOff }, 0)
  await vi.advanceTimersByTimeAsync(150)
  job.wake()
  expect(jobs.statuses()).toEqual([
    { name: 'a', lastRunMs: 1_000_100, failures: 2, consecutiveFailures: 2, lastError: 'refused' },
  ])
  await vi.advanceTimersByTimeAsync(5_000)
  expect(begun).toEqual([0, 100, 300, 600, 900])
  expect(warnings[0]).toEqual({ job: 'a', reason: 'thrown', message: 'a has failed' })
  expect(job.status).toMatchObject({
    lastSuccessMs: 1_000_900,
    failures: 4,
    consecutiveFailures: 0,
  })
})

test('closing aborts the run and waits for it, and its failure does not count', async () => {
  let wasAborted = false
  const run = async (signal) => {
    await sleep(100)
    wasAborted = signal.aborted
    throw new Error('aborted')
  }
  const { jobs, job, begun, warnings } = startJob({ intervalMs: 10, run })
  await vi.advanceTimersByTimeAsync(20)
  const closedAtMs = jobs.close().then(() => performance.now())
  job.wake()
  await vi.advanceTimersByTimeAsync(1_000)
  expect([await closedAtMs, wasAborted]).toEqual([110, true])
  expect([begun, warnings, jobs.statuses()]).toEqual([[10], [], []])
})

test('without a back-off a failure delays no run, and its reason is logged once', async () => {
  const run = (_, count) => err({ reason: count < 4 ? 'full' : 'away' })
  const { job, begun, warnings } = startJob({ intervalMs: 100, backOff: 'none', run })
  await vi.advanceTimersByTimeAsync(220)
  job.wake(10)
  await vi.advanceTimersByTimeAsync(100)
  expect(begun).toEqual([100, 200, 230, 300])
  expect(warnings.map(({ reason }) => reason)).toEqual(['full', 'away'])
  expect(job.status).toMatchObject({ consecutiveFailures: 4, lastError: 'away' })
})

test('runNow waits for a run that begins after the call, and never overlaps one', async () => {
  const { jobs, begun } = startJob({ intervalMs: 1_000, run: () => sleep(50) }, 10)
  await vi.advanceTimersByTimeAsync(20)
  const ended = Promise.all([jobs.runNow('a'), jobs.runNow()]).then(() => performance.now())
  await vi.advanceTimersByTimeAsync(1_500)
  expect([begun, await ended]).toEqual([[10, 60, 110, 1_000], 160])
  expect(await jobs.runNow('b')).toEqual([])
})

test('runNow ends when the job is closed', async () => {
  const { jobs, begun } = startJob({ run: () => sleep(50) }, 10)
  await vi.advanceTimersByTimeAsync(20)
  await Promise.all([jobs.runNow(), jobs.close(), vi.advanceTimersByTimeAsync(100)])
  expect(begun).toEqual([10])
})
