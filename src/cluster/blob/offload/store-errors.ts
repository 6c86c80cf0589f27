/** Creates and formats the errors of the object store code. */

import { AetherError } from '../../../base/fault.ts'
import type { Unavailable } from '../../../base/port.ts'
import type { Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'

/** Formats an error and its advice as one status line. */
export function describeFailure(cause: unknown): string {
  const next = cause instanceof AetherError ? `. ${cause.next}` : ''
  return `${errorMessage(cause)}${next}`
}

/** Returns the value of a result, or throws an AetherError if the cluster was unavailable. */
export function valueOrThrow<T>(result: Result<T, Unavailable>): T {
  if (result.ok) return result.value
  throw unavailableError(result.error.reason)
}

export function unavailableError(reason: string): AetherError {
  return new AetherError('object-store-failed', reason, 'aether cluster status')
}
