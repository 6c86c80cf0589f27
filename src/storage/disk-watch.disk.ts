import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { DiskProgress, STALLED_MS } from './disk-progress.ts'
import type { TimeSync } from './file-system.ts'

/**
 * Times the syncs of a data directory, and notices when they stall. It needs only timers, since a
 * hung disk may hold all threads of libuv's pool.
 */
export class DiskWatch {
  readonly #options: DiskWatchOptions
  readonly #progress = new DiskProgress()
  #timer: NodeJS.Timeout | undefined
  #probing: Promise<void> | undefined
  /** The time since the last sync began. */
  #idleMs = 0
  #isStalled = false

  constructor(options: DiskWatchOptions) {
    this.#options = options
  }

  /** As `DiskProgress.waitMs`. */
  get waitMs(): number {
    return this.#progress.waitMs
  }

  get isStalled(): boolean {
    return this.#isStalled
  }

  readonly time: TimeSync = (syncing) => {
    const sync = this.#progress.begin()
    const startMs = performance.now()
    this.#idleMs = 0
    const end = (): void => {
      this.#progress.end(sync)
      this.#options.onSynced(performance.now() - startMs)
    }
    syncing.then(end, end)
    return syncing
  }

  start(): void {
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref()
  }

  async close(): Promise<void> {
    clearInterval(this.#timer)
    await this.#probing
  }

  #tick(): void {
    // A late tick counts as one on time, since the process itself has not run meanwhile.
    this.#progress.tick(TICK_MS)
    this.#idleMs += TICK_MS
    const { directory, isProbed, report } = this.#options
    if (isProbed && this.#idleMs >= PROBE_AFTER_MS) this.#probing ??= this.#probe()
    const isStalled = this.waitMs >= STALLED_MS
    if (isStalled === this.#isStalled) return
    this.#isStalled = isStalled
    if (isStalled) report('warn', STALLED, { directory })
    else report('info', 'the disk is no longer stalled', { directory })
  }

  /** A disk that refuses the write does answer; real writes report why it refuses. */
  async #probe(): Promise<void> {
    await this.time(overwrite(`${this.#options.directory}/disk-probe`)).catch(() => {})
    this.#probing = undefined
  }
}

export type DiskWatchOptions = {
  readonly directory: string
  /** Syncs a file when nothing else is synced, so that the stall of an idle disk is noticed too. */
  readonly isProbed: boolean
  readonly onSynced: (durationMs: number) => void
  readonly report: (level: 'info' | 'warn', message: string, detail: { directory: string }) => void
}

const STALLED = `the disk has stalled: an fsync call is taking more than ${STALLED_MS / 1_000} s`

const TICK_MS = 250

/** With `STALLED_MS` and the time for a failover, well below 15 seconds. */
const PROBE_AFTER_MS = 2_000

/** Not through `Disk`, which makes small writes on the main thread: those would hang with it. */
async function overwrite(path: string): Promise<void> {
  const file = await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600)
  try {
    await file.write('.', 0)
    await file.datasync()
  } finally {
    await file.close()
  }
}
