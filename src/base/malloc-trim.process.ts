let trim: (() => unknown) | undefined

/**
 * Has glibc return the free pages in its heaps to the system. By itself it returns only what lies
 * above the last allocation. Does nothing with another C library, or where Node forbids the call.
 */
export function trimMalloc(): void {
  trim ??= loadTrim()
  trim()
}

function loadTrim(): () => unknown {
  const { emitWarning } = process
  // Node would write a line about the experimental module into the log.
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
