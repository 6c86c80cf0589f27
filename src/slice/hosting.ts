import type { DiskSpace } from '../base/disk-shortage.ts'
import type { Digest } from '../base/ids.ts'
import type { Unavailable } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/** The functions that the node and the platform provide to a service that they run. */
export type Hosting = {
  /** The size to which the node's heap may grow. */
  readonly heapBytes: number
  /**
   * Returns the disk space on which to base deletions that free space. A majority of the members is
   * at least this short of space.
   */
  freeSpace(): Promise<DiskSpace>
  /** Returns each member's disk space as of its last heartbeat. */
  readonly disks: () => Promise<readonly MemberDisk[]>
  readonly reclaim: Reclaim
  /** Returns the coordinates of the jars that blueprints and services run. */
  artifactsInUse(): Promise<Result<readonly string[], Unavailable>>
  /** Returns the jars that blueprints and services run, each with its blueprint or service. */
  runningJars(): Promise<Result<readonly RunningJar[], Unavailable>>
  /** Returns the running builds with their pinned class paths. */
  readonly runningBuilds: () => Promise<Result<readonly RunningBuild[], Unavailable>>
  /** Returns a value that changes when a restore begins or ends, or undefined if none has run. */
  restoreState(): Promise<Result<string | undefined, Unavailable>>
  /** Returns `restoreState` without contacting other nodes. */
  readonly localRestoreState: () => string | undefined
  /**
   * Returns an id for the period in which only this service, at `version` or later, has written the
   * stored data. A restore or an older version starts a new period. Returns undefined while either
   * may still write. Does not contact other nodes.
   */
  readonly generation: (version: string) => string | undefined
  /** Reports whether a backup is running, or true if unknown. */
  readonly isBackupRunning: () => Promise<boolean>
  /**
   * Prevents older versions of this service from running, until it is called with undefined. Fails
   * while an older version is running. `artifact-repo` 0.12.0 calls it.
   */
  requireVersion(version: string | undefined): Promise<Result<void, VersionRefusal>>
}

/** A member's disk. `space` is undefined if the member is down or has not reported yet. */
export type MemberDisk = { readonly node: string; readonly space: DiskSpace | undefined }

/** Checks of whether deleting data would free disk space. */
export type Reclaim = {
  /**
   * Returns true on one node of the cluster, and on no node while a backup retains deleted blobs.
   */
  readonly isAllowed: () => Promise<boolean>
  /**
   * Reports whether the blob is on the nodes' disks and would be deleted by releasing one
   * reference.
   */
  readonly freesDisk: (digest: Digest) => Promise<boolean>
}

export type RunningJar = {
  readonly kind: 'blueprint' | 'service'
  readonly name: string
  /** The slice, if a blueprint runs the jar. */
  readonly slice?: string
  /** The jar's coordinates, including its version. */
  readonly artifact: string
}

/** A jar in the blob store. `artifact` holds its coordinates, including the version. */
export type PinnedJar = {
  readonly artifact: string
  readonly digest: Digest
  readonly sizeBytes: number
}

/** One build of a slice: the desired build, a canary, or a build that is being replaced. */
export type RunningBuild = {
  readonly blueprint: string
  readonly slice: string
  readonly role: 'desired' | 'canary' | 'previous'
  readonly jar: PinnedJar
  /** The class path of a thin jar. Undefined for other jars. */
  readonly classPath: readonly PinnedJar[] | undefined
  readonly instances: readonly { readonly id: string; readonly node: string }[]
}

export type VersionRefusal = { readonly kind: 'policy' | 'unavailable'; readonly detail: string }
