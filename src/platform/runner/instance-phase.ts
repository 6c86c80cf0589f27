import type { TaskExit } from './protocol.ts'
import type { Unhealthy } from './supervisor-messages.ts'

/** The states of an `Instance`, each with its deadlines. */
export type Phase =
  /** The process is started but not yet healthy. `lastFailure` is the last failed probe. */
  | {
      readonly kind: 'starting'
      readonly untilMs: number
      readonly probeMs: number
      readonly lastFailure: Unhealthy | undefined
    }
  /** The process has passed its first health check. `misses` counts consecutive failed probes. */
  | {
      readonly kind: 'up'
      readonly sinceMs: number
      readonly answeredMs: number
      /** Times of the first and last passed health check since the instance was last unhealthy. */
      readonly passed: { readonly firstMs: number; readonly lastMs: number }
      readonly misses: number
      readonly probeMs: number
    }
  /** The process was signalled. `isHurried` means that an expired lease cut its grace period. */
  | {
      readonly kind: 'stopping'
      readonly killMs: number
      readonly after: AfterExit
      readonly isHurried: boolean
    }
  /** The process has crashed, and restarts when its back-off ends at `untilMs`. */
  | { readonly kind: 'pausing'; readonly untilMs: number }
  /** The lease has expired. The instance is stopped until the node sends a list. */
  | { readonly kind: 'away' }
  /** A task has ended. It never starts again. */
  | { readonly kind: 'finished'; readonly exit: TaskExit }
  /** The instance was removed, and has no process. */
  | { readonly kind: 'gone' }

/**
 * What to do when a stopping process has exited: restart it (`start`), back off after a crash
 * (`pause`), wait for the node (`away`), or remove the instance (`go`).
 */
export type AfterExit = 'start' | 'pause' | 'away' | 'go'
