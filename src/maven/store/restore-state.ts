import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Hosting } from '../../slice/index.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'

/** Reports whether a value of `Hosting.restoreState` belongs to an unfinished restore. */
export function isRestoreRunning(state: string | undefined): boolean {
  return state?.endsWith('running') === true
}

/**
 * Fails during an unfinished restore. A file's users may not be restored yet, and a repeated
 * restore writes a moved record again, so that two records would share one blob reference.
 */
export async function checkNotRestoring(
  hosting: Hosting | undefined,
): Promise<Result<void, Refusal>> {
  if (hosting === undefined) return ok(undefined)
  // A node with a full disk cannot confirm a read, but must still delete files.
  const { localRestoreState } = hosting
  const state = localRestoreState ? ok(localRestoreState()) : await hosting.restoreState()
  if (!state.ok) return err(storeRefusal(state.error))
  if (!isRestoreRunning(state.value)) return ok(undefined)
  const [backup = ''] = state.value?.split(' ') ?? []
  const detail =
    'Nothing is removed from a repository or the trash during an unfinished restore. ' +
    `Finish it: aether backup restore <directory> ${shellWord(backup)}`
  return err(refusal('read-only', detail))
}
