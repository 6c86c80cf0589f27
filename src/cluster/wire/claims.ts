/**
 * Decides which incoming connection is the active connection of a node. Sans-IO.
 *
 * A process sends on one connection, and closes it before it dials again. A clone has the same id
 * and incarnation as its original, so the handshake cannot distinguish them. A second connection
 * therefore waits, and takes over when the first closes. That happens soon if the first is left
 * over from a restart or a broken link. If the first stays alive, the second comes from another
 * process and is rejected. The rejection is not remembered, so that process is admitted as soon as
 * the first connection is gone.
 */
import type { NodeId } from '../../base/ids.ts'

export class Claims<Claim> {
  readonly #waitMaxMs: number
  readonly #holders = new Map<NodeId, Claim>()
  /**
   * Connections that are waiting for the active connection of their node to close, oldest first.
   */
  readonly #waiters = new Map<Claim, Waiter>()

  /** `waitMaxMs` must exceed the time after which the caller closes a silent connection. */
  constructor(waitMaxMs: number) {
    this.#waitMaxMs = waitMaxMs
  }

  /** The active connection of each node. */
  get holders(): readonly Claim[] {
    return [...this.#holders.values()]
  }

  /** Reports whether a connection is waiting for the node's active connection to close. */
  isContested(node: NodeId): boolean {
    return [...this.#waiters.values()].some((waiter) => waiter.node === node)
  }

  /**
   * Adds a connection. Returns undefined if it becomes the node's active connection, and otherwise
   * the active connection that it has to wait for.
   */
  add(node: NodeId, claim: Claim): Claim | undefined {
    const holder = this.#holders.get(node)
    if (holder === undefined) this.#holders.set(node, claim)
    else this.#waiters.set(claim, { node, waitedMs: 0 })
    return holder
  }

  /**
   * Removes a closed connection. Returns the connections that were waiting for it, which the caller
   * must add again in order.
   */
  end(node: NodeId, claim: Claim): readonly Claim[] {
    this.#waiters.delete(claim)
    if (this.#holders.get(node) !== claim) return []
    this.#holders.delete(node)
    return this.#takeWaiters((waiter) => waiter.node === node)
  }

  /**
   * Advances the timers, and returns the connections that have waited too long and are rejected.
   */
  tick(elapsedMs: number): readonly Claim[] {
    for (const waiter of this.#waiters.values()) waiter.waitedMs += elapsedMs
    return this.#takeWaiters(({ waitedMs }) => waitedMs >= this.#waitMaxMs)
  }

  #takeWaiters(shouldTake: (waiter: Waiter) => boolean): readonly Claim[] {
    const taken = [...this.#waiters]
      .filter(([, waiter]) => shouldTake(waiter))
      .map(([claim]) => claim)
    for (const claim of taken) this.#waiters.delete(claim)
    return taken
  }
}

type Waiter = { readonly node: NodeId; waitedMs: number }
