import { FAILOVER_WAIT_MS, FailoverWait } from '../partition/index.ts'
import { LEASE_MS } from './grants.ts'

/** A moment by both clocks. The monotonic clock of a suspended machine may stand still. */
export type Moment = { readonly monotonicMs: number; readonly wallMs: number }

type Waiter = { readonly sinceMs: number; readonly resolve: (isCurrent: boolean) => void }

/** The period of a node's read lease, and the requests that wait for its renewal. */
export class LeaseTerm {
  #until: Moment = { monotonicMs: 0, wallMs: 0 }
  #waiters: Waiter[] = []
  /** The deadline for a renewal, while the lease has lapsed. */
  #wait: FailoverWait | undefined
  /** The time that `tick` has counted. It leaves out stalls, in which no renewal can be tried. */
  #runningMs = 0
  #hadQuorum = true

  covers(monotonicMs: number, wallMs: number): boolean {
    return monotonicMs < this.#until.monotonicMs && wallMs < this.#until.wallMs
  }

  /** Whether the node has tried in vain to renew the lease, for as long as a failover may take. */
  get hasFailed(): boolean {
    return this.#wait !== undefined && this.#wait.remainingMs(this.#runningMs) <= 0
  }

  /** Waits for a renewal that covers a request of this moment. Resolves with false if it fails. */
  renewed(sinceMs: number): Promise<boolean> {
    if (this.hasFailed) return Promise.resolve(false)
    return new Promise((resolve) => this.#waiters.push({ sinceMs, resolve }))
  }

  /**
   * Records a successful renewal. It releases the requests that arrived before it began even if it
   * took longer than the lease lasts, so a slow node gets slower but does not fail.
   */
  renew(began: Moment, now: Moment): void {
    if (began.monotonicMs + LEASE_MS >= this.#until.monotonicMs) {
      this.#until = { monotonicMs: began.monotonicMs + LEASE_MS, wallMs: began.wallMs + LEASE_MS }
    }
    this.#wait = undefined
    const isHeld = this.covers(now.monotonicMs, now.wallMs)
    this.#release(({ sinceMs }) => isHeld || sinceMs < began.monotonicMs, true)
  }

  /** Counts time without a lease, and fails the waiting requests at the deadline. */
  tick(elapsedMs: number, hasQuorum: boolean): void {
    this.#runningMs += elapsedMs
    if (this.hasFailed && hasQuorum && !this.#hadQuorum) this.#wait = undefined
    this.#hadQuorum = hasQuorum
    this.#wait ??= new FailoverWait(this.#runningMs, FAILOVER_WAIT_MS)
    this.#wait.observe(this.#runningMs, hasQuorum)
    if (this.hasFailed) this.close()
  }

  /** Fails the waiting requests. */
  close(): void {
    this.#release(() => true, false)
  }

  #release(isDue: (waiter: Waiter) => boolean, isCurrent: boolean): void {
    const due = this.#waiters.filter(isDue)
    this.#waiters = this.#waiters.filter((waiter) => !isDue(waiter))
    for (const { resolve } of due) resolve(isCurrent)
  }
}
