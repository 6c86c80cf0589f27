import { AetherError } from '../base/fault.ts'

/** A backup or restore cannot go on. `next` tells the operator what to do. */
export function backupFailure(message: string, next: string, cause?: unknown): AetherError {
  return new AetherError('backup-failed', message, next, cause)
}
