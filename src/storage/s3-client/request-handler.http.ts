import { NodeHttpHandler } from '@smithy/node-http-handler'
import { Transport } from '../../outbound/transport.ts'

/**
 * Timeouts per attempt. A build waits for each read, so three attempts must time out before the
 * build does. The connection timeout includes the DNS lookup, where an unresponsive name server
 * costs five seconds.
 */
const TIMEOUTS = { connectionTimeout: 8_000, socketTimeout: 15_000 }

/** Connection limit, equal to the AWS SDK's default. */
const CONNECTIONS_MAX = 50

/**
 * Request handler for the AWS SDK that selects the proxy per request, since a bucket and STS may
 * need different proxies.
 */
export class RequestHandler {
  readonly #transport = new Transport('s3', { pool: { maxSockets: CONNECTIONS_MAX } })
  readonly #handlersByProxy = new Map<string | undefined, NodeHttpHandler>()

  readonly handle: NodeHttpHandler['handle'] = async (request, options) => {
    const { protocol, hostname, port = '' } = request
    const target = new URL(`${protocol}//${hostname}:${port}`)
    try {
      return await this.#handlerFor(target).handle(request, options)
    } catch (error) {
      // The SDK decides on retries by the error's name and code, so change only the message.
      if (error instanceof Error) error.message = this.#transport.explain(target, error)
      throw error
    }
  }

  destroy(): void {
    for (const handler of this.#handlersByProxy.values()) handler.destroy()
  }

  #handlerFor(target: URL): NodeHttpHandler {
    const proxy = this.#transport.proxyFor(target)
    let handler = this.#handlersByProxy.get(proxy)
    if (handler === undefined) {
      const { http: httpAgent, https: httpsAgent } = this.#transport.agentsFor(target)
      // The SDK waits for "100 Continue" only with its own agents, so requests without a proxy use
      // the SDK's agents.
      const options = proxy === undefined ? TIMEOUTS : { ...TIMEOUTS, httpAgent, httpsAgent }
      handler = new NodeHttpHandler(options)
      this.#handlersByProxy.set(proxy, handler)
    }
    return handler
  }
}
