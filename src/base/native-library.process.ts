type Ffi = typeof import('node:ffi')

/**
 * Returns functions of a shared library, or of the process itself if `name` is null. Throws if the
 * library or a function is missing, or if Node forbids native calls.
 */
export function openLibrary<Functions>(
  name: string | null,
  signatures: Record<keyof Functions, NonNullable<Parameters<Ffi['dlopen']>[1]>[string]>,
): Functions {
  const { emitWarning } = process
  // Suppress Node's warning about the experimental module, which would appear in the log.
  process.emitWarning = () => {}
  try {
    return process.getBuiltinModule('node:ffi').dlopen(name, signatures).functions as Functions
  } finally {
    process.emitWarning = emitWarning
  }
}
