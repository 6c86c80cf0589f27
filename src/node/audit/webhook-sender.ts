import { setTimeout as sleep } from 'node:timers/promises'
import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { Result } from '../../base/result.ts'
import type { Log } from '../../slice/index.ts'
import type { Webhook, WebhookMessage } from './webhook.ts'
import type { Attempt, Queued, WebhookQueue } from './webhook-queue.ts'
import type { DeliveryFailure } from './webhook-request.ts'

export type WebhookSenderOptions = {
  readonly webhook: Webhook
  readonly queue: WebhookQueue
  readonly deliver: (message: WebhookMessage) => Promise<Result<void, DeliveryFailure>>
  /** Whether this node is the one that sends. */
  readonly isLeader: () => boolean
  readonly clock: DeletionClock
  readonly log: Log
  readonly signal: AbortSignal
}

const POLL_INTERVAL_MS = 500
const BACK_OFF_MS_MIN = 1_000
const BACK_OFF_MS_MAX = 5 * 60_000

/** A receiver may be down over a weekend. This also bounds the queue. */
const EXPIRY_MS = 3 * 24 * 60 * 60_000

const FAILED = 'a webhook was not delivered'
const DROPPED = 'messages of a webhook were dropped: its receiver has not taken them in three days'

/** Sends a webhook's messages in order and at least once, until `signal` aborts. */
export async function runSender(options: WebhookSenderOptions): Promise<void> {
  const { queue, isLeader, signal } = options
  let backOffMs = 0
  while (!signal.aborted) {
    const head = isLeader() ? await queue.head() : undefined
    let delayMs = POLL_INTERVAL_MS
    if (head?.ok && head.value.length > 0) {
      const hasFailed = !(await sendPage(head.value, options))
      backOffMs = hasFailed ? Math.min(2 * backOffMs || BACK_OFF_MS_MIN, BACK_OFF_MS_MAX) : 0
      delayMs = backOffMs
    }
    await sleep(delayMs, undefined, { signal, ref: false }).catch(() => {})
  }
}

/** Stops at the first message that has to be repeated; resolves with whether there was none. */
async function sendPage(page: readonly Queued[], options: WebhookSenderOptions): Promise<boolean> {
  const { webhook, queue, deliver, isLeader, clock, log, signal } = options
  const done = page.filter(({ timeMs }) => clock.reachedMs() - timeMs > EXPIRY_MS)
  if (done.length > 0) log.warn({ webhook: webhook.name, count: done.length }, DROPPED)
  let attempt: Attempt | undefined
  for (const queued of page.slice(done.length)) {
    if (queued.message === undefined || !isLeader()) break
    const delivered = await deliver(queued.message)
    if (signal.aborted && !delivered.ok) break
    const failure = delivered.ok ? undefined : delivered.error
    attempt = { timeMs: Date.now(), error: failure?.reason }
    if (failure !== undefined) log.warn({ webhook: webhook.name, ...failure }, FAILED)
    if (failure?.isFinal === false) break
    done.push(queued)
  }
  const isSettled =
    (done.length > 0 || attempt !== undefined) && (await queue.settle(done, attempt))
  return isSettled && done.length === page.length
}
