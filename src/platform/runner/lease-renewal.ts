import type { MonotonicClock, Timer } from '../../base/clock.ts'
import { ALIVE_MS, type InstanceSpec, type NodeMessage } from './protocol.ts'

export type NodeLease = {
  /**
   * Reports whether the node's lease is valid, which requires contact with a majority. Called twice
   * a second. While it returns false, no `alive` is sent, so instances stop after their
   * `outlivesNodeMs`. For instances that may overlap, that time counts from when a majority last
   * heard from this node.
   */
  readonly isCurrent: () => boolean
  /** Returns the time since a majority is known to have heard from this node, or infinity. */
  readonly heardAgoMs: () => number
  /** Reports whether two copies of the instance may run concurrently for a short time. */
  readonly mayOverlap: (instance: InstanceSpec) => boolean
}

/**
 * Sends the runner its list of instances, and the heartbeats that renew their leases. The list is
 * withheld while the node's own lease is expired, since its instances may have moved to other
 * nodes.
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

  /** Sets the complete list of instances. Undefined means that the node has no list. */
  setInstances(instances: readonly InstanceSpec[] | undefined): void {
    this.#instances = instances
    this.sendList()
  }

  /** Starts sending messages through `send`, beginning with the list. */
  connected(send: (message: NodeMessage) => void): void {
    this.#send = send
    this.sendList()
  }

  disconnected(): void {
    this.#send = undefined
  }

  /** Sends the list now, or with the first heartbeat at which the node's lease is valid. */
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
    // A node that has just started has no list yet. Its heartbeats renew the instances that its
    // previous process listed.
    const isUpToDate = this.#isListSent || this.#instances === undefined
    if (!this.#lease.isCurrent()) this.#sendLate()
    else if (isUpToDate) this.#send?.({ kind: 'alive' })
    else this.sendList()
  }

  /**
   * Renews the instances that may overlap, while the node's own lease is expired. Only instances in
   * the latest list are renewed, since the list itself cannot be sent.
   */
  #sendLate(): void {
    const agoMs = this.#lease.heardAgoMs()
    if (this.#instances === undefined || !Number.isFinite(agoMs)) return
    const ids = this.#instances.filter(this.#lease.mayOverlap).map(({ id }) => id)
    this.#send?.({ kind: 'late', agoMs, ids })
  }
}
