import type { DeletionClock } from '../../../base/deletion-clock.ts'
import { type Channel, encode } from '../channel.tcp.ts'
import { HEARTBEAT_MS } from '../protocol.ts'
import type { FeedUpdate } from '../replies.ts'

/** The platform's side of the feed, which provides views and receives reports. */
export type FeedSource = {
  /** Calls `listener` with the current view and after each change. Returns a function to stop. */
  watch(service: string, listener: (view: object) => void): () => void
  report(service: string, report: unknown): void
}

type View = Readonly<Record<string, unknown>>

/**
 * Sends the changed fields of a service's view. One update is in flight at a time, so a busy
 * process skips views instead of queueing them.
 */
export class FeedSender {
  readonly #channel: Channel
  readonly #clock: DeletionClock
  readonly #unwatch: () => void
  readonly #heartbeat = setInterval(() => void this.#send(), HEARTBEAT_MS).unref()
  #latest: View | undefined
  #sent: View | undefined
  #isSending = false

  constructor(channel: Channel, source: FeedSource, service: string, clock: DeletionClock) {
    this.#channel = channel
    this.#clock = clock
    this.#unwatch = source.watch(service, (view) => {
      this.#latest = view as View
      void this.#send()
    })
  }

  close(): void {
    clearInterval(this.#heartbeat)
    this.#unwatch()
  }

  async #send(): Promise<void> {
    const view = this.#latest
    if (view === undefined || this.#isSending) return
    this.#isSending = true
    const json = difference(this.#sent ?? {}, view)
    this.#sent = view
    // After a lost update the process would misread the next diff. Reconnecting resends the view.
    await this.#update(json).catch(() => this.#channel.close())
    this.#isSending = false
    if (this.#latest !== view) void this.#send()
  }

  async #update(json: FeedUpdate): Promise<void> {
    const clock = this.#clock
    const time = { wallMs: Date.now(), reachedMs: clock.reachedMs(), stampMs: clock.stampMs() }
    await this.#channel.call('feed.update', encode({ json: { ...json, time } }))
  }
}

function difference(before: View, after: View): FeedUpdate {
  const fields = Object.keys(after).filter((field) => after[field] !== undefined)
  const changed = fields
    .filter((field) => before[field] !== after[field])
    .filter((field) => JSON.stringify(before[field]) !== JSON.stringify(after[field]))
  return { fields, changed: Object.fromEntries(changed.map((field) => [field, after[field]])) }
}
