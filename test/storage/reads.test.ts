import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { STALLED_MS } from '../../src/storage/disk-progress.ts'
import { DiskWatch } from '../../src/storage/disk-watch.disk.ts'
import { ReadPolicy } from '../../src/storage/read-policy.ts'
import { DiskReads, READS_IN_FLIGHT_MAX } from '../../src/storage/reads.disk.ts'

/** Returns how many fast reads go to the pool before a read may block. */
function pooledReads(policy: ReadPolicy): number {
  let count = 0
  for (; !policy.mayBlock; count++) policy.recordPooled(0.01, 0)
  return count
}

function warmPolicy(): ReadPolicy {
  const policy = new ReadPolicy()
  pooledReads(policy)
  return policy
}

describe('the read policy', () => {
  test('lets no read block after a start, until many were fast', () => {
    expect(pooledReads(new ReadPolicy())).toBe(1_000)
  })

  test.each([
    { waitedMs: 0.1, sizeBytes: 0, expected: 0 },
    { waitedMs: 2, sizeBytes: 0, expected: 200 },
    { waitedMs: 2, sizeBytes: 1_000_000, expected: 0 },
    { waitedMs: 60_000, sizeBytes: 0, expected: 4_000 },
  ])('sends $expected reads to the pool after $sizeBytes bytes took $waitedMs ms', (read) => {
    const policy = warmPolicy()
    policy.recordBlocking(read.waitedMs, read.sizeBytes)
    expect(pooledReads(policy)).toBe(read.expected)
  })

  test.each([
    { slowOneIn: 4, mayBlock: false },
    { slowOneIn: 50, mayBlock: true },
  ])('with one in $slowOneIn reads in the pool slow, mayBlock becomes $mayBlock', (load) => {
    const policy = new ReadPolicy()
    for (let read = 0; read < 10_000 && !policy.mayBlock; read++) {
      policy.recordPooled(read % load.slowOneIn === 0 ? 2 : 0.01, 0)
    }
    expect(policy.mayBlock).toBe(load.mayBlock)
  })
})

test.each([true, false])(
  'a slow read counts only if it may have read the disk: %s',
  async (may) => {
    const meter = vi.fn()
    const reads = new DiskReads({ meter, mayHaveReadDisk: () => may })
    while (!reads.mayBlock) await reads.pooled(async () => {})
    meter.mockClear()
    reads.blocking(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2))
    expect([reads.mayBlock, meter.mock.calls.length]).toEqual(may ? [false, 1] : [true, 0])
  },
)

test('reads in flight are bounded, and the read of a commit does not queue', async () => {
  const reads = new DiskReads()
  const disk = Promise.withResolvers<void>()
  let startedCount = 0
  const read = () => {
    startedCount++
    return disk.promise
  }
  const pooled = Array.from({ length: 100 }, () => reads.pooled(read))
  expect(await reads.urgent(async () => 'commit')).toBe('commit')
  expect(startedCount).toBe(READS_IN_FLIGHT_MAX)
  disk.resolve()
  await Promise.all(pooled)
  expect(startedCount).toBe(100)
})

test('a read that never completes counts as a stalled disk', () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const watch = new DiskWatch({ directory: '/data', isProbed: false, onSynced() {}, report() {} })
  watch.start()
  void new DiskReads({ watch: watch.watchRead }).pooled(() => new Promise(() => {}))
  vi.advanceTimersByTime(STALLED_MS)
  expect(watch.isStalled).toBe(true)
})
