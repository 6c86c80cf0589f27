/** HMAC signatures for webhook requests (Standard Webhooks 1.0). */
import { createHmac, randomBytes } from 'node:crypto'
import type { WebhookMessage } from './webhook.ts'

const SECRET_PREFIX = 'whsec_'

export function newSecret(): string {
  return SECRET_PREFIX + randomBytes(32).toString('base64')
}

/**
 * Returns the signature headers. `nowMs` is the time of the delivery attempt, not of the event,
 * because receivers reject old signatures as replays.
 */
export function signedHeaders(
  { id, body }: WebhookMessage,
  secret: string,
  nowMs: number,
): Record<string, string> {
  const timestamp = String(Math.floor(nowMs / 1_000))
  const key = Buffer.from(secret.slice(SECRET_PREFIX.length), 'base64')
  const signature = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')
  return {
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': `v1,${signature}`,
  }
}
