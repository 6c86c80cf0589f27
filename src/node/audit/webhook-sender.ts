import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Log } from '../../slice/index.ts'
import type { Webhook } from './webhook.ts'
import type { DeliveryAttempt, QueuedMessage, WebhookQueue } from './webhook-queue.ts'
import { deliver } from './webhook-request.ts'

export type WebhookSenderOptions = {
  readonly webhook: Webhook
  readonly queue: WebhookQueue
  /** Reports whether this node is the leader. Only the leader sends messages. */
  readonly isLeader: () => boolean
  readonly clock: DeletionClock
  readonly log: Log
  readonly jobs: Jobs
}

const POLL_INTERVAL_MS = 500
const BACK_OFF = { firstMs: 1_000, maxMs: 5 * 60_000 }

/**
 * Message lifetime, long enough for a receiver that is down over a weekend. Also bounds the queue.
 */
const EXPIRY_MS = 3 * 24 * 60 * 60_000

const FAILED = 'a webhook was not delivered'
const DROPPED = 'webhook messages were dropped: the receiver did not accept them within three days'

/**
 * Starts a job that delivers a webhook's messages in order. A message is retried until the receiver
 * accepts it or rejects it permanently, or until it expires. It may be delivered more than once.
 */
export function startSender(options: WebhookSenderOptions): Job {
  const { webhook, queue, isLeader, jobs } = options
  const job: Job = jobs.add({
    name: `webhook/${webhook.name}`,
    intervalMs: POLL_INTERVAL_MS,
    backOff: BACK_OFF,
    async run(signal) {
      if (!isLeader()) return undefined
      const head = await queue.head()
      if (!head.ok || head.value.length === 0) return head
      // The queue may have more pages, so run again without waiting for the poll interval.
      job.wake()
      return sendPage(head.value, options, signal)
    },
  })
  return job.start(0)
}

/** Delivers a page of messages. Stops with an error at the first message that must be retried. */
async function sendPage(
  page: readonly QueuedMessage[],
  options: WebhookSenderOptions,
  signal: AbortSignal,
): Promise<Result<void, { readonly reason: string }>> {
  const { webhook, queue, isLeader, clock, log } = options
  // The page is sorted oldest first, so the expired messages are at its start.
  const expired = page.filter(({ timeMs }) => clock.reachedMs() - timeMs > EXPIRY_MS)
  if (expired.length > 0) log.warn({ webhook: webhook.name, count: expired.length }, DROPPED)
  const done = [...expired]
  let attempt: DeliveryAttempt | undefined
  for (const queued of page.slice(expired.length)) {
    if (queued.message === undefined || !isLeader()) break
    const delivered = await deliver(webhook, queued.message, signal)
    if (signal.aborted && !delivered.ok) break
    const failure = delivered.ok ? undefined : delivered.error
    attempt = { timeMs: Date.now(), error: failure?.reason }
    if (failure !== undefined) {
      log.warn({ webhook: webhook.name, ...failure }, FAILED)
      if (!failure.isFinal) break
    }
    done.push(queued)
  }
  const hasUpdates = done.length > 0 || attempt !== undefined
  const isSettled = hasUpdates && (await queue.settle(done, attempt))
  if (isSettled && done.length === page.length) return ok(undefined)
  return err({ reason: attempt?.error ?? 'this node cannot process the queue right now' })
}
