/**
 * What a node knew when it last had a quorum, kept for a start without one: when that was, and up
 * to which write each of its replicas was committed. Replicas know the latter only in memory.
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
  /** The time of the last quorum by the wall clock; 0 if this node never had a quorum. */
  #quorumMs: number
  #savedQuorumMs: number
  #hasUnsavedWrites = false
  #job: Job | undefined

  static async open(options: LastQuorumOptions): Promise<LastQuorum> {
    const { failStop, space } = options.storage
    const path = `${options.directory}/last-quorum`
    const admit = (sizeBytes: number) => space.admit(sizeBytes, 'records')
    const open = () => SnapshotFile.open({ disk: localDisk, path, failStop, admit })
    // A file that cannot be read is no reason not to start: the next quorum makes a new one.
    const { file, content } = await open().catch(() => localDisk.unlink(path).then(open))
    const saved = content === undefined ? NOTHING : (JSON.parse(text(content)) as Saved)
    return new LastQuorum(options, file, saved)
  }

  /** Use `open`. */
  private constructor(options: LastQuorumOptions, file: SnapshotFile, saved: Saved) {
    this.#options = options
    this.#file = file
    this.#committed = new Map(saved.committed.map(([at, epoch, seq]) => [at, { epoch, seq }]))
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
   * Lets `peek` of the map return what was committed then, for as long as that is less than a day
   * ago. False if it is longer ago already.
   */
  async useForReads(): Promise<boolean> {
    if (!this.#isRecent()) return false
    const { map } = this.#options
    map.assumeCommitted((partition) =>
      this.#isRecent() ? this.#committed.get(partition) : undefined,
    )
    // `peek` finds nothing in a replica that is not open. One that is damaged stays closed.
    await Promise.allSettled([...this.#committed.keys()].map((at) => map.replicas.replica(at)))
    return true
  }

  async close(): Promise<void> {
    if (this.#job === undefined) return
    await this.#job.close()
    await this.#saveIfChanged(1)
  }

  /** A time far in the future means that one of the two readings of the clock was wrong. */
  #isRecent(): boolean {
    return Math.abs(Date.now() - this.#quorumMs) < RECENT_MS
  }

  /** Without new writes it saves only a time that is `outdatedMs` later than the saved one. */
  async #saveIfChanged(outdatedMs: number): Promise<JobResult> {
    this.#observe()
    const isTimeOutdated = Math.abs(this.#quorumMs - this.#savedQuorumMs) >= outdatedMs
    return this.#hasUnsavedWrites || isTimeOutdated ? this.#save() : undefined
  }

  #observe(): void {
    const { map, isCurrent } = this.#options
    if (isCurrent()) this.#quorumMs = Date.now()
    for (let index = 0; index < PARTITIONS_MAX; index++) {
      const partition = index as PartitionId
      const committed = map.replicas.opened(partition)?.committed ?? VERSION_NONE
      const known = this.#committed.get(partition) ?? VERSION_NONE
      if (compareWriteVersions(committed, known) <= 0) continue
      this.#committed.set(partition, committed)
      this.#hasUnsavedWrites = true
    }
  }

  async #save(): Promise<JobResult> {
    const saved: Saved = {
      quorumMs: this.#quorumMs,
      committed: [...this.#committed].map(([at, { epoch, seq }]) => [at, epoch, seq]),
    }
    this.#savedQuorumMs = saved.quorumMs
    this.#hasUnsavedWrites = false
    // A disk that fails stops the node through `FailStop`.
    const outcome = await this.#file.save(utf8(JSON.stringify(saved))).catch(() => undefined)
    if (outcome?.ok === false) this.#hasUnsavedWrites = true
    return outcome?.ok ? undefined : err({ reason: 'the disk is full or has failed' })
  }
}

export type LastQuorumOptions = {
  /** The data directory. */
  readonly directory: string
  readonly storage: Pick<Storage, 'failStop' | 'space'>
  readonly map: ReplicatedMap
  readonly jobs: Jobs
  /** Whether this node has a quorum now, and has caught up since its start. */
  readonly isCurrent: () => boolean
}

type Saved = {
  readonly quorumMs: number
  readonly committed: readonly (readonly [partition: PartitionId, epoch: number, seq: number])[]
}

const NOTHING: Saved = { quorumMs: 0, committed: [] }

/** What was deployed within this time before a power cut is not served without a quorum. */
const INTERVAL_MS = 2_000

/** Little beside `RECENT_MS`. */
const IDLE_SAVE_MS = 300_000

/** The others may have deleted or blocked releases since: a node that was off for longer waits. */
const RECENT_MS = 86_400_000
