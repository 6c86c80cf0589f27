/**
 * Lowers the priority of instances, so that the node and the builds it serves come first when
 * memory or CPU time is short. See sched(7).
 */
import { writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'

/**
 * Raises a process's niceness, and makes it the OOM killer's first choice. This is permanent, since
 * only root could undo it. Niceness matters only where the kernel does not schedule by session or
 * cgroup.
 */
export function deprioritize(pid: number): void {
  attempt(() => setPriority(pid, NICENESS))
  attempt(() => writeFileSync(`/proc/${pid}/oom_score_adj`, '1000'))
}

/**
 * Lowers or restores the CPU priority of the session of `pid`. Returns false if the call must be
 * retried: without root, Linux allows one such change per 100 ms system-wide.
 */
export function setSessionPriority(pid: number, isYielding: boolean): boolean {
  const niceness = isYielding ? NICENESS : 0
  const errorCode = attempt(() => writeFileSync(`/proc/${pid}/autogroup`, `${niceness}`))
  return errorCode !== 'EAGAIN'
}

/**
 * Runs `step`, and returns the error code if it throws. Errors are expected if the process has
 * exited, or the system does not have the feature.
 */
function attempt(step: () => void): string | undefined {
  try {
    step()
    return undefined
  } catch (error) {
    return (error as NodeJS.ErrnoException).code
  }
}

/** Niceness that gives about a tenth of the CPU time of a competing process with niceness 0. */
const NICENESS = 10
