import type { LoadFigure } from 'aether/slice'
import type { NodeId } from '../../base/ids.ts'
import type { Revision } from '../../base/port.ts'
import type { ServiceStatus } from '../../slice/service/index.ts'
import type { InstanceStatus } from '../runner/index.ts'

/**
 * A node's report about its instances. It is sent directly to the other nodes on a best-effort
 * basis, and never stored.
 */
export type NodeReport = {
  readonly node: NodeId
  /** Revision of the assignment that the node has applied, by blueprint. */
  readonly seen: Readonly<Record<string, Revision>>
  readonly instances: readonly InstanceReport[]
  /**
   * Digests of the routes that each instance has registered, by instance id. An instance is missing
   * if they are unknown, as on a node of 0.12.0.
   */
  readonly routes?: Readonly<Record<string, readonly string[]>> | undefined
  readonly host: HostReport
}

/**
 * An instance's status from the runner. While the node prepares the instance, the state is
 * `starting`, and the reason says what it is waiting for.
 */
export type InstanceReport = Omit<InstanceStatus, 'revision'> & {
  readonly blueprint: string
  readonly slice: string
  readonly build: string
  /**
   * Requests routed to the instance since its node's router started, and how many of them failed.
   */
  readonly requests?: number
  readonly failures?: number
}

/** The resources of a node. */
export type HostReport = {
  readonly zone?: string | undefined
  /** Total memory available to instances. */
  readonly memoryBytes: number
  readonly javas: readonly number[]
  /**
   * The Java version that this node's instances run on, by build. Only builds without a recorded
   * Java version are listed.
   */
  readonly runningJavas?: Readonly<Record<string, number>> | undefined
  /**
   * Reason why slices cannot run as separate users on this node. If set, each slice can read the
   * data of the node and of other slices.
   */
  readonly withoutUsers?: string | undefined
  /** Whether only administrators may release code for this node. */
  readonly refusesReleaseTokens?: boolean | undefined
  /** The instances that still run as the node's user, although the node isolates new ones. */
  readonly exposed?: readonly string[] | undefined
  /** Whether the node is about to stop, so that routers prefer the instances of other nodes. */
  readonly isStopping?: boolean | undefined
  /** URL at which other nodes reach this node's HTTP router, if it runs one. */
  readonly router?: string | undefined
  readonly https?: HttpsReport | undefined
  /** Status reported by each service on this node. */
  readonly services?: Readonly<Record<string, ServiceStatus>> | undefined
}

/** Where a node's router and its repository get their certificates. */
export type HttpsReport = {
  /** The authority's directory URL, if ACME is on for routes. */
  readonly acmeDirectory?: string | undefined
  /** The expiry of the certificates in files, by host name. */
  readonly files: Readonly<Record<string, number>>
  /** The tokens of the challenges that the router answers. Absent unless a router with ACME runs. */
  readonly challenges?: readonly string[] | undefined
  /** Absent without `auto_https`. */
  readonly repository?: RepositoryHttps | undefined
}

type RepositoryHttps = {
  /** The setting `public_url`. */
  readonly url: string
  /** The further names that need a certificate. */
  readonly aliases: readonly string[]
  readonly acmeDirectory: string
  /** The tokens of the challenges that the node's listener answers. */
  readonly challenges: readonly string[]
}

/** A node's response to the autoscaler. It contains only fresh values. */
export type NodeLoad = {
  /** Load of each instance. Undefined if the measurements are stale. */
  readonly instances?: readonly InstanceLoad[] | undefined
  /** Load figures reported by the node's services. A stale figure has no value. */
  readonly figures: readonly (Omit<LoadFigure, 'value'> & { readonly value?: number | undefined })[]
}

/** An instance's load, averaged over the last few seconds. */
type InstanceLoad = { readonly id: string; readonly cpuCores: number; readonly requests: number }
