import { AetherError } from '../../../base/fault.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'

/**
 * Converts an error from working on a node's settings or data directory into a `Failure`. Rethrows
 * an error that is not an `AetherError` and has no file path.
 */
export function localFailure(error: unknown): Failure {
  if (error instanceof AetherError) {
    const toFailure = error.code === 'settings-refused' ? badUsage : refused
    return { ...toFailure(error.message, error.next || undefined), cause: error.code }
  }
  const { path } = error as NodeJS.ErrnoException
  if (path === undefined) throw error
  return fileFailure(path, error)
}
