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
  readonly #pending: { readonly token: number; readonly item: Purpose }[] = []
  #lastToken = 0

  /** Whether all requested commits are durable. */
  get isDurable(): boolean {
    return this.#pending.length === 0
  }

  /** The purposes of the commits that are waiting for the disk. */
  get items(): readonly Purpose[] {
    return this.#pending.map(({ item }) => item)
  }

  /** Reports whether a matching commit is waiting for the disk. */
  awaits(matches: (item: Purpose) => boolean): boolean {
    return this.#pending.some(({ item }) => matches(item))
  }

  persist(operations: readonly EngineOperation[], version: Version | undefined, item: Purpose) {
    const token = ++this.#lastToken
    this.#pending.push({ token, item })
    this.#effects.push({ kind: 'persist', operations, token, version })
  }

  /**
   * Removes the oldest commit and returns its purpose. Returns undefined if it has another token.
   */
  persisted(token: number): Purpose | undefined {
    return this.#pending[0]?.token === token ? this.#pending.shift()?.item : undefined
  }

  /**
   * Removes the commit with this token and all later commits, and returns their purposes in order.
   */
  refused(token: number): readonly Purpose[] {
    const index = this.#pending.findIndex((pending) => pending.token === token)
    return index === -1 ? [] : this.#pending.splice(index).map(({ item }) => item)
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
