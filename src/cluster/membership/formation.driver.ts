/**
 * Prevents founders with empty data directories from forming a second cluster. A majority of the
 * founders cannot distinguish a first start from lost disks: an absent founder may hold the real
 * cluster.
 *
 * A founder therefore takes part only once every other founder has admitted it, or once it is
 * admitted to a cluster that has data. A founder never admits a peer that it knows with a different
 * disk. Only `aether cluster form` lets formation continue without a founder.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { utf8 } from '../../base/bytes.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Disk } from '../../storage/index.ts'
import type { Report } from '../report.ts'
import { explainFormation } from './unavailable-reason.ts'

export class Formation {
  readonly #options: FormationOptions
  readonly #awaitedFounders: Set<NodeId>
  /** The founders that an operator has told this node to continue without. */
  readonly #skippedFounders = new Set<NodeId>()
  readonly #closing = new AbortController()
  #watching: Promise<void> | undefined

  constructor(options: FormationOptions) {
    this.#options = options
    this.#awaitedFounders = new Set(options.founders)
  }

  /** The founders that have not responded yet; empty once this node may take part. */
  get awaited(): readonly NodeId[] {
    return [...this.#awaitedFounders]
  }

  /** Starts polling for the operator's command, for as long as founders are missing. */
  start(): void {
    this.#watching = this.#watch()
  }

  /** Records that the peer and this node have admitted each other. */
  connected(peer: NodeId): void {
    this.#awaitedFounders.delete(peer)
    this.#sendSkipped([peer])
  }

  /**
   * Stops waiting. Call it when a member has a partition table, which means that the cluster is
   * already formed.
   */
  end(): void {
    this.#awaitedFounders.clear()
  }

  /** Handles a formation frame, which lists the founders that an operator has chosen to skip. */
  receive(payload: Uint8Array): void {
    const ids = new TextDecoder().decode(payload).split(' ')
    for (const id of ids) this.#awaitedFounders.delete(id as NodeId)
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await this.#watching
  }

  async #watch(): Promise<void> {
    const { signal } = this.#closing
    // `founders` does not include this node.
    const founderCount = this.#options.founders.length + 1
    let loggedReason = ''
    for (let waitedMs = 0; this.#awaitedFounders.size > 0 && !signal.aborted; waitedMs += POLL_MS) {
      const reason = explainFormation(this.awaited, founderCount)
      if (waitedMs >= WARN_AFTER_MS && reason !== loggedReason) {
        loggedReason = reason
        this.#options.report('warn', 'this node is waiting to form a cluster', { reason })
      }
      // After a disk error the skip file remains, and the operator's command reports that.
      await this.#processSkipFiles().catch(() => {})
      await sleep(POLL_MS, undefined, { signal }).catch(() => {})
    }
  }

  async #processSkipFiles(): Promise<void> {
    const { disk, directory, founders, report, onSkipped } = this.#options
    for (const id of founders) {
      const path = skipFile(directory, id)
      if (!(await disk.exists(path))) continue
      await disk.unlink(path)
      report(
        'warn',
        'forming the cluster without one of its founding nodes, as requested by an operator',
        { founder: id },
      )
      this.#awaitedFounders.delete(id)
      this.#skippedFounders.add(id)
      this.#sendSkipped(founders)
      onSkipped()
    }
  }

  #sendSkipped(peers: readonly NodeId[]): void {
    if (this.#skippedFounders.size > 0)
      this.#options.send(peers, utf8([...this.#skippedFounders].join(' ')))
  }
}

export type FormationOptions = {
  readonly disk: Disk
  /** The data directory. */
  readonly directory: string
  /** The other founders; empty if this node is joining, or knows that its cluster is formed. */
  readonly founders: readonly NodeId[]
  /** Sends a frame on the formation channel, on a best-effort basis. */
  readonly send: (to: readonly NodeId[], payload: Uint8Array) => void
  /** Called when the operator's command has changed `awaited`. */
  readonly onSkipped: () => void
  readonly report: Report
}

/**
 * Returns the path of the empty file with which `aether cluster form` tells the waiting node to
 * continue without `founder`. A file is used because no API token exists yet. The node deletes it.
 */
export function skipFile(directory: string, founder: NodeId): string {
  return `${directory}/consensus/form-without-${founder}`
}

/** Poll interval, short enough that the operator does not notice it. */
const POLL_MS = 200

/** Delay before the first warning. Founders that start together have connected by then. */
const WARN_AFTER_MS = 5_000
