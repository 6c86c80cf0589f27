import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { API_ROOT } from '../../../api-types/endpoint.ts'
import { getInstanceMetrics, listMetricsTargets } from '../../../api-types/instance-metrics.ts'
import { err, ok } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import type { ClusterAdmin } from '../../../cluster/membership/index.ts'
import { Transport } from '../../../outbound/transport.ts'
import { type MetricsTarget, metricsTargetsOf } from '../../../platform/index.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import type { Exchange } from '../../../slice/index.ts'
import { type ApiRefusal, notFound } from '../api-refusal.ts'
import { type Route, rawRoute, route } from '../route.ts'

/**
 * Time limit of a scrape. It is rarely reached, since Prometheus by default disconnects after 10
 * seconds.
 */
const SCRAPE_TIMEOUT_MS = 60_000

/**
 * Media types of the Prometheus formats. Any other response is sent as plain text, so that an
 * application cannot serve a page from the console's origin.
 */
const METRICS_TYPE =
  /^(?:text\/plain|application\/openmetrics-text|application\/vnd\.google\.protobuf)(?:;[^,]*)?$/i

/**
 * Error for anonymous requests. Anonymous users may have permission to read artifacts, but not the
 * data of applications.
 */
const TOKEN_REQUIRED: ApiRefusal = {
  problem: {
    status: 401,
    title: 'Unauthorized',
    detail: 'The metrics of instances require a token.',
    next: 'aether token create prometheus --role read',
  },
  headers: { 'WWW-Authenticate': 'Basic' },
}

/** Returns the routes through which Prometheus discovers and scrapes this node's instances. */
export function instanceMetricsRoutes(
  platform: Platform,
  members: Pick<ClusterAdmin, 'status'>,
): Route[] {
  const targets = () => metricsTargetsOf(platform.own(), platform.state.records)
  return [
    route(listMetricsTargets, ({ principal, exchange }) => {
      if (principal.isAnonymous) return err(TOKEN_REQUIRED)
      // Use the `Host` header as the target: Prometheus has just reached this node at that address.
      const address = exchange.request.headers.host ?? ''
      const node = members.status().self
      const groups = targets().map(({ instance, blueprint, slice, environment }) => {
        const path = `${API_ROOT}${listMetricsTargets.path}/${instance}`
        const labels = { __metrics_path__: path, instance, blueprint, slice, environment, node }
        return { targets: [address], labels }
      })
      return ok(groups)
    }),

    rawRoute(getInstanceMetrics, ({ params: { id }, principal, exchange }) => {
      if (principal.isAnonymous) return TOKEN_REQUIRED
      const target = targets().find(({ instance }) => instance === id)
      if (target !== undefined) return scrape(target, exchange)
      return notFound(`This node has no running instance '${id}' with a metrics path.`)
    }),
  ]
}

/** Streams an instance's metrics to the client. The client's token is not passed on. */
async function scrape(
  target: MetricsTarget,
  { request, response }: Exchange,
): Promise<ApiRefusal | undefined> {
  const { accept = '*/*', 'accept-encoding': encodings = 'identity' } = request.headers
  // Without environment variables, the transport uses no proxy.
  const outgoing = new Transport('upstream', { env: {} }).request(
    `http://127.0.0.1:${target.port}${target.path}`,
    {
      headers: { Accept: accept, 'Accept-Encoding': encodings },
      signal: AbortSignal.timeout(SCRAPE_TIMEOUT_MS),
    },
  )
  response.once('close', () => outgoing.destroy())
  // Errors after the response has begun are reported by the pipeline.
  outgoing.on('error', () => {})
  let scraped: IncomingMessage
  try {
    const [first] = await once(outgoing.end(), 'response')
    scraped = first
  } catch (cause) {
    return scrapeFailure(target, `failed: ${errorMessage(cause)}`)
  }
  if (scraped.statusCode !== 200) return scrapeFailure(target, `returned ${scraped.statusCode}`)
  const { 'content-type': type = '', 'content-encoding': encoding } = scraped.headers
  response.setHeader('Content-Type', METRICS_TYPE.test(type) ? type : 'text/plain')
  response.setHeader('X-Content-Type-Options', 'nosniff')
  if (encoding !== undefined) response.setHeader('Content-Encoding', encoding)
  // A failure destroys the connection, so the client does not take a partial response as complete.
  await pipeline(scraped, response).catch(() => {})
  return undefined
}

/** Returns a 424. A 502 would count as an error of the node, and trigger the node's alerts. */
function scrapeFailure({ instance, path }: MetricsTarget, outcome: string): ApiRefusal {
  const detail = `GET ${path} on ${instance} ${outcome}.`
  return { problem: { status: 424, title: 'Failed dependency', detail } }
}
