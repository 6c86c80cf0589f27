import { AetherError } from '../base/fault.ts'

/** Returns the error for a failed backup or restore. `next` tells the operator what to do. */
export function backupFailure(message: string, next: string, cause?: unknown): AetherError {
  return new AetherError('backup-failed', message, next, cause)
}
