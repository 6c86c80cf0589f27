import type { NodeId } from '../../base/ids.ts'

/** One instance of a slice, as assigned to a node. */
export type Instance = {
  /**
   * `<blueprint>.<slice>.<number>`; never reused, except for a replacement that takes over its
   * place or its data directory.
   */
  readonly id: string
  readonly slice: string
  /** Instances of one build are interchangeable. */
  readonly build: string
  readonly node: NodeId
  /** The instance gets no new requests, and stops when it has answered the current ones. */
  readonly isLeaving: boolean
}

/** The state of an instance, as reported by its node. */
export type InstanceHealth = {
  readonly build: string
  readonly state: 'starting' | 'healthy' | 'unhealthy' | 'stopping' | 'waiting' | 'failed'
  /** How often it has crashed since it was assigned to the node. */
  readonly restarts: number
  /** For how long it has been healthy without a break. Older nodes do not report it. */
  readonly healthyMs?: number | undefined
  /** Why it is not healthy, in words. */
  readonly reason?: string | undefined
}

/** The target state of a slice: all its instances should have this build. */
export type Wanted = {
  readonly slice: string
  readonly build: string
  readonly instances: number
  readonly memoryBytes: number
  /** The least version of Java that runs it; undefined when it needs none. */
  readonly java?: number | undefined
  /** No newer version will do, since its blueprint names this one. */
  readonly isJavaExact?: boolean
  /** There are never two instances at a time, not even in a network cut. */
  readonly isSingleton: boolean
  /** The slice's instances have directories on their nodes, and never move. */
  readonly hasData: boolean
  /** An instance replaces an old one only after it has been healthy for this long. Default: 0. */
  readonly minHealthyMs?: number
  /** The build has never been part of a healthy version. */
  readonly isNew?: boolean
}

/** A node as the reconciler knows it. */
export type Host = {
  readonly id: NodeId
  /** Without one a node is a zone of its own. */
  readonly zone?: string | undefined
  /** For how long it has been down; 0 while it is up. */
  readonly downMs: number
  /** The node is about to stop or its disk is full: it keeps its instances and gets no new ones. */
  readonly isReserved: boolean
  /**
   * The node is about to leave the cluster: it gets no new instances, and its own move elsewhere.
   */
  readonly isDraining?: boolean
  /** The memory for all its instances together. */
  readonly memoryBytes: number
  /** The versions of Java that it has. */
  readonly javas: readonly number[]
}
