import type { Result } from '../../base/result.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { sendJson } from '../http/json.ts'
import { type ApiRefusal, methodNotAllowed } from './api-refusal.ts'
import { decodedKey } from './client-write.ts'
import { type RepositoryRefusal, refusalOf } from './repository-api.ts'

type Answer = Promise<Result<unknown, RepositoryRefusal>>

/** What the repository's slice knows of the sources of artifacts. */
export type SourceClient = {
  /** Where `groupId:artifactId:version` comes from, for who resolves it through `repository`. */
  readonly explain: (repository: string, artifact: string) => Answer
  /** Has `groupId:artifactId` looked for anew. */
  readonly refresh: (artifact: string) => Answer
}

/** Answers `GET <g:a:v>/source?repository=public`, for readers, and `POST <g:a>/refresh`, for those who may deploy. */
export async function serveArtifact(
  exchange: Exchange,
  path: string,
  sources: SourceClient,
): Promise<ApiRefusal | undefined> {
  const { request, response, principal } = exchange
  const { pathname, searchParams } = new URL(path, 'http://artifacts')
  const [, encoded = '', what = ''] = pathname.split('/')
  const artifact = decodedKey(encoded)
  if (!artifact.ok) return artifact.error
  const isRefresh = what === 'refresh'
  if (!principal.may(isRefresh ? 'deploy' : 'read')) return challengeOf(principal)
  const method = request.method === 'HEAD' ? 'GET' : request.method
  if (method !== (isRefresh ? 'POST' : 'GET')) return methodNotAllowed(isRefresh ? 'POST' : 'GET')
  const answer = isRefresh
    ? await sources.refresh(artifact.value)
    : await sources.explain(searchParams.get('repository') ?? 'public', artifact.value)
  if (!answer.ok) return refusalOf(answer.error)
  const shown = isRefresh ? { artifact: artifact.value } : (answer.value as object)
  sendJson(response, 200, shown, request.method)
  return undefined
}
