/** Controls glibc's allocator. Does nothing with another C library, or where Node forbids it. */

/** From glibc's `malloc.h`. */
const M_ARENA_MAX = -8

/**
 * By default each of a node's threads gets its own arena, and each arena keeps the free memory of
 * its own peak. Together they hold 80 MB after some weeks.
 */
const ARENAS_MAX = 2

type Malloc = { trim(): unknown; limitArenas(): unknown }

let malloc: Malloc | undefined

/**
 * Returns the free pages in glibc's heaps to the system. By itself glibc returns only what lies
 * above the last allocation.
 */
export function trimMalloc(): void {
  malloc ??= load()
  malloc.trim()
}

/** Makes further threads share arenas. Call it before the thread pool has done much work. */
export function limitMallocArenas(): void {
  if (process.env['MALLOC_ARENA_MAX'] !== undefined) return
  malloc ??= load()
  malloc.limitArenas()
}

function load(): Malloc {
  const { emitWarning } = process
  // Node would write a line about the experimental module into the log.
  process.emitWarning = () => {}
  try {
    const { functions } = process.getBuiltinModule('node:ffi').dlopen(null, {
      malloc_trim: { arguments: ['u64'], return: 'i32' },
      mallopt: { arguments: ['i32', 'i32'], return: 'i32' },
    })
    return {
      trim: () => functions.malloc_trim(0n),
      limitArenas: () => functions.mallopt(M_ARENA_MAX, ARENAS_MAX),
    }
  } catch {
    return { trim: () => {}, limitArenas: () => {} }
  } finally {
    process.emitWarning = emitWarning
  }
}
