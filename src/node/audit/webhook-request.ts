import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import { fetchAs } from '../../outbound/fetch.ts'
import type { Webhook, WebhookMessage } from './webhook.ts'
import { signedHeaders } from './webhook-signature.ts'

export type DeliveryFailure = {
  readonly reason: string
  /**
   * Whether the receiver rejected this specific message. Such a message is not retried, since that
   * would only delay later messages.
   */
  readonly isFinal: boolean
}

/** Delivery timeout. Standard Webhooks recommends 15 to 30 s. */
const TIMEOUT_MS = 15_000

const FINAL_STATUSES: ReadonlySet<number> = new Set([400, 413, 422])

/** Posts a message. Honours the HTTP proxy environment variables, and does not follow redirects. */
export async function deliver(
  { url, secret }: Webhook,
  message: WebhookMessage,
  signal: AbortSignal,
): Promise<Result<void, DeliveryFailure>> {
  try {
    const response = await fetchAs('webhook', url, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        ...signedHeaders(message, secret, Date.now()),
      },
      body: message.body,
      signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
    })
    response.body?.cancel().catch(() => {})
    return outcomeOf(response.status)
  } catch (cause) {
    return err({ reason: errorMessage(cause), isFinal: false })
  }
}

function outcomeOf(status: number): Result<void, DeliveryFailure> {
  if (status >= 200 && status < 300) return ok(undefined)
  return err({ reason: `it responded with status ${status}`, isFinal: FINAL_STATUSES.has(status) })
}
