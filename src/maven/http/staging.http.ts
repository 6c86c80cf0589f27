/** The staging of Nexus is not supported. Its plugins learn what replaces it. */
import type { Exchange } from '../../slice/index.ts'

/** The plugins for Nexus 2 begin with the status or the profiles, that for Nexus 3 with a tag. */
const STAGING =
  /^(?:https?:\/\/[^/]*)?\/service\/(?:local\/(?:status|staging)|rest\/v1\/(?:staging|tags))(?:[/?.]|$)/i

export function isStaging({ request }: Exchange): boolean {
  return STAGING.test(request.url ?? '')
}

/** The title is the status line, which is all that the plugins print. */
export function refuseStaging(exchange: Exchange): void {
  exchange.refuse({
    status: 410,
    title: 'No staging here - deploy with mvn deploy, then release with aether promote',
    detail:
      'Remove the staging plugin from the build, and deploy to a hosted repository for candidates. ' +
      'Release a tested version with: aether promote <group:artifact:version> --from <candidates> ' +
      '--to <releases>',
  })
}
