import type { NodeId } from '../../base/ids.ts'
import type { Report } from '../report.ts'
import type { Duplicate } from '../wire/index.ts'
import type { MemberHealth } from './member-health.ts'

/** The second processes of members that this node has refused lately, and the log lines on them. */
export class Duplicates {
  readonly #self: NodeId
  readonly #report: Report
  readonly #refused = new Map<NodeId, { readonly host: string; readonly atMs: number }>()
  #isDuplicated = false

  constructor(self: NodeId, report: Report) {
    this.#self = self
    this.#report = report
  }

  refused({ node, host }: Duplicate, nowMs: number): void {
    const isKnown = this.list(nowMs).some((known) => known.node === node)
    if (!isKnown) this.#report('warn', REFUSED, { member: node, host })
    this.#refused.set(node, { host, atMs: nowMs })
  }

  list(nowMs: number): readonly Duplicate[] {
    return [...this.#refused]
      .filter(([, { atMs }]) => nowMs - atMs < REMEMBERED_MS)
      .map(([node, { host }]) => ({ node, host }))
  }

  /** Logs when the others begin to report a second process of this node. */
  review(health: readonly MemberHealth[]): void {
    const host = duplicateHost(this.#self, health)
    if (host !== undefined && !this.#isDuplicated) this.#report('warn', DUPLICATED, { host })
    this.#isDuplicated = host !== undefined
  }
}

/** Where a second process claims to be the member, by the reports of those that are not down. */
export function duplicateHost(id: NodeId, health: readonly MemberHealth[]): string | undefined {
  return health
    .flatMap(({ state, vitals }) => (state === 'down' ? [] : (vitals?.duplicates ?? [])))
    .find(({ node }) => node === id)?.host
}

/** Twice the time from one refusal of a process to its next. */
const REMEMBERED_MS = 15_000

const REFUSED =
  'two processes claim to be the same member: the clone (see the host field) is rejected as long as the original is responding; stop the clone'
const DUPLICATED =
  'a clone (see the host field) claims to be this node and was rejected. Stop the clone, or it will take over when the original stops'
