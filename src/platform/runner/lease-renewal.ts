import type { MonotonicClock, Timer } from '../../base/clock.ts'
import { ALIVE_MS, type InstanceSpec, type NodeMessage } from './protocol.ts'

export type NodeLease = {
  /**
   * Whether the last list is still valid, which needs contact with a majority. Called twice a
   * second; while it is false, instances with `outlivesNodeMs` end. Those that may overlap have
   * that time from when a majority has heard this node.
   */
  readonly isCurrent: () => boolean
  /** How long ago a majority has heard this node, as far as it knows; infinite if never. */
  readonly heardAgoMs: () => number
  /** Whether two of the instance may run for a moment. */
  readonly mayOverlap: (instance: InstanceSpec) => boolean
}

/**
 * What a node sends to its runner: the list of instances, and the heartbeats that renew their
 * leases. A list is held back while the node's own lease is not current, since its instances may
 * run elsewhere by then.
 */
export class LeaseRenewal {
  readonly #lease: NodeLease
  readonly #heartbeat: Timer
  #send: ((message: NodeMessage) => void) | undefined
  #instances: readonly InstanceSpec[] | undefined
  #isListSent = false

  constructor(lease: NodeLease, clock: MonotonicClock) {
    this.#lease = lease
    this.#heartbeat = clock.every(ALIVE_MS, () => this.#sendHeartbeat())
  }

  get hasInstances(): boolean {
    return this.#instances !== undefined && this.#instances.length > 0
  }

  /** Sets the complete list of instances; undefined while the node has none of its own. */
  setInstances(instances: readonly InstanceSpec[] | undefined): void {
    this.#instances = instances
    this.sendList()
  }

  /** Messages go to `send` from now on, beginning with the list. */
  connected(send: (message: NodeMessage) => void): void {
    this.#send = send
    this.sendList()
  }

  disconnected(): void {
    this.#send = undefined
  }

  /** Sends the list now, or with the first heartbeat at which the node's lease is current. */
  sendList(): void {
    this.#isListSent = false
    if (this.#send === undefined || this.#instances === undefined) return
    if (!this.#lease.isCurrent()) return
    this.#isListSent = true
    this.#send({ kind: 'alive' })
    this.#send({ kind: 'run', instances: this.#instances })
  }

  close(): void {
    this.#heartbeat.cancel()
  }

  #sendHeartbeat(): void {
    // A node that has just started has no list yet, and renews that of its previous process.
    const isUpToDate = this.#isListSent || this.#instances === undefined
    if (!this.#lease.isCurrent()) this.#sendLate()
    else if (isUpToDate) this.#send?.({ kind: 'alive' })
    else this.sendList()
  }

  /** Renews only the instances of the latest list, which itself cannot be sent now. */
  #sendLate(): void {
    const agoMs = this.#lease.heardAgoMs()
    if (this.#instances === undefined || !Number.isFinite(agoMs)) return
    const ids = this.#instances.filter(this.#lease.mayOverlap).map(({ id }) => id)
    this.#send?.({ kind: 'late', agoMs, ids })
  }
}
