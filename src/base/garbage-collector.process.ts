import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { trimMalloc } from './malloc.process.ts'

/**
 * Interval of the idle check. Not a multiple of a second, so that some checks fall between periodic
 * jobs.
 */
const CHECK_INTERVAL_MS = 2_300

/**
 * CPU time below which an interval counts as idle: 5%, which is more than a cluster's periodic jobs
 * use.
 */
const IDLE_CPU_MS_PER_CHECK = CHECK_INTERVAL_MS / 20

/**
 * Idle checks before memory is released: about 14 s. During shorter pauses, such as within a build,
 * the memory is kept for the next requests.
 */
const IDLE_CHECKS_MIN = 6

/**
 * Time after an upload in which no full collection runs, since the build may be testing its next
 * module. The collection discards compiled code, and with it costs as much as ten modules.
 */
const BUILD_PAUSE_MS_MAX = 2 * 60_000

/**
 * Time after which V8 itself may shrink a heap that has grown. By default it takes a pause of 8 s
 * for idleness. This leaves it the processes that never become idle.
 */
const V8_REDUCER_DELAY_MS = 10 * 60_000

/**
 * Idle checks between two `malloc` trims. The trim is repeated because V8 frees old buffers at
 * unpredictable times.
 */
const CHECKS_PER_TRIM = 4

/**
 * Delay between two minor collections. V8 shrinks the young generation if less than 1 MB per second
 * was allocated since the previous collection. This delay lets its moving average drop that low.
 */
const QUIET_MS = 500

/**
 * Size up to which the young generation counts as shrunk. A shrunk young generation has about half
 * this size.
 */
const YOUNG_BYTES_AT_REST = 4 * 1_024 ** 2

/** Approximate size of the heap and buffers of a node that has served nothing. */
const BYTES_AT_START = 40 * 1_024 ** 2

/** Growth of the heap and buffers above which an idle process runs a full collection. */
const GROWTH_BYTES_MAX = 8 * 1_024 ** 2

/** Once a process has used this share of the memory, it always releases what `malloc` has kept. */
const SCARCE_MEMORY_SHARE = 0.7

let uploadMs = -Infinity

/**
 * Records that the process is not idle. A build that deploys each module as it finishes costs little
 * CPU time, but a full collection would hold up its next upload.
 */
export function noteUpload(): void {
  uploadMs = performance.now()
}

/**
 * Makes an idle process release the young generation memory that V8 took during startup or a burst
 * of work, often 60 MB. V8 resizes that space only when it collects it, which can be minutes away
 * in an idle process. Such a collection takes about a millisecond, regardless of the heap size.
 * Free memory that `malloc` has kept is released too.
 *
 * With `isHeapSmall`, the whole heap is also collected once it or its buffers have grown, which
 * pauses the process for about a millisecond per live megabyte. Heap growth under load is then
 * limited too. If `memoryBytes` is scarce, a busy process releases freed buffers too, since the heap
 * cannot reuse their memory.
 */
export function releaseMemoryWhenIdle({ isHeapSmall = false, memoryBytes = Infinity } = {}): void {
  if (isHeapSmall) setFlagsFromString(`--memory-reducer-delay-ms=${V8_REDUCER_DELAY_MS}`)
  let bytesAtRest = BYTES_AT_START
  let cpuMsBefore = 0
  let idleChecks = 0
  setInterval(() => {
    const { user, system } = process.threadCpuUsage()
    const cpuMs = (user + system) / 1_000
    const sinceUploadMs = performance.now() - uploadMs
    const isIdle = sinceUploadMs > CHECK_INTERVAL_MS && cpuMs - cpuMsBefore < IDLE_CPU_MS_PER_CHECK
    idleChecks = isIdle ? idleChecks + 1 : 0
    cpuMsBefore = cpuMs
    if (isHeapSmall) limitHeapGrowth()
    // Reading the current size instead would throw when the process has no file descriptor left.
    if (process.resourceUsage().maxRSS * 1_024 > memoryBytes * SCARCE_MEMORY_SHARE) trimMalloc()
    if (idleChecks < IDLE_CHECKS_MIN) return
    const mayCollect = isHeapSmall && sinceUploadMs > BUILD_PAUSE_MS_MAX
    if (mayCollect && heapAndBufferBytes() > bytesAtRest + GROWTH_BYTES_MAX) {
      runCollector('major', 'last-resort')
      bytesAtRest = heapAndBufferBytes()
    }
    // V8 frees the collected buffers in the background.
    bytesAtRest = Math.min(bytesAtRest, heapAndBufferBytes())
    if (idleChecks % CHECKS_PER_TRIM === 0) trimMalloc()
    if (youngBytes() <= YOUNG_BYTES_AT_REST) return
    runCollector('minor')
    setTimeout(() => runCollector('minor'), QUIET_MS).unref()
  }, CHECK_INTERVAL_MS).unref()
}

