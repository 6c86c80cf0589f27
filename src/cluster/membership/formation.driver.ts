/**
 * Keeps founders with empty data directories from forming a second cluster. A majority of them
 * cannot tell a first start from lost disks: the founder that is away may have the real cluster.
 *
 * A founder therefore takes part only when each other founder has admitted it, which one that knows
 * another disk under its name never does, or when it is admitted to a cluster that has data. Only
 * `aether cluster form` lets it go on without a founder.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { utf8 } from '../../base/bytes.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Disk } from '../../storage/index.ts'
import type { Report } from '../report.ts'
import { explainFormation } from './unavailable-reason.ts'

export class Formation {
  readonly #options: FormationOptions
  readonly #awaited: Set<NodeId>
  /** The founders that an operator has said to go on without. */
  readonly #skipped = new Set<NodeId>()
  readonly #closing = new AbortController()
  #watching: Promise<void> | undefined

  constructor(options: FormationOptions) {
    this.#options = options
    this.#awaited = new Set(options.founders)
  }

  /** The founders that have not answered; empty once this node may take part. */
  get awaited(): readonly NodeId[] {
    return [...this.#awaited]
  }

  /** Looks for the operator's command for as long as this node waits. */
  start(): void {
    this.#watching = this.#watch()
  }

  /** The peer and this node have admitted each other. */
  connected(peer: NodeId): void {
    this.#awaited.delete(peer)
    this.#passOnTo([peer])
  }

  /** A member that admits this node has data, so there is no cluster to be formed. */
  end(): void {
    this.#awaited.clear()
  }

  /** A frame of the formation channel: the founders that its sender was told to go on without. */
  receive(payload: Uint8Array): void {
    const ids = new TextDecoder().decode(payload).split(' ')
    for (const id of ids) this.#awaited.delete(id as NodeId)
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await this.#watching
  }

  async #watch(): Promise<void> {
    const { signal } = this.#closing
    let logged = ''
    for (let waitedMs = 0; this.#awaited.size > 0 && !signal.aborted; waitedMs += POLL_MS) {
      const reason = explainFormation(this.awaited, this.#options.founders.length + 1)
      if (waitedMs >= QUIET_MS && reason !== logged) {
        logged = reason
        this.#options.report('warn', 'this node is waiting to form a cluster', { reason })
      }
      // If the disk fails, the command stays untaken and says so.
      await this.#takeCommand().catch(() => {})
      await sleep(POLL_MS, undefined, { signal }).catch(() => {})
    }
  }

  async #takeCommand(): Promise<void> {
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
      this.#awaited.delete(id)
      this.#skipped.add(id)
      this.#passOnTo(founders)
      onSkipped()
    }
  }

  #passOnTo(peers: readonly NodeId[]): void {
    if (this.#skipped.size > 0) this.#options.send(peers, utf8([...this.#skipped].join(' ')))
  }
}

export type FormationOptions = {
  readonly disk: Disk
  /** The data directory. */
  readonly directory: string
  /** The other founders; none if this node joins a cluster, or knows that its own was formed. */
  readonly founders: readonly NodeId[]
  /** On the formation channel; best effort. */
  readonly send: (to: readonly NodeId[], payload: Uint8Array) => void
  /** The operator's command has changed `awaited`. */
  readonly onSkipped: () => void
  readonly report: Report
}

/**
 * The empty file by which `aether cluster form` tells the waiting node to go on without `founder`.
 * There is no token yet that a request could carry. The node removes the file.
 */
export function skipFile(directory: string, founder: NodeId): string {
  return `${directory}/consensus/form-without-${founder}`
}

/** Unnoticeable to the operator who waits for the command. */
const POLL_MS = 200

/** Founders that are started together have met by then. */
const QUIET_MS = 5_000
