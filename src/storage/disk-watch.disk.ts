import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { BEAT_MS, onBeat } from '../base/beat.driver.ts'
import type { Timer } from '../base/clock.ts'
import { DiskProgress, STALLED_MS } from './disk-progress.ts'
import type { TimeSync } from './file-system.ts'

/**
 * Times the syncs of a data directory, and detects stalls of its syncs and reads. It relies only on
 * timers, since a hung disk may block all threads of libuv's pool.
 */
export class DiskWatch {
  readonly #options: DiskWatchOptions
  readonly #progress = new DiskProgress()
  #timer: Timer | undefined
  #probing: Promise<void> | undefined
  /** Time since the last sync began. */
  #idleMs = 0
  #isStalled = false

  constructor(options: DiskWatchOptions) {
    this.#options = options
  }

  /** Longest duration of a recent or pending sync or read. See `DiskProgress.waitMs`. */
  get waitMs(): number {
    return this.#progress.waitMs
  }

  get isStalled(): boolean {
    return this.#isStalled
  }

  readonly time: TimeSync = (syncing) => {
    const syncId = this.#progress.begin()
    const startMs = performance.now()
    this.#idleMs = 0
    const end = (): void => {
      this.#progress.end(syncId)
      this.#options.onSynced(performance.now() - startMs)
    }
    syncing.then(end, end)
    return syncing
  }

  /** Counts a read that does not complete as a stall. Commits wait for reads too. */
  readonly watchRead = (reading: Promise<unknown>): void => {
    const id = this.#progress.begin()
    const end = (): void => this.#progress.end(id)
    reading.then(end, end)
  }

  start(): void {
    this.#timer = onBeat(BEAT_MS, () => this.#tick())
  }

  async close(): Promise<void> {
    this.#timer?.cancel()
    await this.#probing
  }

  #tick(): void {
    // A late tick counts as a normal tick, because the process itself was paused meanwhile.
    this.#progress.tick(BEAT_MS)
    this.#idleMs += BEAT_MS
    const { directory, isProbed, report } = this.#options
    if (isProbed && this.#idleMs >= PROBE_AFTER_MS) this.#probing ??= this.#probe()
    const isStalled = this.waitMs >= STALLED_MS
    if (isStalled === this.#isStalled) return
    this.#isStalled = isStalled
    if (isStalled) report('warn', STALLED_MESSAGE, { directory })
    else report('info', 'the disk is no longer stalled', { directory })
  }

  /**
   * Syncs a probe file. Errors are ignored: they show that the disk responds, and real writes
   * report them.
   */
  async #probe(): Promise<void> {
    await this.time(writeProbe(`${this.#options.directory}/disk-probe`)).catch(() => {})
    this.#probing = undefined
  }
}

export type DiskWatchOptions = {
  readonly directory: string
  /**
   * Whether to sync a probe file when nothing else is synced, to detect the stall of an idle disk.
   */
  readonly isProbed: boolean
  readonly onSynced: (durationMs: number) => void
  readonly report: (level: 'info' | 'warn', message: string, detail: { directory: string }) => void
}

const STALLED_MESSAGE = `the disk has stalled: an fsync call or a read is taking more than ${STALLED_MS / 1_000} s`

/**
 * Idle time before a probe. The manual promises that a node with a hung disk leaves service within
 * 15 seconds, which must cover this time, `STALLED_MS` and a failover.
 */
const PROBE_AFTER_MS = 2_000

/**
 * Writes and syncs one byte. It bypasses `Disk`, whose small writes are synchronous and would block
 * the main thread on a hung disk.
 */
async function writeProbe(path: string): Promise<void> {
  const file = await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600)
  try {
    await file.write('.', 0)
    await file.datasync()
  } finally {
    await file.close()
  }
}
