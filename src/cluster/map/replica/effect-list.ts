import type { NodeId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import type { EngineOperation, EngineRange } from '../../../storage/index.ts'
import type { ClientReply, ReplicaEffect, Role } from './effect.ts'
import type { ReplicaMessage } from './message.ts'

/**
 * Collects the effects of one step in order, and tracks the commits that are waiting for the disk.
 * `Purpose` describes what a commit is for.
 */
export class EffectList<Purpose> {
  #effects: ReplicaEffect[] = []
  readonly #pending: { readonly token: number; readonly purpose: Purpose }[] = []
  #lastToken = 0

  /** Whether all requested commits are durable. */
  get isDurable(): boolean {
    return this.#pending.length === 0
  }

  /** The purposes of the commits that are waiting for the disk. */
  get pendingCommits(): readonly Purpose[] {
    return this.#pending.map(({ purpose }) => purpose)
  }

  /** Reports whether a matching commit is waiting for the disk. */
  hasPendingCommit(matches: (purpose: Purpose) => boolean): boolean {
    return this.#pending.some(({ purpose }) => matches(purpose))
  }

  persist(operations: readonly EngineOperation[], version: Version | undefined, purpose: Purpose) {
    const token = ++this.#lastToken
    this.#pending.push({ token, purpose })
    this.#effects.push({ kind: 'persist', operations, token, version })
  }

  /**
   * Removes the oldest commit and returns its purpose. Returns undefined if it has another token.
   */
  persisted(token: number): Purpose | undefined {
    if (this.#pending[0]?.token !== token) return undefined
    return this.#pending.shift()?.purpose
  }

  /**
   * Removes the commit with this token and all later commits, and returns their purposes in order.
   */
  refused(token: number): readonly Purpose[] {
    const index = this.#pending.findIndex((pending) => pending.token === token)
    if (index === -1) return []
    return this.#pending.splice(index).map(({ purpose }) => purpose)
  }

  reply(reply: ClientReply): void {
    this.#effects.push({ kind: 'reply', ...reply })
  }

  send(to: NodeId, message: ReplicaMessage): void {
    this.#effects.push({ kind: 'send', to, message })
  }

  scan(range: EngineRange): number {
    const token = ++this.#lastToken
    this.#effects.push({ kind: 'scan', range, token })
    return token
  }

  role(role: Role, epoch: number): void {
    this.#effects.push({ kind: 'role', role, epoch })
  }

  /** Returns and clears the effects collected since the last call. */
  drain(): readonly ReplicaEffect[] {
    const effects = this.#effects
    this.#effects = []
    return effects
  }
}
