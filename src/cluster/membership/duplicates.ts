import type { NodeId } from '../../base/ids.ts'
import type { Report } from '../report.ts'
import type { Duplicate } from '../wire/index.ts'
import type { MemberHealth } from './member-health.ts'

/** Tracks and logs the duplicate member processes (clones) that this node has recently rejected. */
export class Duplicates {
  readonly #self: NodeId
  readonly #report: Report
  readonly #lastRejections = new Map<NodeId, { readonly host: string; readonly atMs: number }>()
  #isDuplicated = false

  constructor(self: NodeId, report: Report) {
    this.#self = self
    this.#report = report
  }

  recordRejection({ node, host }: Duplicate, nowMs: number): void {
    const isLogged = this.list(nowMs).some((duplicate) => duplicate.node === node)
    if (!isLogged) this.#report('warn', CLONE_REJECTED_MESSAGE, { member: node, host })
    this.#lastRejections.set(node, { host, atMs: nowMs })
  }

  list(nowMs: number): readonly Duplicate[] {
    return [...this.#lastRejections]
      .filter(([, { atMs }]) => nowMs - atMs < REMEMBERED_MS)
      .map(([node, { host }]) => ({ node, host }))
  }

  /** Logs a warning when other members start reporting a duplicate of this node. */
  warnIfCloned(health: readonly MemberHealth[]): void {
    const host = duplicateHost(this.#self, health)
    if (host !== undefined && !this.#isDuplicated)
      this.#report('warn', SELF_CLONED_MESSAGE, { host })
    this.#isDuplicated = host !== undefined
  }
}

/** Returns the host of a duplicate of the member, as reported by members that are not down. */
export function duplicateHost(id: NodeId, health: readonly MemberHealth[]): string | undefined {
  return health
    .flatMap(({ state, vitals }) => (state === 'down' ? [] : (vitals?.duplicates ?? [])))
    .find(({ node }) => node === id)?.host
}

/** Time for which a duplicate is remembered: twice the interval between its connection attempts. */
const REMEMBERED_MS = 15_000

export const CLONE_REJECTED_MESSAGE =
  'two processes claim to be the same member: the clone (see the host field) is rejected as long as the original is responding; stop the clone'
export const SELF_CLONED_MESSAGE =
  'a clone (see the host field) claims to be this node and was rejected. Stop the clone, or it will take over when the original stops'
