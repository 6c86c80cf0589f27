import { type BoundedMap, boundedMap } from '../../base/bounded-map.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Report } from '../report.ts'
import type { FailedAttempt, RefusalReason } from '../wire/index.ts'

/** Limit on the remembered certificate rejections: several times the size of a cluster. */
const LOGGED_REJECTIONS_MAX = 64

/** Addresses remembered per peer: the committed, configured, announced and observed address. */
const ADDRESSES_MAX = 4

const DUPLICATE_MESSAGE =
  'another process with the same id is already in the cluster. It is a clone that uses a copy of this data directory. This node cannot join while the clone is responding'

const UNENCRYPTED_MESSAGE =
  'rejected a node that does not support encryption, because all members use encrypted connections: upgrade that node'

const TUNNELLED_MESSAGE =
  'this node cannot reach a node directly, so its traffic goes through a third node; check the firewalls, and whether large packets are dropped (MTU)'

type Failure = FailedAttempt & { readonly reason: string }

/** Records and logs why peers are unreachable. A repeated reason is logged only once. */
export class Reachability {
  readonly #report: Report
  readonly #refusals = new Map<NodeId, RefusalReason>()
  /** The logged failure reasons of each peer. A peer with several addresses may have several. */
  readonly #loggedFailures = new Map<NodeId, Set<string>>()
  /** The last failed attempt at each address of an unreachable peer. */
  readonly #attempts = new Map<NodeId, BoundedMap<string, Failure>>()

  /**
   * Rejections that were already logged: hosts with untrusted certificates, and nodes without TLS.
   */
  readonly #loggedRejections = new Set<string>()

  constructor(report: Report) {
    this.#report = report
  }

  /** Peers that have rejected this node, each with its last reason. */
  get refusals(): ReadonlyMap<NodeId, RefusalReason> {
    return this.#refusals
  }

  /**
   * Returns why the peer is unreachable. Prefers an address at which the peer responded, because
   * that failure is more informative.
   */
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
    this.#loggedFailures.delete(peer)
    this.#loggedRejections.clear()
    this.#report('info', 'a node is reachable', { peer })
  }

  /** Logs a new tunnel. The failures of the direct link are kept, since they still apply. */
  tunnelled(peer: NodeId, through: NodeId): void {
    this.#refusals.delete(peer)
    this.#report('warn', TUNNELLED_MESSAGE, { peer, through })
  }

  /**
   * Logs a failed connection attempt or a closed connection, unless the peer has rejected this node
   * (see `refused`) or has announced a graceful stop.
   */
  failed(peer: NodeId, reason: string, isLeaving = false): void {
    const logged = this.#loggedFailures.get(peer) ?? new Set()
    if (isLeaving || this.#refusals.has(peer) || logged.has(reason)) return
    this.#loggedFailures.set(peer, logged.add(reason))
    this.#report('warn', 'a node is unreachable', { peer, reason })
  }

  /**
   * Logs a rejected certificate. Anyone who can connect can cause this, so the lines are limited.
   */
  rejectedCertificate(host: string, reason: string): void {
    const entry = `${host} ${reason}`
    if (this.#loggedRejections.has(entry) || this.#loggedRejections.size >= LOGGED_REJECTIONS_MAX)
      return
    this.#loggedRejections.add(entry)
    this.#report('warn', 'this node rejected the certificate of a connecting peer', {
      host,
      reason,
    })
  }

  /** Logs a rejected unencrypted peer. No limit is needed, because this requires the secret. */
  rejectedUnencrypted(peer: NodeId): void {
    if (this.#loggedRejections.has(peer)) return
    this.#loggedRejections.add(peer)
    this.#report('warn', UNENCRYPTED_MESSAGE, { peer })
  }

  refused(peer: NodeId, reason: RefusalReason, epoch: number, { isNew }: { isNew: boolean }): void {
    if (this.#refusals.get(peer) === reason) return
    this.#refusals.set(peer, reason)
    if (isNew && reason === 'not-a-member') {
      this.#report('info', 'this node is not a member yet', { peer })
      return
    }
    const message = reason === 'duplicate' ? DUPLICATE_MESSAGE : 'a peer rejected this node'
    this.#report('warn', message, { peer, reason, epoch })
  }
}
