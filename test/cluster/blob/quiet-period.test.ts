import { beforeEach, expect, test, vi } from 'vitest'
import { type QuietSigns, quietPeriod } from '../../../src/cluster/blob/quiet-period.driver.ts'
import { useVirtualTime } from '../../fixture/virtual-time.ts'

const FAST = { lookMs: 2, staleMs: 5, quietMs: 20 }

beforeEach(useVirtualTime)

/** How long it takes when `signs` tells this of each moment, in ms since the beginning. */
async function waitedMs(signs: (atMs: number) => QuietSigns): Promise<number> {
  const begunMs = performance.now()
  await quietPeriod(() => signs(performance.now() - begunMs), AbortSignal.timeout(20_000), FAST)
  return performance.now() - begunMs
}

const IDLE = { boot: 'b2', begun: 7, oldest: 8 }

function signs(
  part: Partial<QuietSigns['members'][number]> = {},
  isComplete = true,
  lapses = 0,
): QuietSigns {
  const other = { isSteady: true, uploads: { boot: 'b1', begun: 0, oldest: 1 } }
  return { isComplete, lapses, members: [other, { isSteady: true, uploads: IDLE, ...part }] }
}

test('it is quiet when nothing has happened for a while', async () => {
  expect(await waitedMs(() => signs())).toBeGreaterThanOrEqual(20)
})

test.each<[string, (atMs: number) => QuietSigns]>([
  ['an upload of before has not ended', (atMs) => uploading(atMs, atMs < 60 ? 7 : Infinity)],
  ['a member is away', (atMs) => signs({ isSteady: atMs > 60 })],
  ['a member was away for a moment', (atMs) => signs({ isSteady: atMs < 10 || atMs > 60 })],
  ['a member has said nothing', (atMs) => signs({ uploads: atMs < 60 ? undefined : IDLE })],
  ['a member keeps starting', (atMs) => startedAt(Math.min(60, 10 * Math.floor(atMs / 10)))],
  ['this node lacks something', (atMs) => signs({}, atMs > 60)],
])('it is not quiet while %s', async (_, signsAt) => {
  expect(await waitedMs(signsAt)).toBeGreaterThanOrEqual(60)
})

function startedAt(atMs: number): QuietSigns {
  return signs({ uploads: { ...IDLE, boot: `${atMs}` } })
}

/** Begins one upload after the other; those before `oldest` have ended. */
function uploading(atMs: number, oldest: number): QuietSigns {
  return signs({ uploads: { ...IDLE, begun: 7 + Math.floor(atMs / 10), oldest } })
}

test('uploads that begin later are no disturbance', async () => {
  // Each takes 30 ms, and there is always one: this ends only if those do not count.
  const uploads = (atMs: number) => uploading(atMs, 8 + Math.floor(Math.max(0, atMs - 30) / 10))
  expect(await waitedMs(uploads)).toBeGreaterThanOrEqual(20)
})

test('it is not quiet when this node has stood still, whatever it knew before', async () => {
  let hasStood = false
  const waiting = waitedMs((atMs) => {
    if (atMs < 15 || hasStood) return signs()
    hasStood = true
    // Nothing else runs meanwhile, as in a machine that is paused.
    vi.advanceTimersByTime(60)
    return signs()
  })
  expect(await waiting).toBeGreaterThanOrEqual(15 + 60 + 20)
})

test('it was quiet until this node has found that it lacked something', async () => {
  let lapses = 3
  const isStillQuiet = await quietPeriod(
    () => signs({}, true, lapses),
    new AbortController().signal,
    FAST,
  )
  expect(isStillQuiet()).toBe(true)
  lapses++
  expect(isStillQuiet()).toBe(false)
})

test('nobody waits for quiet any more when the node stops', async () => {
  const stopping = new AbortController()
  const waiting = quietPeriod(() => signs({ isSteady: false }), stopping.signal, FAST)
  stopping.abort()
  await expect(waiting).rejects.toThrow('aborted')
})
