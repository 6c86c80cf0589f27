import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { trimMalloc } from './malloc-trim.process.ts'

/** No multiple of a second, so that the checks fall between periodic jobs sooner or later. */
const CHECK_MS = 2_300

/** A twentieth of the time: more than the periodic jobs of a cluster take. */
const IDLE_CPU_MS_PER_CHECK = CHECK_MS / 20

/** About 15 s. Shorter pauses, such as those within a build, leave the room for its next requests. */
const IDLE_CHECKS = 6

/** Repeated, since V8 frees old buffers at a time of its own choice. */
const TRIM_CHECKS = 4

/**
 * V8 shrinks the young generation if less than 1 MB a second was allocated since the previous
 * collection. This is long enough for its average to forget what came before.
 */
const QUIET_MS = 500

/** The young generation has about half of this once it has shrunk. */
const YOUNG_BYTES_AT_REST = 4 * 1_024 ** 2

/** About that of a node that has served nothing. Less growth is not worth a full collection. */
const HEAP_BYTES_AT_START = 30 * 1_024 ** 2
const HEAP_GROWTH_BYTES_MAX = 16 * 1_024 ** 2

/**
 * Has the process give back the memory that V8 took for new objects during a start or a burst of
 * work, often 60 MB. V8 resizes that space only when it collects it, which is minutes away in an
 * idle process. Such a collection takes about a millisecond, however large the heap is. What
 * `malloc` has kept of a peak follows.
 *
 * With `isHeapSmall` the whole heap is collected too once it has grown, which stops the process
 * for about a millisecond for each megabyte that stays. Its growth is then limited during work too.
 */
export function releaseMemoryWhenIdle({ isHeapSmall } = { isHeapSmall: false }): void {
  let heapBytesAtRest = HEAP_BYTES_AT_START
  let cpuMsBefore = 0
  let idleChecks = 0
  setInterval(() => {
    const { user, system } = process.threadCpuUsage()
    const cpuMs = (user + system) / 1_000
    idleChecks = cpuMs - cpuMsBefore < IDLE_CPU_MS_PER_CHECK ? idleChecks + 1 : 0
    cpuMsBefore = cpuMs
    if (isHeapSmall) limitHeapGrowth()
    if (idleChecks < IDLE_CHECKS) return
    if (isHeapSmall && heapBytes() > heapBytesAtRest + HEAP_GROWTH_BYTES_MAX) {
      runCollector('major', 'last-resort')
      heapBytesAtRest = heapBytes()
    }
    if (idleChecks % TRIM_CHECKS === 0) trimMalloc()
    if (youngBytes() <= YOUNG_BYTES_AT_REST) return
    runCollector('minor')
    setTimeout(() => runCollector('minor'), QUIET_MS).unref()
  }, CHECK_MS).unref()
}

/**
 * By default V8 collects the whole heap after every 64 MiB of new buffers: several times a second
 * while large files or many TLS records pass. With this, buffers count as part of the heap and may
 * grow in proportion to it.
 */
export function countBuffersAsHeap(): void {
  setFlagsFromString('--external-memory-accounted-in-global-limit')
}

/** Up to this size V8 alone decides how far the heap grows, so that collections stay rare. */
const UNLIMITED_HEAP_BYTES = 64 * 1_024 ** 2

/** A larger heap is collected when it has grown by about this, but by at least the percentage. */
const BUSY_GROWTH_BYTES = 96 * 1_024 ** 2
const GROWTH_PERCENT_MIN = 40

/** 0 leaves it to V8. */
let growthPercent = 0

/**
 * On a machine with much memory V8 lets garbage gather until the heap has four times its live size.
 * A job on a large repository would take a gigabyte that way.
 */
function limitHeapGrowth(): void {
  const sizeBytes = heapBytes()
  const limited = Math.max(GROWTH_PERCENT_MIN, Math.round((100 * BUSY_GROWTH_BYTES) / sizeBytes))
  const percent = sizeBytes > UNLIMITED_HEAP_BYTES ? limited : 0
  if (percent !== growthPercent) setFlagsFromString(`--heap-growing-percent=${percent}`)
  growthPercent = percent
}

function heapBytes(): number {
  return getHeapStatistics().total_physical_size - youngBytes()
}

function youngBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  return space?.physical_space_size ?? 0
}

/** Little beside the heap of a node, and enough that the collections take no noticeable time. */
const DISCARDED_BYTES_MAX = 4 * 1_024 ** 2

let discardedBytes = 0

/**
 * For work that passes a large file through new buffers. V8 lets about 100 MB of those gather
 * before it frees them.
 */
export function discardedBuffer(sizeBytes: number): void {
  discardedBytes += sizeBytes
  if (discardedBytes < DISCARDED_BYTES_MAX) return
  discardedBytes = 0
  runCollector('minor')
}

let collector = globalThis.gc

/**
 * Collects the young generation (`minor`) or the whole heap (`major`), and returns after it.
 * `last-resort` also compacts the heap, and returns its empty pages to the system.
 */
export function runCollector(
  type: 'minor' | 'major',
  flavor: 'regular' | 'last-resort' = 'regular',
): void {
  if (collector === undefined) {
    setFlagsFromString('--expose-gc')
    collector = runInNewContext('gc') as NodeJS.GCFunction
    // V8 takes cached code only with the flags under which it was compiled.
    setFlagsFromString('--no-expose-gc')
  }
  collector({ type, flavor })
}
