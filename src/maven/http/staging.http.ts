/** The staging of Nexus is not supported. Its plugins learn what replaces it. */
import type { Exchange } from '../../slice/index.ts'

/** The plugins for Nexus 2 begin with the status or the profiles, that for Nexus 3 with a tag. */
const STAGING =
  /^(?:https?:\/\/[^/]*)?\/service\/(?:local\/(?:status|staging)|rest\/v1\/(?:staging|tags))(?:[/?.]|$)/i

export function isStaging({ request }: Exchange): boolean {
  return STAGING.test(request.url ?? '')
}

const TITLE = 'No staging here - deploy with mvn deploy, then release with aether promote'

const DETAIL =
  'This server has no staging. Remove the staging plugin, deploy to a repository for candidates, ' +
  'and release with: aether promote GROUP:ARTIFACT:VERSION --from candidates --to releases'

/** The plugin for Maven prints a server's words only from a 400 with this document. */
const NEXUS_ERROR = Buffer.from(
  `<nexus-error><errors><error><id>*</id><msg>${DETAIL}</msg></error></errors></nexus-error>`,
)

export function refuseStaging(exchange: Exchange): void {
  if (exchange.request.method === 'GET') {
    const headers = { 'Content-Type': 'application/xml', 'Content-Length': NEXUS_ERROR.length }
    exchange.response.writeHead(400, TITLE, headers).end(NEXUS_ERROR)
  } else exchange.refuse({ status: 400, title: TITLE, detail: DETAIL })
}
