/** Thrown by `assert`: the program itself is wrong. */
export class AssertionError extends Error {
  override readonly name = 'AssertionError'
}

/**
 * Throws when `condition` is false, in production too. While the node answers a client or another
 * node, only that answer fails, so no request can stop the node. Nearly everywhere else the node
 * stops.
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message)
}
