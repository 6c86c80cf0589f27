/** The URLs of Nexus and Artifactory, so that builds need no change after a migration. */
import type { HttpHandler } from '../../slice/index.ts'
import { refusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import { acceptArtifactoryRequest } from './artifactory.http.ts'
import { refuse } from './problem.http.ts'

/** The first segments of such URLs. `/nexus` is the context path that Nexus 2 has by default. */
export const OLD_PREFIXES = ['/nexus/', '/content/', '/artifactory/', '/service/']

const AUTHORITY = /^https?:\/\/[^/]*/i

/** Each is replaced in turn. Nothing is decoded: the result is checked like any other target. */
const REWRITES: readonly (readonly [RegExp, string])[] = [
  [/^\/nexus\/+/, '/'],
  [/^\/content\/(?:repositories|groups)\//, '/repository/'],
  [/^\/service\/local\/(?:repositories|repo_groups)\/([^/?]+)\/content\//, '/repository/$1/'],
  // Artifactory takes properties after the repository's name and after the path: `;build.number=7`.
  [/^\/artifactory\/+(?:(?:list|simple)\/)?([^/;?]*)(?:;[^/?]*)?([^;?]*)[^?]*/, '/repository/$1$2'],
]

/** A request target as this server names it; the same text if it is no old one. */
export function ownTarget(target: string): string {
  const [authority = ''] = AUTHORITY.exec(target) ?? []
  const path = target.slice(authority.length)
  return authority + REWRITES.reduce((text, [old, own]) => text.replace(old, own), path)
}

/** Passes a request on under its own target, so that the same rights and rules apply. */
export function oldUrlHandler(
  repositories: Repositories,
  repository: HttpHandler,
  service: HttpHandler,
): HttpHandler {
  return (exchange) => {
    const { request } = exchange
    const oldPath = (request.url ?? '').replace(AUTHORITY, '')
    const rejected = acceptArtifactoryRequest(exchange, oldPath, repositories)
    if (rejected !== undefined) return refuse(exchange, rejected)
    request.url = ownTarget(request.url ?? '')
    const path = request.url.replace(AUTHORITY, '')
    if (path.startsWith('/repository/')) return repository(exchange)
    if (path.startsWith('/service/')) return service(exchange)
    return refuse(exchange, NO_SUCH_URL)
  }
}

const NO_SUCH_URL = refusal(
  'not-found',
  'Repositories are at /repository/<name>/. Legacy URLs also work: /nexus/repository/<name>/, ' +
    '/nexus/content/repositories/<name>/, /nexus/content/groups/<name>/ and /artifactory/<name>/.',
)
