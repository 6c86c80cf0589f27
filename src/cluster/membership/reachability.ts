import { type BoundedMap, boundedMap } from '../../base/bounded-map.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Report } from '../report.ts'
import type { FailedAttempt, RefusalReason } from '../wire/index.ts'

/** Several times the nodes of a cluster. */
const MISTRUSTED_MAX = 64

/** A peer is tried at its committed, configured, announced and observed address. */
const ADDRESSES_MAX = 4

const DUPLICATE =
  'another process with the same id is already in the cluster. It is a clone that uses a copy of this data directory. This node cannot join while the clone is responding'

const CLEAR =
  'rejected a node that does not support encryption, because all members use encrypted connections: upgrade that node'

type Failure = FailedAttempt & { readonly reason: string }

/** Remembers and logs why peers are not reached; a repeated reason is logged once. */
export class Reachability {
  readonly #report: Report
  readonly #refusals = new Map<NodeId, RefusalReason>()
  /** Several reasons if a peer is tried at several addresses. */
  readonly #failures = new Map<NodeId, Set<string>>()
  /** The last attempt at each address of a peer that is not reached. */
  readonly #attempts = new Map<NodeId, BoundedMap<string, Failure>>()

  /** Hosts whose certificates are not accepted, each with the reason, and nodes without TLS. */
  readonly #mistrusted = new Set<string>()

  constructor(report: Report) {
    this.#report = report
  }

  /** Peers that do not admit this node, with their last reason. */
  get refusals(): ReadonlyMap<NodeId, RefusalReason> {
    return this.#refusals
  }

  /** Why the peer is not reached. An address at which it runs says more than one without it. */
  lastFailure(peer: NodeId): Failure | undefined {
    const attempts = [...(this.#attempts.get(peer)?.values() ?? [])]
    return attempts.find(({ kind }) => kind === 'answered') ?? attempts[0]
  }

  attempted(peer: NodeId, reason: string, attempt: FailedAttempt): void {
    const attempts = this.#attempts.get(peer) ?? boundedMap<string, Failure>(ADDRESSES_MAX)
    attempts.set(attempt.address, { ...attempt, reason })
    this.#attempts.set(peer, attempts)
  }

  reached(peer: NodeId): void {
    this.#attempts.delete(peer)
    this.#refusals.delete(peer)
    this.#failures.delete(peer)
    this.#mistrusted.clear()
    this.#report('info', 'a node is reachable', { peer })
  }

  /**
   * An attempt has failed, or a connection has ended. Not logged for a peer that refuses this node
   * (see `refused`) or has stopped by plan.
   */
  failed(peer: NodeId, reason: string, isLeaving = false): void {
    const logged = this.#failures.get(peer) ?? new Set()
    if (isLeaving || this.#refusals.has(peer) || logged.has(reason)) return
    this.#failures.set(peer, logged.add(reason))
    this.#report('warn', 'a node is unreachable', { peer, reason })
  }

  /** Anyone who can connect can cause this, so the number of log lines is limited. */
  mistrusted(host: string, reason: string): void {
    const entry = `${host} ${reason}`
    if (this.#mistrusted.has(entry) || this.#mistrusted.size >= MISTRUSTED_MAX) return
    this.#mistrusted.add(entry)
    this.#report('warn', 'this node rejected the certificate of a connecting peer', {
      host,
      reason,
    })
  }

  /** Only a node with the secret can cause this. */
  refusedClear(peer: NodeId): void {
    if (this.#mistrusted.has(peer)) return
    this.#mistrusted.add(peer)
    this.#report('warn', CLEAR, { peer })
  }

  refused(peer: NodeId, reason: RefusalReason, epoch: number): void {
    if (this.#refusals.get(peer) !== reason) {
      const message = reason === 'duplicate' ? DUPLICATE : 'a peer rejected this node'
      this.#report('warn', message, { peer, reason, epoch })
    }
    this.#refusals.set(peer, reason)
  }
}
