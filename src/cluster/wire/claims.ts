/**
 * Decides which connection speaks for a node. Sans-IO.
 *
 * A process sends on one connection, and has ended it before it dials again. A clone has the name
 * and the incarnation of its original, so the handshake cannot tell the two apart. Therefore a
 * second connection waits: it takes over when the first ends, as the remnant of a restart or a
 * broken link soon does. If the first stays alive, the second comes from another process and is
 * refused. Nothing is remembered of that, so it is admitted as soon as the first is gone.
 */
import type { NodeId } from '../../base/ids.ts'

export class Claims<Claim> {
  readonly #remnantMs: number
  readonly #holders = new Map<NodeId, Claim>()
  /** Oldest first. */
  readonly #rivals = new Map<Claim, Rival>()

  /** `remnantMs`: more than the time after which the owner ends a silent connection. */
  constructor(remnantMs: number) {
    this.#remnantMs = remnantMs
  }

  /** The connections that speak for a node. */
  get holders(): readonly Claim[] {
    return [...this.#holders.values()]
  }

  /** Undefined when `claim` speaks for the node from now on; otherwise the one that it waits for. */
  add(node: NodeId, claim: Claim): Claim | undefined {
    const holder = this.#holders.get(node)
    if (holder === undefined) this.#holders.set(node, claim)
    else this.#rivals.set(claim, { node, waitedMs: 0 })
    return holder
  }

  /** The connection has ended. Returns those that have waited for it: add them again, in order. */
  end(node: NodeId, claim: Claim): readonly Claim[] {
    this.#rivals.delete(claim)
    if (this.#holders.get(node) !== claim) return []
    this.#holders.delete(node)
    return this.#takeRivals((rival) => rival.node === node)
  }

  /** Returns the connections that are to be refused now. */
  tick(elapsedMs: number): readonly Claim[] {
    for (const rival of this.#rivals.values()) rival.waitedMs += elapsedMs
    return this.#takeRivals(({ waitedMs }) => waitedMs >= this.#remnantMs)
  }

  #takeRivals(isTaken: (rival: Rival) => boolean): readonly Claim[] {
    const taken = [...this.#rivals].filter(([, rival]) => isTaken(rival)).map(([claim]) => claim)
    for (const claim of taken) this.#rivals.delete(claim)
    return taken
  }
}

type Rival = { readonly node: NodeId; waitedMs: number }
