/**
 * Controls when glibc's `malloc` returns memory to the system. These functions do nothing with
 * another C library, or if Node forbids native calls.
 */
import { openLibrary } from './native-library.process.ts'

type Malloc = {
  readonly malloc_trim: (padBytes: bigint) => unknown
  readonly mallopt: (parameter: number, value: number) => unknown
}

/** Parameters of `mallopt`, from `malloc.h`. */
const M_TRIM_THRESHOLD = -1
const M_MMAP_THRESHOLD = -3

/** Free memory that may stay at the end of each thread's heap. Twice glibc's initial value. */
const TRIM_THRESHOLD_BYTES = 256 * 1_024

/** Size from which an allocation gets its own mapping. Chunks of 4 MiB must stay below it. */
const MMAP_THRESHOLD_BYTES = 8 * 1_024 ** 2

let malloc: Malloc | undefined

/**
 * Returns the free pages inside all heaps to the system. `free` only returns the memory above a
 * heap's last allocation.
 */
export function trimMalloc(): void {
  malloc ??= loadMalloc()
  malloc.malloc_trim(0n)
}

/**
 * Limits the free memory at the end of each thread's heap, which `trimMalloc` cannot release. glibc
 * would raise this limit to twice the largest freed allocation, so that each of a node's threads
 * would keep up to 8 MiB.
 */
export function limitMallocReserve(): void {
  malloc ??= loadMalloc()
  malloc.mallopt(M_TRIM_THRESHOLD, TRIM_THRESHOLD_BYTES)
  // Setting one threshold also stops glibc from raising the other, which starts at 128 KiB.
  malloc.mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES)
}

function loadMalloc(): Malloc {
  try {
    return openLibrary<Malloc>(null, {
      malloc_trim: { arguments: ['u64'], return: 'i32' },
      mallopt: { arguments: ['i32', 'i32'], return: 'i32' },
    })
  } catch {
    return { malloc_trim: () => {}, mallopt: () => {} }
  }
}
