/** The inputs and effects of the supervisor. */
import type { InstanceSpec, InstanceStatus, TaskExit } from './protocol.ts'

/** An event about an instance. It always refers to the process of the latest `start` effect. */
export type InstanceInput =
  | {
      readonly kind: 'started'
      readonly id: string
      readonly pid: number
      readonly port: number
      readonly ports?: InstanceStatus['ports']
    }
  /** The instance's process has exited, or failed to start. */
  | ({ readonly kind: 'ended'; readonly id: string } & TaskExit)
  | { readonly kind: 'probed'; readonly id: string; readonly health: Health }
  /** The instance has exceeded its memory limit. */
  | { readonly kind: 'overran'; readonly id: string }

/** The result of a health check. */
export type Health = { readonly isHealthy: true; readonly isWorker?: boolean } | Unhealthy

export type Unhealthy = {
  readonly isHealthy: false
  /** Whether the program did not respond at all, as opposed to reporting that it is unhealthy. */
  readonly isSilent: boolean
  /** Whether no connection could be opened. */
  readonly isClosed?: boolean
  readonly reason: string
  /** Suggested fix. If set, `reason` is shown even while the instance is still starting. */
  readonly advice?: string
  /** Whether waiting for the rest of `startTimeoutMs` is pointless. */
  readonly isHopeless?: boolean
}

export type Usage = { readonly memoryBytes: number; readonly cpuMs: number }

export type RunnerEffect =
  /** Start a process, on `port` if that is free. Results in `started` or `ended`. */
  | { readonly kind: 'start'; readonly spec: InstanceSpec; readonly port: number }
  /** Send SIGTERM or SIGKILL. Both result in `ended`, even if the process does not exist yet. */
  | { readonly kind: 'terminate'; readonly id: string }
  | { readonly kind: 'kill'; readonly id: string }
  /** Run a health check. Results in `probed`. */
  | { readonly kind: 'probe'; readonly spec: InstanceSpec }
  /** Report the status of all instances to the node. */
  | { readonly kind: 'report' }
  /** Exit the runner, since nothing is left to run. */
  | { readonly kind: 'end' }
