/** The inputs and effects of the supervisor. */
import type { InstanceSpec, InstanceStatus } from './protocol.ts'

/** Inputs about one instance; they are about the process of its last `start`. */
export type InstanceInput =
  | {
      readonly kind: 'started'
      readonly id: string
      readonly pid: number
      readonly port: number
      readonly ports?: InstanceStatus['ports']
    }
  /** The instance's process has ended, or never started. */
  | { readonly kind: 'ended'; readonly id: string; readonly reason: string }
  | { readonly kind: 'probed'; readonly id: string; readonly health: Health }
  | { readonly kind: 'overran'; readonly id: string }

/** The result of a health check. */
export type Health = { readonly isHealthy: true; readonly isWorker?: boolean } | Unhealthy

export type Unhealthy = {
  readonly isHealthy: false
  /** The program does not answer at all, as opposed to reporting that it is unhealthy. */
  readonly isSilent: boolean
  /** The port refuses connections. */
  readonly isClosed?: boolean
  readonly reason: string
  /**
   * A remedy for the instance's owner. With this, the reason is shown while it is still starting.
   */
  readonly advice?: string
  /** Waiting for `startTimeoutMs` would not help. */
  readonly isHopeless?: boolean
}

export type Usage = { readonly memoryBytes: number; readonly cpuMs: number }

export type RunnerEffect =
  /** On `port` if that is free. Answered by `started` or `ended`. */
  | { readonly kind: 'start'; readonly spec: InstanceSpec; readonly port: number }
  /** Both are answered by `ended`, also when the process does not exist yet. */
  | { readonly kind: 'terminate'; readonly id: string }
  | { readonly kind: 'kill'; readonly id: string }
  /** Answered by `probed`. */
  | { readonly kind: 'probe'; readonly spec: InstanceSpec }
  /** Report the status of all instances to the node. */
  | { readonly kind: 'report' }
  /** Nothing is left to run: the runner ends. */
  | { readonly kind: 'end' }
