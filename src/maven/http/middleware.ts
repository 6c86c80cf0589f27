import type { HttpHandler } from '../../slice/index.ts'

/**
 * Wraps the handler `next`. For a request that does not concern it, a middleware returns the result
 * of `next` without awaiting it, so that a stored file is still served synchronously.
 */
export type Middleware = (next: HttpHandler) => HttpHandler

/** Returns a handler whose requests pass the middlewares in order, and then reach `last`. */
export function chain(middlewares: readonly Middleware[], last: HttpHandler): HttpHandler {
  return middlewares.reduceRight((next, middleware) => middleware(next), last)
}
