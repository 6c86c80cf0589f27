import type { PartitionId } from '../base/ids.ts'
import type { NoSpace, Version } from '../base/port.ts'
import type { Result } from '../base/result.ts'

/** For each partition, a version up to which all records were durable when the marks were saved. */
export type Marks = ReadonlyMap<PartitionId, Version>

/**
 * A durable table outside the engine that detects silent data loss: LevelDB's recovery skips
 * damaged records without an error. A partition whose newest record is older than its mark has lost
 * records. Marks may lag behind, so they can be saved lazily, but must only contain versions whose
 * commit has resolved.
 */
export interface HighWater {
  /** The marks that were found when the file was opened. */
  readonly marks: Marks
  /**
   * Replaces the table. It is durable once the result is ok. After `no-space`, the file holds
   * either the complete previous or the complete new table. Calls must not overlap.
   */
  save(marks: Marks): Promise<Result<void, NoSpace>>
}
