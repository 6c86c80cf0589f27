import type { ServiceBlobs } from 'aether/slice'
import type { Timer } from '../../base/clock.ts'
import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { RequestId } from '../../base/ids.ts'
import type { DistributedMap } from '../../base/port.ts'

/** What the store needs of its process. */
export type Host = {
  /** The name of this node. */
  readonly node: string
  readonly map: DistributedMap
  readonly blobs: ServiceBlobs
  /** Milliseconds since 1970. */
  nowMs(): number
  /** For what is deleted by its age, and for the times that this is counted from. */
  readonly deletionClock: DeletionClock
  auditPurge(subject: string, detail: string): void
  /** 32 hex digits, unique in the cluster. Later ones sort after earlier ones. */
  newId(): string
  newRequestId(): RequestId
  /** Resolves after a random time of up to `maxMs`. */
  backOff(maxMs: number): Promise<void>
  every(intervalMs: number, callback: () => void): Timer
}
