import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import type { Placement, Replica, Role } from '../replica/index.ts'
import type { Persist } from './persist-queue.ts'

/** An open replica with its role. */
export type Hosted = {
  readonly partition: PartitionId
  readonly replica: Replica
  role: Role
  placement?: Placement
  /**
   * Since the start of the process it was level with its primary at some point, and has missed
   * nothing since, as far as it knows.
   */
  isCurrent: boolean
}

/** A commit of a replica that waits for the disk. */
export type Persisting = Persist & {
  readonly hosted: Hosted
  readonly token: number
  /** The partition's last when this is durable, if it changes. */
  readonly version: Version | undefined
  /** Ordered here, by the primary. */
  readonly isOwn: boolean
}
