import type { HttpHandler } from '../../slice/index.ts'

/** By then the node has started, and nobody has replaced its program files yet. */
const PRELOAD_MS = 2_000

/**
 * A handler that is created with its first request. Its code stays out of the node's start, but is
 * loaded soon after: an upgrade replaces the files on disk, and then asks this process to restart.
 */
export function lazyHandler<Module>(
  load: () => Promise<Module>,
  create: (module: Module) => HttpHandler,
): HttpHandler {
  // A failure comes up again with the first request.
  setTimeout(() => load().catch(() => {}), PRELOAD_MS).unref()
  let handler: HttpHandler | undefined
  const first: HttpHandler = async (exchange) => {
    const module = await load()
    handler ??= create(module)
    await handler(exchange)
  }
  return (exchange) => (handler ?? first)(exchange)
}
