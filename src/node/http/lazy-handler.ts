import type { HttpHandler } from '../../slice/index.ts'

/** Preload delay: late enough for startup to finish, and early enough to precede an upgrade. */
const PRELOAD_MS = 2_000

/**
 * Returns a handler that is created on its first request. Its module is not loaded during startup,
 * but soon after, because an upgrade replaces the files on disk before it asks this process to
 * restart.
 */
export function lazyHandler<Module>(
  load: () => Promise<Module>,
  create: (module: Module) => HttpHandler,
): HttpHandler {
  // Ignore a preload failure. The first request loads the module again and reports the error.
  setTimeout(() => load().catch(() => {}), PRELOAD_MS).unref()
  let handler: HttpHandler | undefined
  const loadAndHandle: HttpHandler = async (exchange) => {
    const module = await load()
    handler ??= create(module)
    await handler(exchange)
  }
  return (exchange) => (handler ?? loadAndHandle)(exchange)
}
