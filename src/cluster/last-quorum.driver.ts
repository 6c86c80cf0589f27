/**
 * Persists the time of this node's last quorum and the committed version of each of its replicas,
 * so that the node can serve reads after starting without a quorum. The replicas keep their
 * committed versions only in memory.
 */

import { text, utf8 } from '../base/bytes.ts'
import type { PartitionId } from '../base/ids.ts'
import type { Job, JobResult, Jobs } from '../base/jobs.ts'
import type { Version } from '../base/port.ts'
import { err } from '../base/result.ts'
import { compareWriteVersions, VERSION_NONE } from '../base/write-version.ts'
import { localDisk } from '../storage/disk.ts'
import { SnapshotFile } from '../storage/snapshot.disk.ts'
import type { Storage } from '../storage/storage.disk.ts'
import { PARTITIONS_MAX } from './map/index.ts'
import type { ReplicatedMap } from './map/map.driver.ts'

export class LastQuorum {
  readonly #options: LastQuorumOptions
  readonly #file: SnapshotFile
  readonly #committed: Map<PartitionId, Version>
  /** Wall-clock time of the last quorum; 0 if this node never had a quorum. */
  #quorumMs: number
  #savedQuorumMs: number
  #hasUnsavedWrites = false
  #job: Job | undefined

  static async open(options: LastQuorumOptions): Promise<LastQuorum> {
    const { failStop, space } = options.storage
    const path = `${options.directory}/last-quorum`
    const admit = (sizeBytes: number) => space.admit(sizeBytes, 'records')
    const open = () => SnapshotFile.open({ disk: localDisk, path, failStop, admit })
    // An unreadable file must not prevent the start. It is written again with the next quorum.
    const { file, content } = await open().catch(() => localDisk.unlink(path).then(open))
    const saved = content === undefined ? EMPTY_STATE : (JSON.parse(text(content)) as SavedState)
    return new LastQuorum(options, file, saved)
  }

  /** Use `open`. */
  private constructor(options: LastQuorumOptions, file: SnapshotFile, saved: SavedState) {
    this.#options = options
    this.#file = file
    this.#committed = new Map(
      saved.committed.map(([partitionId, epoch, seq]) => [partitionId, { epoch, seq }]),
    )
    this.#quorumMs = saved.quorumMs
    this.#savedQuorumMs = saved.quorumMs
  }

  start(): void {
    const run = () => this.#saveIfChanged(IDLE_SAVE_MS)
    this.#job = this.#options.jobs.start({
      name: 'last-quorum',
      intervalMs: INTERVAL_MS,
      run,
      backOff: 'none',
    })
  }

  /**
   * Lets the map's `peek` return entries up to the saved committed versions, until the last quorum
   * is a day old. Returns false if that quorum is already older, or if there never was a quorum.
   */
  async useForReads(): Promise<boolean> {
    if (!this.#isRecent()) return false
    const { map } = this.#options
    map.assumeCommitted((partition) =>
      this.#isRecent() ? this.#committed.get(partition) : undefined,
    )
    // Open the replicas, because `peek` ignores closed replicas. Damaged replicas stay closed.
    await Promise.allSettled(
      [...this.#committed.keys()].map((partitionId) => map.replicas.replica(partitionId)),
    )
    return true
  }

  async close(): Promise<void> {
    if (this.#job === undefined) return
    await this.#job.close()
    // Save even the smallest change of the quorum time.
    await this.#saveIfChanged(1)
  }

  /**
   * Reports whether the last quorum is recent. A time far in the future does not count, because the
   * clock was wrong either then or now.
   */
  #isRecent(): boolean {
    return Math.abs(Date.now() - this.#quorumMs) < RECENT_MS
  }

  /** Saves if there are new writes, or if the saved quorum time is off by `outdatedMs` or more. */
  async #saveIfChanged(outdatedMs: number): Promise<JobResult> {
    this.#recordCurrentState()
    const isTimeOutdated = Math.abs(this.#quorumMs - this.#savedQuorumMs) >= outdatedMs
    return this.#hasUnsavedWrites || isTimeOutdated ? this.#save() : undefined
  }

  #recordCurrentState(): void {
    const { map, isCurrent } = this.#options
    if (isCurrent()) this.#quorumMs = Date.now()
    for (let index = 0; index < PARTITIONS_MAX; index++) {
      const partition = index as PartitionId
      const committed = map.replicas.opened(partition)?.committed ?? VERSION_NONE
      const previous = this.#committed.get(partition) ?? VERSION_NONE
      if (compareWriteVersions(committed, previous) <= 0) continue
      this.#committed.set(partition, committed)
      this.#hasUnsavedWrites = true
    }
  }

  async #save(): Promise<JobResult> {
    const saved: SavedState = {
      quorumMs: this.#quorumMs,
      committed: [...this.#committed].map(([partitionId, { epoch, seq }]) => [
        partitionId,
        epoch,
        seq,
      ]),
    }
    this.#savedQuorumMs = saved.quorumMs
    this.#hasUnsavedWrites = false
    // A rejection can be ignored: `FailStop` stops the node when the disk fails.
    const outcome = await this.#file.save(utf8(JSON.stringify(saved))).catch(() => undefined)
    if (outcome?.ok) return undefined
    const isDiskFull = outcome !== undefined
    if (isDiskFull) this.#hasUnsavedWrites = true
    return err({ reason: 'the disk is full or has failed' })
  }
}

export type LastQuorumOptions = {
  /** The data directory. */
  readonly directory: string
  readonly storage: Pick<Storage, 'failStop' | 'space'>
  readonly map: ReplicatedMap
  readonly jobs: Jobs
  /** Reports whether this node currently has a quorum and has caught up since it started. */
  readonly isCurrent: () => boolean
}

type SavedState = {
  readonly quorumMs: number
  readonly committed: readonly (readonly [partition: PartitionId, epoch: number, seq: number])[]
}

const EMPTY_STATE: SavedState = { quorumMs: 0, committed: [] }

/** Save interval. Files deployed within this time before a power cut need a quorum to be served. */
const INTERVAL_MS = 2_000

/** Save interval while there are no writes. Negligible compared to `RECENT_MS`. */
const IDLE_SAVE_MS = 300_000

/**
 * Maximum age of the saved state. A node that was off for longer waits for a quorum, because the
 * other nodes may have deleted or blocked releases in the meantime.
 */
const RECENT_MS = 86_400_000
