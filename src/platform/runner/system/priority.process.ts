/**
 * How an instance gives its node and the builds priority when memory or processor time is short.
 * See sched(7).
 */
import { writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'

/**
 * For good, since only root could undo it. The niceness counts where the kernel weighs neither
 * sessions nor control groups, which compete as a whole.
 */
export function putLast(pid: number): void {
  attempt(() => setPriority(pid, NICENESS))
  attempt(() => writeFileSync(`/proc/${pid}/oom_score_adj`, '1000'))
}

/**
 * Has the session of `pid` yield, or compete like any other. False when it has to be tried again:
 * without root, Linux takes one such change in 100 ms from all programs together.
 */
export function weighSession(pid: number, isYielding: boolean): boolean {
  const niceness = isYielding ? NICENESS : 0
  return attempt(() => writeFileSync(`/proc/${pid}/autogroup`, `${niceness}`)) !== 'EAGAIN'
}

/** The code of the failure: the process has ended already, or this system has no such thing. */
function attempt(step: () => void): string | undefined {
  try {
    step()
    return undefined
  } catch (error) {
    return (error as NodeJS.ErrnoException).code
  }
}

/** A tenth of the processor time that a process of ordinary niceness gets beside it. */
const NICENESS = 10
