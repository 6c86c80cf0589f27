let trim: (() => unknown) | undefined

/**
 * Makes glibc return the free pages in its heaps to the system. Otherwise it only returns the
 * memory above the last allocation. Does nothing with another C library, or if Node forbids the
 * call.
 */
export function trimMalloc(): void {
  trim ??= loadTrim()
  trim()
}

function loadTrim(): () => unknown {
  const { emitWarning } = process
  // Suppress Node's warning about the experimental module, which would appear in the log.
  process.emitWarning = () => {}
  try {
    const { functions } = process.getBuiltinModule('node:ffi').dlopen(null, {
      malloc_trim: { arguments: ['u64'], return: 'i32' },
    })
    return () => functions.malloc_trim(0n)
  } catch {
    return () => {}
  } finally {
    process.emitWarning = emitWarning
  }
}
