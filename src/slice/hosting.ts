import type { DiskSpace } from '../base/disk-shortage.ts'
import type { Digest } from '../base/ids.ts'
import type { Unavailable } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/** What a service may ask of the node and the platform that run it. */
export type Hosting = {
  /**
   * The disk that decides deletions for space: a majority of the members is at least as short. On
   * nodes up to 0.3.0 it is their own.
   */
  freeSpace(): Promise<DiskSpace>
  /** The disk of each member, as of its last heartbeat. Absent on nodes up to 0.6.0. */
  readonly disks?: () => Promise<readonly MemberDisk[]>
  /** Absent on nodes up to 0.3.0. */
  readonly reclaim?: Reclaim
  /** The coordinates of the jars that blueprints and services run. */
  artifactsInUse(): Promise<Result<readonly string[], Unavailable>>
  /** The same jars, with who runs them. */
  runningJars(): Promise<Result<readonly RunningJar[], Unavailable>>
  /** What the applications run, with their pinned class paths. Absent on nodes up to 0.3.0. */
  readonly runningBuilds?: () => Promise<Result<readonly RunningBuild[], Unavailable>>
  /** Changes when the restore of a backup begins and ends. Undefined if there was none. */
  restoreState(): Promise<Result<string | undefined, Unavailable>>
  /**
   * Names the period since the stored data was last written by others than this service from
   * `version` on: by an older one, or by a restore. Undefined while that may go on. It asks no other
   * node. Absent on nodes up to 0.4.0.
   */
  readonly generation?: (version: string) => string | undefined
  /** True too when that is unknown. Absent on nodes up to 0.4.0. */
  readonly isBackupRunning?: () => Promise<boolean>
  /**
   * Rules out older versions of this service, until it is called with undefined. Refused while one
   * of them runs, or a node that would not keep to this.
   */
  requireVersion(version: string | undefined): Promise<Result<void, VersionRefusal>>
}

/** `space` is undefined for a member that is down, or has not reported it yet. */
export type MemberDisk = { readonly node: string; readonly space: DiskSpace | undefined }

/** Whether a deletion for space would bring any. */
export type Reclaim = {
  /** True on one node of the cluster, and on none while a backup keeps deleted blobs. */
  readonly isAllowed: () => Promise<boolean>
  /** Whether the blob lies on the disks, and goes when one reference is released. */
  readonly freesDisk: (digest: Digest) => Promise<boolean>
}

export type RunningJar = {
  readonly kind: 'blueprint' | 'service'
  readonly name: string
  /** The slice, if a blueprint runs the jar. */
  readonly slice?: string
  /** The jar's coordinates, which end with its version. */
  readonly artifact: string
}

/** A jar in the blob store. `artifact` are its coordinates, which end with its version. */
export type PinnedJar = {
  readonly artifact: string
  readonly digest: Digest
  readonly sizeBytes: number
}

/** One build of a slice: the desired one, that of a canary, or one that is being replaced. */
export type RunningBuild = {
  readonly blueprint: string
  readonly slice: string
  readonly role: 'desired' | 'canary' | 'previous'
  readonly jar: PinnedJar
  /** Only a thin jar has one. */
  readonly classPath: readonly PinnedJar[] | undefined
  readonly instances: readonly { readonly id: string; readonly node: string }[]
}

export type VersionRefusal = { readonly kind: 'policy' | 'unavailable'; readonly detail: string }
