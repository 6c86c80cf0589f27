import type { Phase } from './instance-phase.ts'
import type { TaskExit } from './protocol.ts'

/** The exit of a task that an earlier runner has started, or may have started. */
export const TASK_INTERRUPTED: TaskExit = {
  reason: 'its node or runner stopped before it finished',
  isUnknown: true,
}

/**
 * Returns the exit to report for a task. If the runner has stopped the task, its exit code is
 * omitted, since many programs exit with 0 on SIGTERM.
 */
export function taskExitOf(
  { code, reason, isUnknown, isOutputIncomplete }: TaskExit,
  phase: Phase,
  stopReason: string | undefined,
): TaskExit {
  if (phase.kind !== 'stopping') return { code, reason, isUnknown, isOutputIncomplete }
  return { reason: stopReason ?? reason, isUnknown: phase.after === 'away' }
}
