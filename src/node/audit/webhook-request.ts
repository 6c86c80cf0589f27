import { Agent as HttpAgent, request as httpRequest } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import { err, ok, type Result } from '../../base/result.ts'
import type { Webhook, WebhookMessage } from './webhook.ts'
import { signedHeaders } from './webhook-signature.ts'

export type DeliveryFailure = {
  readonly reason: string
  /** The receiver refuses this very message, so repeating it would only hold up the next ones. */
  readonly isFinal: boolean
}

/** Standard Webhooks recommends 15 to 30 s. */
const TIMEOUT_MS = 15_000

const FINAL_STATUSES: ReadonlySet<number> = new Set([400, 413, 422])

/** Posts a message, through the HTTP proxy of the usual variables. Follows no redirect. */
export function deliver(
  { url, secret }: Webhook,
  message: WebhookMessage,
  signal: AbortSignal,
): Promise<Result<void, DeliveryFailure>> {
  const isSecure = new URL(url).protocol === 'https:'
  const timeout = AbortSignal.timeout(TIMEOUT_MS)
  return new Promise((resolve) => {
    const fail = ({ message: cause }: Error) => {
      const reason = timeout.aborted ? `no answer within ${TIMEOUT_MS / 1_000} s` : cause
      resolve(err({ reason: reason || 'the connection failed', isFinal: false }))
    }
    const options = {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        'user-agent': 'Aether',
        ...signedHeaders(message, secret, Date.now()),
      },
      signal: AbortSignal.any([signal, timeout]),
    }
    // A request that waits for the tunnel of an HTTP proxy does not report its abort.
    options.signal.addEventListener('abort', () => fail(options.signal.reason), { once: true })
    try {
      const agent = new (isSecure ? HttpsAgent : HttpAgent)({
        proxyEnv: process.env,
        timeout: TIMEOUT_MS,
      })
      const request = (isSecure ? httpsRequest : httpRequest)(url, { ...options, agent })
      request.on('error', fail)
      request.on('response', (response) => {
        resolve(outcomeOf(response.statusCode ?? 0))
        response.destroy()
      })
      request.end(message.body)
    } catch {
      // The text of that error has the proxy's password.
      fail(new Error('HTTP_PROXY or HTTPS_PROXY is not like http://proxy:3128'))
    }
  })
}

function outcomeOf(status: number): Result<void, DeliveryFailure> {
  if (status >= 200 && status < 300) return ok(undefined)
  return err({ reason: `it answers ${status}`, isFinal: FINAL_STATUSES.has(status) })
}
