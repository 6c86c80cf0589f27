import type { LoadFigure } from 'aether/slice'
import type { NodeId } from '../../base/ids.ts'
import type { Revision } from '../../base/port.ts'
import type { ReleasedHostFields } from '../../compat/index.ts'
import type { ServiceStatus } from '../../slice/service/index.ts'
import type { InstanceStatus } from '../runner/index.ts'

/**
 * A node's report about its instances, sent directly to the others, best effort, and never stored.
 */
export type NodeReport = {
  readonly node: NodeId
  /** By blueprint, the revision of the assignment that it carries out. */
  readonly seen: Readonly<Record<string, Revision>>
  readonly instances: readonly InstanceReport[]
  readonly host: HostReport
}

/**
 * As the runner reports it; or `starting` while the node prepares it, with what it waits for as the
 * reason.
 */
export type InstanceReport = Omit<InstanceStatus, 'revision'> & {
  readonly blueprint: string
  readonly slice: string
  readonly build: string
  /**
   * The requests that the instance has got through routes since its node's router started, and how
   * many failed.
   */
  readonly requests?: number
  readonly failures?: number
}

/** The resources of a node. */
export type HostReport = ReleasedHostFields & {
  readonly zone?: string | undefined
  /** What all instances may take together. */
  readonly memoryBytes: number
  readonly javas: readonly number[]
  /**
   * Why slices have no users of their own there, so that each can read the data of the node and of
   * the others.
   */
  readonly withoutUsers?: string | undefined
  /** Where other nodes reach its HTTP router, when it runs one. */
  readonly router?: string | undefined
  /** What the processes of services there have reported, by service. */
  readonly services?: Readonly<Record<string, ServiceStatus>> | undefined
}

/** A node's answer to the autoscaler. It has only figures that are fresh. */
export type NodeLoad = {
  /** Undefined when they are stale. */
  readonly instances?: readonly InstanceLoad[] | undefined
  /** What the processes of services there have reported. A stale one has no value. */
  readonly figures: readonly (Omit<LoadFigure, 'value'> & { readonly value?: number | undefined })[]
}

/** Averages over the last few seconds. */
type InstanceLoad = { readonly id: string; readonly cpuCores: number; readonly requests: number }
