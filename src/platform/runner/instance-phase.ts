import type { Unhealthy } from './supervisor-messages.ts'

/** The states of an `Instance`, each with its deadlines. */
export type Phase =
  /** From the start of a process until it is healthy. `complaint`: what the last probe found. */
  | {
      readonly kind: 'starting'
      readonly untilMs: number
      readonly probeMs: number
      readonly complaint: Unhealthy | undefined
    }
  /** `misses`: probes in a row that found it unwell. */
  | {
      readonly kind: 'up'
      readonly sinceMs: number
      readonly answeredMs: number
      /** The first and the last passed health check since it was last unhealthy. */
      readonly passed: { readonly firstMs: number; readonly lastMs: number }
      readonly misses: number
      readonly probeMs: number
    }
  /** `isHurried`: its node is away, and its grace was cut short for that. */
  | {
      readonly kind: 'stopping'
      readonly killMs: number
      readonly after: After
      readonly isHurried: boolean
    }
  | { readonly kind: 'pausing'; readonly untilMs: number }
  /** Not running until a node says that it should. */
  | { readonly kind: 'away' }
  | { readonly kind: 'gone' }

/** What follows when the process has ended. */
export type After = 'start' | 'pause' | 'away' | 'go'
