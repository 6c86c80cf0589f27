import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Hosting } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'

/** Reports whether a value of `Hosting.restoreState` belongs to an unfinished restore. */
export function isRestoreRunning(state: string | undefined): boolean {
  return state?.endsWith('running') === true
}

/**
 * Fails during an unfinished restore. A file's users may not be restored yet, and a repeated
 * restore writes a moved record again, so that two records would share one blob reference.
 */
export function checkNotRestoring(hosting: Hosting): Result<void, Refusal> {
  // A node with a full disk cannot confirm a read, but must still delete files.
  const state = hosting.localRestoreState()
  if (!isRestoreRunning(state)) return ok(undefined)
  const [backup = ''] = state?.split(' ') ?? []
  const detail =
    'Nothing is removed from a repository or the trash during an unfinished restore. ' +
    `Finish it: aether backup restore <directory> ${shellWord(backup)}`
  return err(refusal('read-only', detail))
}
