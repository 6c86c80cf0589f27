/** Error thrown by `assert`. It indicates a bug in the program. */
export class AssertionError extends Error {
  override readonly name = 'AssertionError'
}

/**
 * Throws if `condition` is false, also in production. While the node handles a request from a
 * client or another node, only that request fails. An error that nothing catches stops the node.
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message)
}
