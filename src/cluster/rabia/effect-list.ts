import type { NodeId } from '../../base/ids.ts'
import type { Effect } from './effect.ts'
import type { Message } from './message.ts'

/** The effects of one step, in order. */
export class EffectList {
  /** Recipients of a broadcast. */
  peers: readonly NodeId[] = []
  #effects: Effect[] = []
  #deferred: Message[] = []

  push(...effects: readonly Effect[]): void {
    for (const effect of effects) this.#effects.push(effect)
  }

  send(to: readonly NodeId[], message: Message): void {
    if (to.length > 0) this.#effects.push({ kind: 'send', to, message })
  }

  broadcast(message: Message): void {
    this.release()
    this.send(this.peers, message)
  }

  /**
   * Defers a broadcast until the next `broadcast` or `release`. Two messages sent together cost
   * little more than one.
   */
  hold(message: Message): void {
    this.#deferred.push(message)
  }

  /** Broadcasts the deferred messages. */
  release(): void {
    const deferred = this.#deferred
    this.#deferred = []
    for (const message of deferred) this.send(this.peers, message)
  }

  /** Returns and clears the effects collected since the last call. */
  drain(): readonly Effect[] {
    const effects = this.#effects
    this.#effects = []
    return effects
  }
}
