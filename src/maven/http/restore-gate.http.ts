import type { Exchange, Hosting, HttpHandler } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isRestoreRunning } from '../store/restore-state.ts'
import type { Middleware } from './middleware.ts'
import { refuse } from './problem.http.ts'

const RESTORING: Refusal = {
  ...refusal(
    'unavailable',
    'A backup is being restored. Try again later. If the restore was interrupted, an administrator must run aether backup restore again.',
  ),
  summary: 'a backup is being restored',
}

/**
 * Refuses all requests during an unfinished restore. Files, versions, claims and blocks may still
 * be missing, and the restore would overwrite an upload.
 */
export function refuseDuringRestore(hosting: Hosting): Middleware {
  // This node may not have applied the end of the restore yet.
  async function serveIfFinished(exchange: Exchange, next: HttpHandler): Promise<void> {
    const state = await hosting.restoreState()
    if (state.ok && !isRestoreRunning(state.value)) return next(exchange)
    refuse(exchange, RESTORING)
  }
  return (next) => (exchange) =>
    isRestoreRunning(hosting.localRestoreState()) ? serveIfFinished(exchange, next) : next(exchange)
}
