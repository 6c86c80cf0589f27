import { randomBytes } from 'node:crypto'
import { onBeat } from '../base/beat.driver.ts'
import type { Timer } from '../base/clock.ts'
import { isFull } from '../storage/index.ts'
import { LEVEL } from './feature.ts'
import type { ReplicationHealth } from './replication-health.ts'
import type { Vitals } from './wire/index.ts'

/** Measures this node once a second and publishes the result to all nodes. */
export class VitalSigns {
  /** Random id of this process run. */
  readonly boot = randomBytes(8).toString('hex')
  readonly #options: VitalSignsOptions
  readonly #startedMs = Math.round(Date.now() - process.uptime() * 1_000)
  #space = { freeBytes: 0, totalBytes: 0 }
  #isFull = false
  #timer: Timer | undefined

  constructor(options: VitalSignsOptions) {
    this.#options = options
  }

  /** Starts measuring, and resolves when the first result has been published. */
  async start(): Promise<void> {
    await this.#measureDiskSpace()
    this.publish()
    this.#timer = onBeat(INTERVAL_MS, () => {
      void this.#measureDiskSpace()
      this.publish()
    })
  }

  /** Publishes the current vitals immediately. */
  publish(): void {
    const { isReady, health, publish } = this.#options
    const { replicas, chunks, records } = health()
    publish({
      boot: this.boot,
      startedMs: this.#startedMs,
      isReady: isReady(),
      diskTotalBytes: this.#space.totalBytes,
      diskFreeBytes: this.#space.freeBytes,
      missingChunks: chunks.missing,
      hasAllChunks: chunks.missing === 0 && !chunks.isCatchingUp,
      lagging: [...replicas.lagging].map(([node, partitions]) => ({ node, partitions })),
      isFull: this.#isFull,
      uploadsBegun: 0,
      oldestUpload: 0,
      removedBlobs: 0,
      level: LEVEL,
      version: this.#options.version,
      settings: this.#options.settings,
      diskWaitMs: this.#options.diskWaitMs(),
      hasClients: this.#options.hasClients?.(),
      isStoreUnreadable: chunks.isStoreUnreadable,
      clockMs: Date.now(),
      censusAgeMs: chunks.censusAgeMs,
      storage: {
        isIndexed: chunks.isIndexed,
        isCatchingUp: chunks.isCatchingUp,
        lostChunks: chunks.lost,
        damagedRecords: records.damaged,
        chunksByCopies: chunks.byCopies,
        lastCopies: [...chunks.lastCopies].map(([node, count]) => ({ node, chunks: count })),
        unreferencedBytes: chunks.unreferencedBytes,
        isBusy: chunks.isBusy,
      },
    })
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /**
   * Measures disk space. On an error the last values are kept, since writers report the failure.
   */
  async #measureDiskSpace(): Promise<void> {
    this.#space = await this.#options.freeSpace().catch(() => this.#space)
    this.#isFull = isFull(this.#space, this.#isFull)
  }
}

export type VitalSignsOptions = {
  /** The Aether version of this node. */
  readonly version: string
  readonly settings?: Vitals['settings']
  readonly isReady: () => boolean
  readonly hasClients?: () => boolean
  readonly freeSpace: () => Promise<{ readonly freeBytes: number; readonly totalBytes: number }>
  readonly diskWaitMs: () => number
  readonly health: () => ReplicationHealth
  /** Sends the vitals to all nodes. */
  readonly publish: (vitals: Vitals) => void
}

const INTERVAL_MS = 1_000
