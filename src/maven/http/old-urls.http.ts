/** Supports the URLs of Nexus and Artifactory, so that builds need no change after a migration. */
import type { HttpHandler } from '../../slice/index.ts'
import { refusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import { acceptArtifactoryRequest } from './artifactory.http.ts'
import { refuse } from './problem.http.ts'

/** Prefixes of the legacy URLs. `/nexus` is the default context path of Nexus 2. */
export const OLD_PREFIXES = ['/nexus/', '/content/', '/artifactory/', '/service/']

const AUTHORITY = /^https?:\/\/[^/]*/i

/**
 * URL rewrites, applied in order. Nothing is decoded, and the result is validated like any other
 * URL.
 */
const REWRITES: readonly (readonly [RegExp, string])[] = [
  [/^\/nexus\/+/, '/'],
  [/^\/content\/(?:repositories|groups)\//, '/repository/'],
  [/^\/service\/local\/(?:repositories|repo_groups)\/([^/?]+)\/content\//, '/repository/$1/'],
  // Artifactory accepts properties such as `;build.number=7` after the repository name and the
  // path.
  [/^\/artifactory\/+(?:(?:list|simple)\/)?([^/;?]*)(?:;[^/?]*)?([^;?]*)[^?]*/, '/repository/$1$2'],
]

/** Rewrites a legacy request target to Aether's form. Other targets are returned unchanged. */
export function rewriteTarget(target: string): string {
  const [authority = ''] = AUTHORITY.exec(target) ?? []
  let path = target.slice(authority.length)
  for (const [pattern, replacement] of REWRITES) path = path.replace(pattern, replacement)
  return authority + path
}

/**
 * Returns a handler that rewrites legacy URLs and forwards the requests, so that the usual
 * permissions and rules apply.
 */
export function oldUrlHandler(
  repositories: Repositories,
  repositoryHandler: HttpHandler,
  serviceHandler: HttpHandler,
): HttpHandler {
  return (exchange) => {
    const { request } = exchange
    const oldPath = (request.url ?? '').replace(AUTHORITY, '')
    const rejected = acceptArtifactoryRequest(exchange, oldPath, repositories)
    if (rejected !== undefined) return refuse(exchange, rejected)
    request.url = rewriteTarget(request.url ?? '')
    const path = request.url.replace(AUTHORITY, '')
    if (path.startsWith('/repository/')) return repositoryHandler(exchange)
    if (path.startsWith('/service/')) return serviceHandler(exchange)
    return refuse(exchange, NO_SUCH_URL)
  }
}

const NO_SUCH_URL = refusal(
  'not-found',
  'Repositories are at /repository/<name>/. Legacy URLs also work: /nexus/repository/<name>/, ' +
    '/nexus/content/repositories/<name>/, /nexus/content/groups/<name>/ and /artifactory/<name>/.',
)
