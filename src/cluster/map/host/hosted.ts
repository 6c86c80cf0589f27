import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import type { Placement, Replica, Role } from '../replica/index.ts'
import type { PersistItem } from './persist-queue.ts'

/** An open replica with its role. */
export type HostedReplica = {
  readonly partition: PartitionId
  readonly replica: Replica
  role: Role
  placement?: Placement
  /**
   * Whether the replica has caught up with its primary since the process started, and is not known
   * to have missed a write since.
   */
  isCurrent: boolean
}

/** A replica's engine commit that is queued for the disk. */
export type QueuedCommit = PersistItem & {
  readonly hosted: HostedReplica
  readonly token: number
  /**
   * The partition's last version once this commit is durable; undefined if that does not change.
   */
  readonly version: Version | undefined
  /** Whether this node ordered the write as the primary. */
  readonly isOwn: boolean
}
