import type { ServiceBlobs } from 'aether/slice'
import type { Timer } from '../../base/clock.ts'
import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { RequestId } from '../../base/ids.ts'
import type { DistributedMap } from '../../base/port.ts'

/** Facilities that the process provides to the store. */
export type Host = {
  /** The name of this node. */
  readonly node: string
  readonly map: DistributedMap
  readonly blobs: ServiceBlobs
  /** Returns the current time in milliseconds since the Unix epoch. */
  nowMs(): number
  /** Clock for age-based deletion, and for the timestamps from which ages are measured. */
  readonly deletionClock: DeletionClock
  auditPurge(subject: string, detail: string): void
  /** Returns a cluster-wide unique id of 32 hex digits. Ids sort by creation time. */
  newId(): string
  newRequestId(): RequestId
  /** Resolves after a random time of up to `maxMs`. */
  backOff(maxMs: number): Promise<void>
  every(intervalMs: number, callback: () => void): Timer
}
