import type { PlacedProcess } from 'aether/slice'
import type { CachePlacement } from '../cache-placement.ts'

/**
 * Whether this process may answer for the caches that it leads. Pure; times are of any clock that
 * never goes back.
 *
 * 1. It has heard from a majority of the members within `LEASE_MS`, and none of them knew a newer
 *    table.
 * 2. What another process led before it takes over only when all members have confirmed its table,
 *    so that nothing is under way any more, and when those that have left the table answer nothing
 *    any more: they are known to have ended, or a lease has passed.
 */
export class Leadership {
  readonly #self: string
  #table: CachePlacement | undefined
  /**
   * For each node, when the last heartbeat was sent that it has answered without knowing better.
   */
  readonly #heardMs = new Map<string, number>()
  readonly #confirmed = new Map<string, number>()
  /** Former members that may still believe to lead a cache. */
  #departed: PlacedProcess[] = []
  /** Since when all members have confirmed the table. */
  #agreedMs = Number.POSITIVE_INFINITY

  constructor(self: string) {
    this.#self = self
  }

  get table(): CachePlacement | undefined {
    return this.#table
  }

  /** False for one that is not newer. */
  adopt(table: CachePlacement, nowMs: number): boolean {
    const before = this.#table
    if (table.epoch <= (before?.epoch ?? 0)) return false
    const isThere = (member: PlacedProcess) => table.members.some((it) => isSame(it, member))
    const gone = before?.members.filter((member) => !isThere(member)) ?? []
    this.#departed.push(...gone.filter(({ node }) => node !== this.#self))
    this.#table = table
    this.#agreedMs = Number.POSITIVE_INFINITY
    this.#agree(nowMs)
    return true
  }

  /**
   * The process of `node` uses the table of this epoch; all that it has sent as a leader before has
   * arrived.
   */
  confirmed(node: string, epoch: number, nowMs: number): void {
    this.#confirmed.set(node, epoch)
    this.#agree(nowMs)
  }

  /** The node has answered a heartbeat that was sent at `askedMs`. */
  heard(node: string, epoch: number, askedMs: number): void {
    if (epoch <= (this.#table?.epoch ?? 0)) this.#heardMs.set(node, askedMs)
  }

  /** The process has certainly ended. */
  ended(member: PlacedProcess): void {
    this.#departed = this.#departed.filter((it) => !isSame(it, member))
  }

  get departed(): readonly PlacedProcess[] {
    return this.#departed
  }

  mayAnswer(nowMs: number): boolean {
    const members = this.#table?.members ?? []
    const heard = members.filter(({ node }) => {
      return (
        node === this.#self ||
        (this.#heardMs.get(node) ?? Number.NEGATIVE_INFINITY) > nowMs - LEASE_MS
      )
    })
    const isMember = members.some(({ node }) => node === this.#self)
    return isMember && 2 * heard.length > members.length
  }

  mayTakeOver(nowMs: number): boolean {
    if (nowMs - this.#agreedMs >= LEASE_MS) this.#departed = []
    return this.#agreedMs <= nowMs && this.#departed.length === 0 && this.mayAnswer(nowMs)
  }

  #agree(nowMs: number): void {
    const { members = [], epoch = 0 } = this.#table ?? {}
    const isAgreed = members.every(
      ({ node }) => node === this.#self || (this.#confirmed.get(node) ?? 0) >= epoch,
    )
    if (isAgreed) this.#agreedMs = Math.min(this.#agreedMs, nowMs)
  }
}

/** Processes ask each other four times as often. */
export const LEASE_MS = 1_000

function isSame(a: PlacedProcess, b: PlacedProcess): boolean {
  return a.node === b.node && a.boot === b.boot
}
