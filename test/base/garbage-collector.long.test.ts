import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const MODULE = new URL('../../src/base/garbage-collector.process.ts', import.meta.url).href

/** Runs the statements in a process of their own, and gives the JSON that they print. */
async function printedBy(statements: string) {
  const program = `import * as collector from '${MODULE}'\n${statements}`
  const args = ['--input-type=module', '--eval', program]
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 50_000 })
  return JSON.parse(stdout)
}

test('an idle process gives back the room that it took for new objects', async () => {
  const { busyBytes, hasGlobal } = await printedBy(`
    const youngBytes = () =>
      v8.getHeapSpaceStatistics().find((it) => it.space_name === 'new_space').physical_space_size
    const kept = Array.from({ length: 1_000_000 }, (_, at) => ({ at }))
    const busyBytes = youngBytes()
    collector.releaseMemoryWhenIdle()
    while (youngBytes() > 4e6) await new Promise((resolve) => setTimeout(resolve, 200))
    const hasGlobal = vm.runInNewContext('typeof gc') !== 'undefined'
    console.log(JSON.stringify({ busyBytes, hasGlobal, count: kept.length }))`)
  expect(busyBytes).toBeGreaterThan(8e6)
  expect(hasGlobal).toBe(false)
})

test('an idle process with a small heap gives back what its old objects took', async () => {
  const busyBytes = await printedBy(`
    const heapBytes = () => v8.getHeapStatistics().total_physical_size
    let kept = Array.from({ length: 2_000_000 }, (_, at) => ({ at }))
    collector.runCollector('major')
    const busyBytes = heapBytes()
    kept = undefined
    collector.releaseMemoryWhenIdle({ isHeapSmall: true })
    while (heapBytes() > 20e6) await new Promise((resolve) => setTimeout(resolve, 200))
    console.log(busyBytes)`)
  expect(busyBytes).toBeGreaterThan(60e6)
}, 30_000)

test('a pause between the modules of a build causes no full collection', async () => {
  const fullCount = await printedBy(`
    const { NODE_PERFORMANCE_GC_MAJOR: MAJOR } = perf_hooks.constants
    collector.releaseMemoryWhenIdle({ isHeapSmall: true })
    globalThis.kept = Array.from({ length: 2_000_000 }, (_, at) => ({ at }))
    collector.runCollector('major')
    collector.noteUpload()
    let fullCount = 0
    new PerformanceObserver((list) => {
      fullCount += list.getEntries().filter(({ detail }) => detail.kind === MAJOR).length
    }).observe({ type: 'gc' })
    // V8 first looks for idleness 30 s after the start.
    await new Promise((resolve) => setTimeout(resolve, 36_000))
    console.log(fullCount)`)
  expect(fullCount).toBe(0)
}, 60_000)

test('an idle process with a small heap frees the buffers of dead objects', async () => {
  const busyBytes = await printedBy(`
    const bufferBytes = () => process.memoryUsage().arrayBuffers
    // V8 would collect by itself some time after a heap has grown.
    v8.setFlagsFromString('--no-incremental-marking')
    let kept = Array.from({ length: 60 }, () => Buffer.alloc(1e6))
    collector.runCollector('major')
    collector.runCollector('major')
    const busyBytes = bufferBytes()
    kept = undefined
    collector.releaseMemoryWhenIdle({ isHeapSmall: true })
    while (bufferBytes() > 10e6) await new Promise((resolve) => setTimeout(resolve, 200))
    console.log(busyBytes)`)
  expect(busyBytes).toBeGreaterThan(60e6)
})

test('garbage in a busy heap does not grow to several times what is live', async () => {
  const { liveBytes, peakBytes } = await printedBy(`
    const oldBytes = () =>
      v8.getHeapSpaceStatistics().find((it) => it.space_name === 'old_space').space_used_size
    const batch = () => Array.from({ length: 10_000 }, (_, at) => ({ at }))
    const kept = Array.from({ length: 400 }, batch)
    collector.releaseMemoryWhenIdle({ isHeapSmall: true })
    await new Promise((resolve) => setTimeout(resolve, 2_500))
    collector.runCollector('major')
    const liveBytes = oldBytes()
    let peakBytes = 0
    for (let count = 0; count < 2_000; count++) {
      kept[count % kept.length] = batch()
      peakBytes = Math.max(peakBytes, oldBytes())
    }
    console.log(JSON.stringify({ liveBytes, peakBytes }))`)
  expect(peakBytes).toBeLessThan(2.5 * liveBytes)
}, 60_000)

test('short-lived objects stay young after long-lived ones from the same code', async () => {
  const grownBytes = await printedBy(`
    const oldBytes = () =>
      v8.getHeapSpaceStatistics().find((it) => it.space_name === 'old_space').space_used_size
    const request = (at) => ({ at })
    collector.disablePretenuring()
    globalThis.slow = Array.from({ length: 3_000_000 }, (_, at) => request(at))
    collector.runCollector('major')
    const beforeBytes = oldBytes()
    for (let at = 0; at < 1_000_000; at++) globalThis.fast = request(at)
    console.log(oldBytes() - beforeBytes)`)
  expect(grownBytes).toBeLessThan(16e6)
})

test('buffers that are reported as discarded do not gather', async () => {
  const peakBytes = await printedBy(`
    let peakBytes = 0
    for (let count = 0; count < 2_000; count++) {
      collector.noteDiscardedBuffer(Buffer.allocUnsafeSlow(65_536).length)
      peakBytes = Math.max(peakBytes, process.memoryUsage().arrayBuffers)
    }
    console.log(peakBytes)`)
  expect(peakBytes).toBeLessThan(16e6)
})
