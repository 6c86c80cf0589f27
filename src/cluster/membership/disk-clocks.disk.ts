import { text, utf8 } from '../../base/bytes.ts'
import { SnapshotFile, type SnapshotFileOptions } from '../../storage/snapshot.disk.ts'
import { choice, record } from '../wire/index.ts'
import { advanced, byDisk, CLOCKS, type DiskClock, type HistoryConflict } from './disk-clock.ts'

type Content = {
  readonly clocks: ReadonlyMap<string, DiskClock>
  readonly conflicts: ReadonlyMap<string, HistoryConflict>
}

const CONTENT = record<Content>({
  clocks: CLOCKS,
  conflicts: byDisk(choice(['rolled-back', 'diverged'])),
})

/**
 * Maximum number of peer clocks, more than twice the largest tested cluster. The least recently
 * changed clock is dropped first.
 */
const CLOCKS_MAX = 32

/** The file `disk-clocks`: this disk's clock, the peers' clocks, and the detected conflicts. */
export class DiskClocksFile {
  /** The name of this disk. */
  readonly disk: string
  readonly #file: SnapshotFile
  readonly #clocks: Map<string, DiskClock>
  readonly #conflicts: Map<string, HistoryConflict>
  #isSaved = true

  /** Opens the file. Rejects with `data-damaged` or `data-format-newer`. */
  static async open(options: SnapshotFileOptions, disk: string): Promise<DiskClocksFile> {
    const { file, content } = await SnapshotFile.open(options)
    const saved = content && CONTENT.unpack(JSON.parse(text(content)))
    return new DiskClocksFile(file, disk, saved)
  }

  private constructor(file: SnapshotFile, disk: string, content: Content | undefined) {
    this.disk = disk
    this.#file = file
    this.#clocks = new Map(content?.clocks)
    this.#conflicts = new Map(content?.conflicts)
  }

  /** The clocks by disk name. This disk's own clock is always durable. */
  get clocks(): Content['clocks'] {
    return this.#clocks
  }

  get conflicts(): Content['conflicts'] {
    return this.#conflicts
  }

  get isSaved(): boolean {
    return this.#isSaved
  }

  remember(peerDisk: string, clock: DiskClock): void {
    this.#clocks.delete(peerDisk)
    this.#clocks.set(peerDisk, clock)
    const peerDisks = [...this.#clocks.keys()].filter((disk) => disk !== this.disk)
    for (const oldest of peerDisks.slice(0, -CLOCKS_MAX)) this.#clocks.delete(oldest)
    this.#isSaved = false
  }

  setConflict(peerDisk: string, conflict: HistoryConflict | undefined): void {
    if (conflict === undefined) this.#conflicts.delete(peerDisk)
    else this.#conflicts.set(peerDisk, conflict)
    this.#isSaved = false
  }

  /**
   * Advances the counters for `peerDisks`, and saves the file. Calls must not overlap. Resolves
   * with false if the disk is full, and rejects with `disk-failed` if it has failed.
   */
  async save(peerDisks: readonly string[]): Promise<boolean> {
    const own = advanced(this.#clocks.get(this.disk), peerDisks)
    const clocks = new Map(this.#clocks).set(this.disk, own)
    const content = CONTENT.pack({ clocks, conflicts: this.#conflicts })
    this.#isSaved = true
    const saved = await this.#file.save(utf8(JSON.stringify(content)))
    if (saved.ok) this.#clocks.set(this.disk, own)
    else this.#isSaved = false
    return saved.ok
  }
}
