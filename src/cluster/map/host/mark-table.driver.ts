import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import type { HighWater } from '../../../storage/index.ts'

/**
 * In-memory high-water marks, saved shortly after they change. The delay is short because the loss
 * of a write since the last save cannot be detected.
 */
export class MarkTable {
  readonly #highWater: HighWater
  readonly #onDiskFailure: (error: unknown) => void
  readonly #marks: Map<PartitionId, Version>
  #timer: NodeJS.Timeout | undefined
  #saving: Promise<void> = Promise.resolve()
  #isSaved = true

  /** Creates the table from the stored marks. `onDiskFailure` is called if a save rejects. */
  constructor(highWater: HighWater, onDiskFailure: (error: unknown) => void) {
    this.#highWater = highWater
    this.#onDiskFailure = onDiskFailure
    this.#marks = new Map(highWater.marks)
  }

  get(partition: PartitionId): Version | undefined {
    return this.#marks.get(partition)
  }

  /** Records that every write to the partition up to `version` is durable. */
  advance(partition: PartitionId, version: Version): void {
    this.#marks.set(partition, version)
    this.#saveSoon()
  }

  /** Removes the mark of a partition that is being deleted from this node. */
  forget(partition: PartitionId): void {
    if (this.#marks.delete(partition)) this.#saveSoon()
  }

  /** Saves changed marks. The table must not be used afterwards. */
  close(): Promise<void> {
    this.#save()
    return this.#saving
  }

  #saveSoon(): void {
    this.#isSaved = false
    this.#timer ??= setTimeout(() => this.#save(), SAVE_AFTER_MS).unref()
  }

  #save(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#saving = this.#saving.then(async () => {
      if (this.#isSaved) return
      this.#isSaved = true
      try {
        const saved = await this.#highWater.save(new Map(this.#marks))
        if (!saved.ok) this.#isSaved = false
      } catch (error) {
        this.#onDiskFailure(error)
      }
    })
  }
}

/** Save delay. One sync per second is negligible next to the hundreds on a busy node. */
const SAVE_AFTER_MS = 1_000