/**
 * Makes V8 count buffers as part of the heap, so that they may grow in proportion to it. By default
 * V8 runs a full collection after every 64 MiB of new buffers, which is several times a second
 * during large or TLS transfers.
 */
export function countBuffersAsHeap(): void {
  setFlagsFromString('--external-memory-accounted-in-global-limit')
}

/**
 * Stops V8 from allocating objects in the old generation because earlier ones from the same code
 * lived long. After a burst of slow requests, as when a proxy fills, it would go on doing so for
 * fast ones, whose garbage then survives every minor collection.
 */
export function disablePretenuring(): void {
  setFlagsFromString('--no-allocation-site-pretenuring')
}

/** Heap size up to which growth is not limited, so that collections stay rare. */
const UNLIMITED_HEAP_BYTES = 64 * 1_024 ** 2

/**
 * Growth after which a larger heap is collected: about this many bytes, but at least
 * `GROWTH_PERCENT_MIN`.
 */
const BUSY_GROWTH_BYTES = 96 * 1_024 ** 2
const GROWTH_PERCENT_MIN = 40

/** Current value of `--heap-growing-percent`. 0 selects V8's default. */
let growthPercent = 0

/**
 * Limits how far the heap grows between collections. On a machine with much memory, V8 lets the
 * heap reach four times its live size, so a job on a large repository would use a gigabyte.
 */
function limitHeapGrowth(): void {
  const sizeBytes = heapBytes()
  const busyGrowthPercent = Math.round((100 * BUSY_GROWTH_BYTES) / sizeBytes)
  const limitPercent = Math.max(GROWTH_PERCENT_MIN, busyGrowthPercent)
  const percent = sizeBytes > UNLIMITED_HEAP_BYTES ? limitPercent : 0
  if (percent !== growthPercent) setFlagsFromString(`--heap-growing-percent=${percent}`)
  growthPercent = percent
}

/** Returns the size of the heap without the young generation. */
function heapBytes(): number {
  return getHeapStatistics().total_physical_size - youngBytes()
}

/** Includes buffers, because a few dead objects can hold many megabytes of them. */
function heapAndBufferBytes(): number {
  return heapBytes() + getHeapStatistics().external_memory
}

function youngBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  return space?.physical_space_size ?? 0
}

/**
 * Discarded bytes that trigger a collection. Small compared to a node's heap, but large enough that
 * the collections take no noticeable time.
 */
const DISCARDED_BYTES_MAX = 4 * 1_024 ** 2

let discardedBytes = 0

/**
 * Records a discarded buffer, and runs a minor collection when enough have accumulated. Call it
 * when a large file passes through new buffers, since V8 would accumulate about 100 MB before
 * freeing them.
 */
export function noteDiscardedBuffer(sizeBytes: number): void {
  discardedBytes += sizeBytes
  if (discardedBytes < DISCARDED_BYTES_MAX) return
  discardedBytes = 0
  runCollector('minor')
}

let collector = globalThis.gc

/**
 * Synchronously collects the young generation (`minor`) or the whole heap (`major`). `last-resort`
 * also compacts the heap, and returns its empty pages to the system.
 */
export function runCollector(
  type: 'minor' | 'major',
  flavor: 'regular' | 'last-resort' = 'regular',
): void {
  if (collector === undefined) {
    setFlagsFromString('--expose-gc')
    collector = runInNewContext('gc') as NodeJS.GCFunction
    // Reset the flag: V8 accepts cached code only under the flags with which it was compiled.
    setFlagsFromString('--no-expose-gc')
  }
  collector({ type, flavor })
}
