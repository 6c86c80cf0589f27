import { utf8 } from '../../../base/bytes.ts'
import { type Span, spanOf } from '../../engine.ts'
import type { KeyEvent, KeyEvents } from '../../named-cache.ts'
import { spaceOf } from '../../settings.ts'
import { globOf } from '../glob.ts'
import { copyOf } from '../values.ts'

/**
 * The database whose leader has all who listen to a channel. Messages about the entries of a
 * database are its own.
 */
export function databaseOf(channel: string): string {
  return /^__key(?:event|space)@([\w.-]+)__:/.exec(channel)?.[1] ?? '0'
}

function channelOf(cache: string, event: KeyEvent): string {
  return `__keyevent@${cache.slice(cache.indexOf('/') + 1)}__:${event}`
}

/** A subscriber, and what comes before the message. */
/** A client, as far as its subscriptions go. */
type Subscriber = Readonly<Record<Kind | 'patterns', ReadonlySet<string>>> & {
  readonly space: string
  readonly isSubscribed: boolean
  deliver(head: readonly string[], message: Span): void
}

type Receiver = readonly [client: Subscriber, head: readonly string[]]

export type Kind = 'channels' | 'shardChannels'

/** A message that leaves when its script has ended. */
type Held = { readonly deliver: () => void; readonly isUndoable: boolean }

/** The subscriptions of all clients. Each blueprint has channels of its own. */
export class Channels implements KeyEvents {
  readonly #clients = new Set<Subscriber>()
  /** By event and cache, whether it has subscribers; forgotten when subscriptions change. */
  readonly #heard = new Map<KeyEvent, Map<string, boolean>>()
  #held: Held[] | undefined

  /** Call it whenever the subscriptions of a client have changed. */
  update(client: Subscriber): void {
    if (client.isSubscribed) this.#clients.add(client)
    else this.#clients.delete(client)
    this.#heard.clear()
  }

  delete(client: Subscriber): void {
    if (this.#clients.delete(client)) this.#heard.clear()
  }

  /** Keeps messages back until `release`. */
  hold(): void {
    this.#held = []
  }

  /** Sends the messages that were kept back, but not those about changes that were undone. */
  release(isUndone: boolean): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const { deliver, isUndoable } of held) if (!isUndone || !isUndoable) deliver()
  }

  hasSubscribers(cache: string, event: KeyEvent): boolean {
    if (this.#clients.size === 0) return false
    const known = this.#heard.get(event)?.get(cache)
    if (known !== undefined) return known
    const isHeard = this.#receivers(spaceOf(cache), channelOf(cache, event), false).length > 0
    this.#heard.set(event, (this.#heard.get(event) ?? new Map()).set(cache, isHeard))
    return isHeard
  }

  publish(cache: string, event: KeyEvent, key: Span): void {
    const receivers = this.#receivers(spaceOf(cache), channelOf(cache, event), false)
    this.#deliver(receivers, key, event !== 'expired')
  }

  /** Sends the message of a client. Returns how many get it. */
  send(space: string, channel: string, message: Span, isSharded: boolean): number {
    const receivers = this.#receivers(space, channel, isSharded)
    this.#deliver(receivers, message, true)
    return receivers.length
  }

  names(space: string, pattern: Span | undefined, kind: Kind): readonly string[] {
    const names = new Set(this.#in(space).flatMap((client) => [...client[kind]]))
    const matches = pattern === undefined ? () => true : globOf(pattern)
    return [...names].filter((name) => matches(utf8(name)))
  }

  countOf(space: string, channel: string, kind: Kind): number {
    return this.#in(space).filter((client) => client[kind].has(channel)).length
  }

  patternCount(space: string): number {
    return new Set(this.#in(space).flatMap(({ patterns }) => [...patterns])).size
  }

  #receivers(space: string, channel: string, isSharded: boolean): readonly Receiver[] {
    const receivers: Receiver[] = []
    const name = utf8(channel)
    for (const client of this.#in(space)) {
      if (client[isSharded ? 'shardChannels' : 'channels'].has(channel)) {
        receivers.push([client, [isSharded ? 'smessage' : 'message', channel]])
      }
      for (const pattern of isSharded ? [] : client.patterns) {
        if (!globOf(spanOf(utf8(pattern)))(name)) continue
        receivers.push([client, ['pmessage', pattern, channel]])
      }
    }
    return receivers
  }

  #deliver(receivers: readonly Receiver[], message: Span, isUndoable: boolean): void {
    if (receivers.length === 0) return
    const kept = this.#held === undefined ? message : spanOf(copyOf(message))
    const deliver = () => {
      for (const [client, head] of receivers) client.deliver(head, kept)
    }
    if (this.#held === undefined) deliver()
    else this.#held.push({ deliver, isUndoable })
  }

  #in(space: string): Subscriber[] {
    return [...this.#clients].filter((client) => client.space === space)
  }
}
