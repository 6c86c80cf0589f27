/** Rejects Nexus staging, which is not supported, and points its plugins to the replacement. */
import type { Exchange } from '../../slice/index.ts'

/**
 * Staging endpoints. The Nexus 2 plugins first request the status or the profiles, and the Nexus 3
 * plugin first requests a tag.
 */
const STAGING =
  /^(?:https?:\/\/[^/]*)?\/service\/(?:local\/(?:status|staging)|rest\/v1\/(?:staging|tags))(?:[/?.]|$)/i

export function isNexusStagingRequest({ request }: Exchange): boolean {
  return STAGING.test(request.url ?? '')
}

const TITLE =
  'Nexus staging is not supported - remove the plugin, and run aether stage run -- mvn deploy'

const DETAIL =
  'This server does not support the Nexus staging plugin. Remove the plugin or pass -DskipStaging, ' +
  'and release with: aether stage run -- mvn deploy'

/**
 * A status response that carries the error message in `appName`. The Maven plugin does not print
 * error responses, but it prints the `appName` of an edition without staging.
 */
const STATUS = Buffer.from(
  `<status><data><appName>${DETAIL}</appName><version>2.0</version><apiVersion>2.0</apiVersion>` +
    '<editionLong>Aether</editionLong><editionShort>OSS</editionShort>' +
    '<state>STARTED</state></data></status>',
)

export function refuseStaging(exchange: Exchange): void {
  const { request, response } = exchange
  if (request.method === 'GET' && /\/local\/status/i.test(request.url ?? '')) {
    const headers = { 'Content-Type': 'application/xml', 'Content-Length': STATUS.length }
    response.writeHead(200, headers).end(STATUS)
  } else {
    exchange.refuse({ status: 400, title: TITLE, detail: DETAIL })
  }
}
