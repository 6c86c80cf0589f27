import { CallError, type CallErrorKind } from 'aether/slice'

/**
 * Creates the error of a map, cache or route operation. It sets `method`, so that the error is not
 * passed on to the caller when a slice's method lets it propagate. That caller would take
 * `overloaded` to mean that nothing has run, and would retry.
 */
export function contextError(kind: CallErrorKind, message: string): CallError {
  return new CallError(kind, message, { method: 'context' })
}
