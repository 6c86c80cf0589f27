import type { PlacedProcess } from 'aether/slice'
import type { CachePlacement } from '../cache-placement.ts'

/**
 * Decides whether this process may serve the caches that it leads. It does no I/O; callers pass
 * times from a monotonic clock.
 *
 * 1. It may serve while a majority of the members has responded within `LEASE_MS` without reporting
 *    a newer table.
 * 2. It may take over another process's caches only after all members have confirmed its table, so
 *    that no writes are in flight. Former members must also have stopped serving: either they are
 *    known to have exited, or a full lease has passed.
 */
export class Leadership {
  readonly #self: string
  #table: CachePlacement | undefined
  /**
   * For each node, the send time of the last heartbeat that it acknowledged without a newer epoch.
   */
  readonly #lastHeartbeatMs = new Map<string, number>()
  readonly #confirmedEpochs = new Map<string, number>()
  /** Former members that may still act as the leader of a cache. */
  #departed: PlacedProcess[] = []
  /** Time at which all members had confirmed the table. Infinite until then. */
  #agreedMs = Number.POSITIVE_INFINITY

  constructor(self: string) {
    this.#self = self
  }

  get table(): CachePlacement | undefined {
    return this.#table
  }

  /** Adopts a newer table. Returns false if the table is not newer. */
  adopt(table: CachePlacement, nowMs: number): boolean {
    const previousTable = this.#table
    if (table.epoch <= (previousTable?.epoch ?? 0)) return false
    const isStillMember = (member: PlacedProcess) =>
      table.members.some((current) => isSameProcess(current, member))
    const removedMembers = previousTable?.members.filter((member) => !isStillMember(member)) ?? []
    this.#departed.push(...removedMembers.filter(({ node }) => node !== this.#self))
    this.#table = table
    this.#agreedMs = Number.POSITIVE_INFINITY
    this.#checkAgreement(nowMs)
    return true
  }

  /**
   * Records that `node` uses the table of this epoch, which implies that all changes it sent as an
   * earlier leader have arrived.
   */
  recordConfirmation(node: string, epoch: number, nowMs: number): void {
    this.#confirmedEpochs.set(node, epoch)
    this.#checkAgreement(nowMs)
  }

  /** Records the node's response to a heartbeat that was sent at `sentMs`. */
  recordHeartbeat(node: string, epoch: number, sentMs: number): void {
    if (epoch <= (this.#table?.epoch ?? 0)) this.#lastHeartbeatMs.set(node, sentMs)
  }

  /** Records that a former member's process has definitely exited. */
  recordExit(member: PlacedProcess): void {
    this.#departed = this.#departed.filter((former) => !isSameProcess(former, member))
  }

  get departed(): readonly PlacedProcess[] {
    return this.#departed
  }

  /** Reports whether this process may serve its caches (rule 1). */
  mayAnswer(nowMs: number): boolean {
    const members = this.#table?.members ?? []
    const reachable = members.filter(({ node }) => {
      if (node === this.#self) return true
      const heartbeatMs = this.#lastHeartbeatMs.get(node) ?? Number.NEGATIVE_INFINITY
      return heartbeatMs > nowMs - LEASE_MS
    })
    const isMember = members.some(({ node }) => node === this.#self)
    return isMember && 2 * reachable.length > members.length
  }

  /**
   * Reports whether this process may take over caches (rule 2). Also forgets the former members
   * once their leases have expired.
   */
  mayTakeOver(nowMs: number): boolean {
    const haveLeasesExpired = nowMs - this.#agreedMs >= LEASE_MS
    if (haveLeasesExpired) this.#departed = []
    const isAgreed = this.#agreedMs <= nowMs
    return isAgreed && this.#departed.length === 0 && this.mayAnswer(nowMs)
  }

  #checkAgreement(nowMs: number): void {
    const { members = [], epoch = 0 } = this.#table ?? {}
    const isAgreed = members.every(
      ({ node }) => node === this.#self || (this.#confirmedEpochs.get(node) ?? 0) >= epoch,
    )
    if (isAgreed) this.#agreedMs = Math.min(this.#agreedMs, nowMs)
  }
}

/** Lease duration. Processes send four heartbeats per lease. */
export const LEASE_MS = 1_000

function isSameProcess(a: PlacedProcess, b: PlacedProcess): boolean {
  return a.node === b.node && a.boot === b.boot
}
