/**
 * Detects rolled-back disks by exchanging the vector clocks of `disk-clock.ts` with the peers. Once
 * all members support them, the clocks are the first message on each connection. Nodes with
 * conflicting histories therefore exchange no data, and both keep their copies.
 */
import type { NodeId } from '../../base/ids.ts'
import type { Membership } from '../control/index.ts'
import type { Report } from '../report.ts'
import { type Channel, HEARTBEAT_CHANNEL } from '../wire/index.ts'
import {
  compareHistories,
  covers,
  decodeClocks,
  diskName,
  encodeClocks,
  type HistoryConflict,
} from './disk-clock.ts'
import type { DiskClocksFile } from './disk-clocks.disk.ts'

export type RollbackGuardOptions = {
  readonly file: DiskClocksFile
  readonly members: Membership
  /** Sends a frame on a best-effort basis. */
  readonly send: (to: NodeId, payload: Uint8Array) => void
  /** Called when a peer has proved that this node's disk was rolled back. */
  readonly onRolledBack: () => void
  readonly onDiskFailed: (error: unknown) => void
  readonly report: Report
}

/** A peer whose last clocks are consistent with this node's history. */
type VerifiedPeer = {
  readonly disk: string
  /**
   * Whether the peer has sent its clocks since this node last advanced its counter for the peer.
   */
  hasResponded: boolean
  /** The value of `#writes` when this node last advanced its counter for the peer. */
  writes: number
}

export class RollbackGuard {
  readonly #options: RollbackGuardOptions
  readonly #verifiedPeers = new Map<NodeId, VerifiedPeer>()
  #writes = 0
  #saving: Promise<void> | undefined
  #isRolledBack = false
  #isClosed = false

  constructor(options: RollbackGuardOptions) {
    this.#options = options
  }

  get isRolledBack(): boolean {
    return this.#isRolledBack
  }

  conflictWith(peer: NodeId): HistoryConflict | undefined {
    const { conflicts } = this.#options.file
    return conflicts.size === 0 ? undefined : conflicts.get(this.#diskOf(peer))
  }

  /** Reports whether a peer's frame on a channel other than the clock channel may be processed. */
  accepts(from: NodeId, channel: Channel): boolean {
    if (this.#isRolledBack) return false
    if (this.#verifiedPeers.has(from)) return true
    if (this.conflictWith(from) !== undefined) return false
    // A peer whose clock is stored here normally sends its clocks first. If it has not, its disk
    // may have been rolled back to a release without clocks, so only its heartbeats are accepted.
    return channel === HEARTBEAT_CHANNEL || !this.#options.file.clocks.has(this.#diskOf(from))
  }

  /** Records that this node has stored data that a rollback would lose. */
  noteWrite(): void {
    this.#writes++
  }

  /** Sends the clocks. Call it before anything else is sent on a new connection. */
  greet(peer: NodeId): void {
    this.#options.send(peer, encodeClocks(this.#options.file))
  }

  /** Handles a frame of `DISK_CLOCK_CHANNEL`. Returns false if it is malformed. */
  receive(from: NodeId, payload: Uint8Array): boolean {
    const { file, onRolledBack } = this.#options
    const peer = decodeClocks(payload)
    if (peer === undefined || peer.disk === file.disk) return false
    if (this.#isRolledBack) return true
    const conflict = compareHistories(file, peer)
    if (conflict === 'self-rolled-back') {
      this.#isRolledBack = true
      onRolledBack()
      return true
    }
    this.#setVerdict(from, peer.disk, conflict)
    const clock = peer.clocks.get(peer.disk)
    if (conflict !== undefined || clock === undefined) return true
    const hasAdvanced = !covers(file.clocks.get(peer.disk), clock)
    if (hasAdvanced) {
      file.remember(peer.disk, clock)
      this.greet(from)
    }
    return true
  }

  /** Advances the clock if there were writes, and saves any changes. */
  tick(): void {
    if (this.#isRolledBack || this.#isClosed) return
    this.#saving ??= this.#advance()
      .catch(this.#options.onDiskFailed)
      .finally(() => {
        this.#saving = undefined
      })
  }

  async close(): Promise<void> {
    const { file, onDiskFailed } = this.#options
    this.#isClosed = true
    await this.#saving
    if (!file.isSaved) await file.save([]).catch(onDiskFailed)
  }

  async #advance(): Promise<void> {
    const { file } = this.#options
    const writes = this.#writes
    const due = [...this.#verifiedPeers].filter(
      ([, peer]) => peer.hasResponded && peer.writes < writes,
    )
    if (due.length === 0 && file.isSaved) return
    const isSaved = await file.save(due.map(([, { disk }]) => disk))
    if (!isSaved) return
    for (const [id, peer] of due) {
      peer.hasResponded = false
      peer.writes = writes
      this.greet(id)
    }
  }

  #setVerdict(member: NodeId, disk: string, conflict: HistoryConflict | undefined): void {
    const { file, report } = this.#options
    const verifiedPeer = this.#verifiedPeers.get(member)
    if (conflict !== undefined) this.#verifiedPeers.delete(member)
    else if (verifiedPeer?.disk === disk) verifiedPeer.hasResponded = true
    else this.#verifiedPeers.set(member, { disk, hasResponded: true, writes: 0 })
    if (file.conflicts.get(disk) === conflict) return
    file.setConflict(disk, conflict)
    if (conflict !== undefined) report('warn', CONFLICT_MESSAGE, { member, conflict })
  }

  #diskOf(member: NodeId): string {
    return diskName(this.#options.members.find(member)?.incarnation ?? '')
  }
}

const CONFLICT_MESSAGE =
  'this node and another member have conflicting data histories, so they exchange no data; see aether cluster status'
