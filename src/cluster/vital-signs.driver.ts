import { randomBytes } from 'node:crypto'
import { isFull } from '../storage/index.ts'
import { LEVEL } from './feature.ts'
import type { ReplicationHealth } from './replication-health.ts'
import type { Vitals } from './wire/index.ts'

/** Measures this node once a second and publishes the result to all nodes. */
export class VitalSigns {
  /** Names this process. */
  readonly boot = randomBytes(8).toString('hex')
  readonly #options: VitalSignsOptions
  readonly #startedMs = Math.round(Date.now() - process.uptime() * 1_000)
  #space = { freeBytes: 0, totalBytes: 0 }
  #isFull = false
  #timer: NodeJS.Timeout | undefined

  constructor(options: VitalSignsOptions) {
    this.#options = options
  }

  /** Resolves when the first measurement was published. */
  async start(): Promise<void> {
    await this.#measure()
    this.say()
    this.#timer = setInterval(() => {
      void this.#measure()
      this.say()
    }, INTERVAL_MS)
    this.#timer.unref()
  }

  /** Publishes a change immediately. */
  say(): void {
    const { isReady, health, say } = this.#options
    const { replicas, chunks, records } = health()
    say({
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
    clearInterval(this.#timer)
  }

  /** If a file system does not answer, its last numbers are kept; writers report the failure. */
  async #measure(): Promise<void> {
    this.#space = await this.#options.freeSpace().catch(() => this.#space)
    this.#isFull = isFull(this.#space, this.#isFull)
  }
}

export type VitalSignsOptions = {
  /** The version of this program. */
  readonly version: string
  readonly settings?: Vitals['settings']
  readonly isReady: () => boolean
  readonly freeSpace: () => Promise<{ readonly freeBytes: number; readonly totalBytes: number }>
  readonly diskWaitMs: () => number
  readonly health: () => ReplicationHealth
  readonly say: (vitals: Vitals) => void
}

const INTERVAL_MS = 1_000
