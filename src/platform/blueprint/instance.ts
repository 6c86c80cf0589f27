import type { NodeId } from '../../base/ids.ts'

/** One instance of a slice, as assigned to a node. */
export type Instance = {
  /**
   * Instance id, `<blueprint>.<slice>.<number>`. It is reused only by a replacement that takes over
   * the instance's place or its data directory.
   */
  readonly id: string
  readonly slice: string
  /** Digest of the jar and settings. Instances of the same build are interchangeable. */
  readonly build: string
  readonly node: NodeId
  /**
   * Whether the instance is draining: it gets no new requests, and stops when its current requests
   * have finished.
   */
  readonly isLeaving: boolean
}

/** The state of an instance, as reported by its node. */
export type InstanceHealth = {
  readonly build: string
  readonly state: 'starting' | 'healthy' | 'unhealthy' | 'stopping' | 'waiting' | 'failed'
  /** Number of crashes since the instance was assigned to the node. */
  readonly restarts: number
  /** How long the instance has been continuously healthy. */
  readonly healthyMs?: number | undefined
  /** Whether the instance is a worker without a health check, which is healthy while it runs. */
  readonly isWorker?: boolean | undefined
  /** Human-readable reason why the instance is not healthy. */
  readonly reason?: string | undefined
}

/** The target state of a slice: all its instances should have this build. */
export type Wanted = {
  readonly slice: string
  readonly build: string
  readonly instances: number
  readonly memoryBytes: number
  /** Minimum Java version. Undefined if the slice does not need Java. */
  readonly java?: number | undefined
  /** Whether the revision pins the Java version, so that a newer version is not acceptable. */
  readonly isJavaExact?: boolean
  /** Whether at most one instance may run at a time, even during a network partition. */
  readonly isSingleton: boolean
  /** Whether the instances have data directories, which pin them to their nodes. */
  readonly hasData: boolean
  /** How long a new instance must be healthy before it replaces an old instance. Default: 0. */
  readonly minHealthyMs?: number
  /** Replaces `minHealthyMs` for a worker without a health check, while the build is new. */
  readonly workerMinHealthyMs?: number
  /**
   * Whether the build is unproven: the last healthy version does not have it, or it belongs to a
   * canary that has not been fully healthy yet.
   */
  readonly isNew?: boolean
}

/** The reconciler's view of a node. */
export type Host = {
  readonly id: NodeId
  /** Availability zone. A node without a zone counts as its own zone. */
  readonly zone?: string | undefined
  /** How long the node has been down; 0 while it is up. */
  readonly downMs: number
  /**
   * Whether the node is about to stop or has a full disk. It keeps its instances but gets no new
   * instances.
   */
  readonly isReserved: boolean
  /**
   * Whether the node is about to leave the cluster. It gets no new instances, and its instances
   * move to other nodes.
   */
  readonly isDraining?: boolean
  /** Total memory available to instances. */
  readonly memoryBytes: number
  /** Installed Java versions. */
  readonly javas: readonly number[]
  /** See `HostReport.runningJavas`. */
  readonly runningJavas?: Readonly<Record<string, number>> | undefined
}
