/**
 * Decides when a node withdraws from its cluster because its disk has stalled. Sans-IO.
 *
 * 1. The node withdraws only while a quorum of other voters has much faster disks. It stays if all
 *    disks are slow, or if the other voters need it for their quorum.
 * 2. The node returns when its disk is fast again. Dropping below the stall threshold is not
 *    enough.
 * 3. After each further stall the disk must stay fast for longer, because a disk that is slow only
 *    under load is fast as soon as the node has withdrawn.
 */
import { STALLED_MS } from '../../storage/index.ts'
import { quorum } from '../rabia/index.ts'

export class Withdrawal {
  #isWithdrawn = false
  /** Time for which the disk has been fast. */
  #fastMs = 0
  /** Time the disk must stay fast before the node returns. Undefined without a recent stall. */
  #probationMs: number | undefined

  get isWithdrawn(): boolean {
    return this.#isWithdrawn
  }

  tick(elapsedMs: number, { ownMs, othersMs, voters }: DiskWaits): void {
    this.#fastMs = ownMs < FAST_MS ? this.#fastMs + elapsedMs : 0
    const baselineMs = Math.max(ownMs, FAST_MS)
    const faster = othersMs.filter((waitMs) => waitMs * FASTER_BY < baselineMs)
    if (faster.length < quorum(voters)) {
      this.#isWithdrawn = false
    } else if (this.#isWithdrawn) {
      const isOnProbation = this.#fastMs <= (this.#probationMs ?? 0)
      this.#isWithdrawn = isOnProbation
    } else if (ownMs >= STALLED_MS) {
      this.#withdraw()
    }
    if (this.#fastMs >= PROBATION_RESET_MS) this.#probationMs = undefined
  }

  #withdraw(): void {
    this.#isWithdrawn = true
    this.#probationMs = nextProbationMs(this.#probationMs)
  }
}

/** Returns the probation after another stall. The first stall has none. */
function nextProbationMs(previousMs: number | undefined): number {
  if (previousMs === undefined) return 0
  const doubledMs = Math.max(PROBATION_MS, 2 * previousMs)
  return Math.min(PROBATION_MAX_MS, doubledMs)
}

/** The disk wait times of the voters, as measured by `DiskProgress.waitMs`. */
export type DiskWaits = {
  readonly ownMs: number
  /** Wait times of the other voters that are not down. */
  readonly othersMs: readonly number[]
  /** Total number of voters. */
  readonly voters: number
}

/** Wait time below which a disk counts as fast. Deploys succeed at this latency. */
const FAST_MS = 2_000

/**
 * Factor by which another disk must be faster to count as healthy. Disks that hang at the same
 * moment are reported up to three seconds apart, which can look like a factor of two.
 */
export const FASTER_BY = 3

/** Probation after the second stall. It doubles with each further stall. */
const PROBATION_MS = 15_000
const PROBATION_MAX_MS = 300_000

/** Time for which the disk must be fast before its earlier stalls are forgotten. */
const PROBATION_RESET_MS = 600_000
