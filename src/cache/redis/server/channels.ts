import { utf8 } from '../../../base/bytes.ts'
import { type Span, spanOf } from '../../engine.ts'
import type { KeyEvent, KeyEvents } from '../../named-cache.ts'
import { spaceOf } from '../../settings.ts'
import { compileGlob } from '../glob.ts'
import { copyOf } from '../values.ts'

/**
 * Returns the database whose primary holds a channel's subscribers. A keyspace notification channel
 * belongs to the database that it reports on, and every other channel to database 0.
 */
export function databaseOf(channel: string): string {
  return /^__key(?:event|space)@([\w.-]+)__:/.exec(channel)?.[1] ?? '0'
}

function channelOf(cache: string, event: KeyEvent): string {
  const database = cache.slice(cache.indexOf('/') + 1)
  return `__keyevent@${database}__:${event}`
}

/** The part of a client that pub/sub needs. */
type Subscriber = Readonly<Record<ChannelKind | 'patterns', ReadonlySet<string>>> & {
  readonly space: string
  readonly isSubscribed: boolean
  deliver(head: readonly string[], message: Span): void
}

/** A subscriber, and the reply elements that precede the message. */
type Receiver = readonly [client: Subscriber, head: readonly string[]]

export type ChannelKind = 'channels' | 'shardChannels'

/** A message that is held back until the script or command that caused it has finished. */
type HeldMessage = { readonly deliver: () => void; readonly isUndoable: boolean }

/** The subscriptions of all clients. Each blueprint has its own channel namespace. */
export class Channels implements KeyEvents {
  readonly #clients = new Set<Subscriber>()
  /** Whether a cache's key event has subscribers. Cleared when any subscription changes. */
  readonly #subscribedEvents = new Map<KeyEvent, Map<string, boolean>>()
  #heldMessages: HeldMessage[] | undefined

  /** Records a client's current subscriptions. Must be called whenever they change. */
  update(client: Subscriber): void {
    if (client.isSubscribed) this.#clients.add(client)
    else this.#clients.delete(client)
    this.#subscribedEvents.clear()
  }

  delete(client: Subscriber): void {
    if (this.#clients.delete(client)) this.#subscribedEvents.clear()
  }

  /** Holds back all messages until `release`. */
  hold(): void {
    this.#heldMessages = []
  }

  /** Delivers the held messages. After a rollback, drops the messages about the undone changes. */
  release(outcome: 'committed' | 'rolled-back'): void {
    const messages = this.#heldMessages ?? []
    this.#heldMessages = undefined
    for (const { deliver, isUndoable } of messages) {
      if (outcome === 'committed' || !isUndoable) deliver()
    }
  }

  hasSubscribers(cache: string, event: KeyEvent): boolean {
    if (this.#clients.size === 0) return false
    const cached = this.#subscribedEvents.get(event)?.get(cache)
    if (cached !== undefined) return cached
    const hasReceivers = this.#eventReceivers(cache, event).length > 0
    const byCache = this.#subscribedEvents.get(event) ?? new Map<string, boolean>()
    byCache.set(cache, hasReceivers)
    this.#subscribedEvents.set(event, byCache)
    return hasReceivers
  }

  publish(cache: string, event: KeyEvent, key: Span): void {
    this.#deliver(this.#eventReceivers(cache, event), key, { isUndoable: event !== 'expired' })
  }

  /** Delivers a client's message, and returns the number of receivers. */
  send(space: string, channel: string, message: Span, isSharded: boolean): number {
    const receivers = this.#receivers(space, channel, isSharded ? 'shardChannels' : 'channels')
    this.#deliver(receivers, message, { isUndoable: true })
    return receivers.length
  }

  names(space: string, pattern: Span | undefined, kind: ChannelKind): readonly string[] {
    const names = new Set(this.#subscribersIn(space).flatMap((client) => [...client[kind]]))
    const matches = pattern === undefined ? () => true : compileGlob(pattern)
    return [...names].filter((name) => matches(utf8(name)))
  }

  countOf(space: string, channel: string, kind: ChannelKind): number {
    return this.#subscribersIn(space).filter((client) => client[kind].has(channel)).length
  }

  patternCount(space: string): number {
    return new Set(this.#subscribersIn(space).flatMap(({ patterns }) => [...patterns])).size
  }

  #eventReceivers(cache: string, event: KeyEvent): readonly Receiver[] {
    return this.#receivers(spaceOf(cache), channelOf(cache, event), 'channels')
  }

  #receivers(space: string, channel: string, kind: ChannelKind): readonly Receiver[] {
    const isSharded = kind === 'shardChannels'
    const receivers: Receiver[] = []
    const name = utf8(channel)
    for (const client of this.#subscribersIn(space)) {
      if (client[kind].has(channel)) {
        receivers.push([client, [isSharded ? 'smessage' : 'message', channel]])
      }
      if (isSharded) continue
      for (const pattern of client.patterns) {
        const matches = compileGlob(spanOf(utf8(pattern)))
        if (matches(name)) receivers.push([client, ['pmessage', pattern, channel]])
      }
    }
    return receivers
  }

  #deliver(
    receivers: readonly Receiver[],
    message: Span,
    { isUndoable }: { readonly isUndoable: boolean },
  ): void {
    if (receivers.length === 0) return
    const payload = this.#heldMessages === undefined ? message : spanOf(copyOf(message))
    const deliver = () => {
      for (const [client, head] of receivers) client.deliver(head, payload)
    }
    if (this.#heldMessages === undefined) deliver()
    else this.#heldMessages.push({ deliver, isUndoable })
  }

  #subscribersIn(space: string): Subscriber[] {
    return [...this.#clients].filter((client) => client.space === space)
  }
}
