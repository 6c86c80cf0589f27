/** The staging of Nexus is not supported. Its plugins learn what replaces it. */
import type { Exchange } from '../../slice/index.ts'

/** The plugins for Nexus 2 begin with the status or the profiles, that for Nexus 3 with a tag. */
const STAGING =
  /^(?:https?:\/\/[^/]*)?\/service\/(?:local\/(?:status|staging)|rest\/v1\/(?:staging|tags))(?:[/?.]|$)/i

export function isStaging({ request }: Exchange): boolean {
  return STAGING.test(request.url ?? '')
}

const TITLE =
  'Nexus staging is not supported - remove the plugin, and run aether stage run -- mvn deploy'

const DETAIL =
  'This server does not support the Nexus staging plugin. Remove the plugin or pass -DskipStaging, ' +
  'and release with: aether stage run -- mvn deploy'

/**
 * The plugin for Maven prints no refusal, but it prints the `appName` of an edition without
 * staging.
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
  } else exchange.refuse({ status: 400, title: TITLE, detail: DETAIL })
}
