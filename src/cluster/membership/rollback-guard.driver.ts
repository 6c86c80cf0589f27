/**
 * Exchanges the clocks of `disk-clock.ts` with the peers. They are the first message on each
 * connection, so no data passes between nodes whose histories conflict, and both keep their copies.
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
  /** Whether all members know the channel. */
  readonly isEnabled: () => boolean
  /** Best effort. */
  readonly send: (to: NodeId, payload: Uint8Array) => void
  /** A peer has proved that the disk of this node was rolled back. */
  readonly onRolledBack: () => void
  readonly onDiskFailed: (fault: unknown) => void
  readonly report: Report
}

/** A peer whose last message fits the history of this node. */
type VerifiedPeer = {
  readonly disk: string
  /** Whether a message has arrived since its counter last advanced. */
  hasResponded: boolean
  /** The value of `#writes` at that time. */
  writes: number
}

export class RollbackGuard {
  readonly #options: RollbackGuardOptions
  readonly #verified = new Map<NodeId, VerifiedPeer>()
  /** Peers that have connected before the feature was enabled. */
  readonly #ungreeted = new Set<NodeId>()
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

  /** Checks whether a frame of another channel may be processed. */
  accepts(from: NodeId, channel: Channel): boolean {
    if (this.#isRolledBack) return false
    if (this.#verified.has(from)) return true
    if (this.conflictWith(from) !== undefined) return false
    // A disk that has sent a clock always sends one, unless it went back to before an upgrade.
    return channel === HEARTBEAT_CHANNEL || !this.#options.file.clocks.has(this.#diskOf(from))
  }

  /** Notes that this node has stored something that it must not forget. */
  noteWrite(): void {
    this.#writes++
  }

  /** Sends the clocks. Call it before anything else is sent on a new connection. */
  greet(peer: NodeId): void {
    const { file, isEnabled, send } = this.#options
    // After a crash the log may be behind the clocks, which exist only if the feature was enabled.
    if (isEnabled() || file.clocks.size > 0) {
      this.#ungreeted.delete(peer)
      send(peer, encodeClocks(file))
    } else this.#ungreeted.add(peer)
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
    if (conflict === undefined && clock && !covers(file.clocks.get(peer.disk), clock)) {
      file.remember(peer.disk, clock)
      this.greet(from)
    }
    return true
  }

  /** Advances the clock after writes, and saves what has changed. */
  tick(): void {
    for (const peer of [...this.#ungreeted]) this.greet(peer)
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
    const due = [...this.#verified].filter(([, peer]) => peer.hasResponded && peer.writes < writes)
    if (due.length === 0 && file.isSaved) return
    if (!(await file.save(due.map(([, { disk }]) => disk)))) return
    for (const [id, peer] of due) {
      peer.hasResponded = false
      peer.writes = writes
      this.greet(id)
    }
  }

  #setVerdict(member: NodeId, disk: string, conflict: HistoryConflict | undefined): void {
    const { file, report } = this.#options
    const known = this.#verified.get(member)
    if (conflict !== undefined) this.#verified.delete(member)
    else if (known?.disk === disk) known.hasResponded = true
    else this.#verified.set(member, { disk, hasResponded: true, writes: 0 })
    if (file.conflicts.get(disk) === conflict) return
    file.setConflict(disk, conflict)
    if (conflict !== undefined) report('warn', CONFLICT, { member, conflict })
  }

  #diskOf(member: NodeId): string {
    return diskName(this.#options.members.find(member)?.incarnation ?? '')
  }
}

const CONFLICT =
  'this node and another member have conflicting data histories, so they exchange no data; see aether cluster status'
