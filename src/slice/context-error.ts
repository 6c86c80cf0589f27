import { CallError, type CallErrorKind } from 'aether/slice'

/**
 * An error of a map, a cache or the routes. It names a `method`, so it is never taken for the
 * answer of the method that lets it through: `overloaded` would tell that method's caller that
 * nothing has run, and the call would be repeated.
 */
export function contextError(kind: CallErrorKind, message: string): CallError {
  return new CallError(kind, message, { method: 'context' })
}
