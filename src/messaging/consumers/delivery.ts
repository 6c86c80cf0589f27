/** Delivery types and the retry policy shared by queues, subscriptions and consumer groups. */
import { backOffMs } from '../../base/back-off.ts'
import type { BrokerResult } from '../broker.ts'
import type { StoredRecord } from '../records/index.ts'
import type { Caller } from './long-poll.ts'

/**
 * Limit to which the backoff grows, so that a message that keeps failing is still retried several
 * times an hour. A policy whose `backoffMs` is longer keeps that delay.
 */
const BACKOFF_MS_MAX = 300_000

export type Delivery = {
  readonly record: StoredRecord
  readonly partition: number
  /** Identifies this delivery in `ack`, `nack` and `extend`. */
  readonly receipt: string
  /** Delivery attempt, starting at 1. */
  readonly attempt: number
}

export type RetryPolicy = {
  readonly ackTimeoutMs: number
  readonly maxAttempts: number
  /** Delay before the second attempt. It doubles with each further attempt. */
  readonly backoffMs: number
}

export const DEFAULT_POLICY: RetryPolicy = {
  ackTimeoutMs: 30_000,
  maxAttempts: 5,
  backoffMs: 1_000,
}

export type ReceiveRequest = {
  readonly max: number
  readonly waitMs: number
  readonly policy: RetryPolicy
  readonly isAtMostOnce: boolean
  readonly blueprint: string
  readonly caller: Caller
}

/**
 * A subscription or consumer group from which messages are received. Receipts that are malformed or
 * no longer valid are ignored without an error.
 */
export interface Consumable {
  receive(request: ReceiveRequest): Promise<BrokerResult<readonly Delivery[]>>
  ack(receipts: readonly string[]): Promise<BrokerResult<void>>
  nack(receipts: readonly string[], error: string): Promise<BrokerResult<void>>
  extend(receipts: readonly string[], ackTimeoutMs: number): void
}

export function backoffMsAfter(attempts: number, { backoffMs }: RetryPolicy): number {
  return backOffMs({ firstMs: backoffMs, maxMs: Math.max(backoffMs, BACKOFF_MS_MAX) }, attempts)
}
