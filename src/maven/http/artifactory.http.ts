/** Compatibility for JFrog's build plugins and CLI on the URLs under `/artifactory/`. */
import type { IncomingMessage } from 'node:http'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import { mediaTypeOf } from '../model/media-type.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

const ARTIFACTORY = /^\/artifactory\//
const API = /^\/artifactory\/+api(?:\/+([^?]*)|\?|$)/

/**
 * Requests that arrived under `/artifactory/`. They are tracked here because their URL is rewritten
 * before the response is sent.
 */
const artifactoryRequests = new WeakSet<IncomingMessage>()

export function isArtifactoryRequest({ request }: Exchange): boolean {
  return artifactoryRequests.has(request)
}

/**
 * Marks a request whose `path` is under `/artifactory/`, or rejects it if it uses an unsupported
 * feature.
 */
export function acceptArtifactoryRequest(
  { request, principal }: Exchange,
  path: string,
  repositories: Repositories,
): Refusal | undefined {
  if (!ARTIFACTORY.test(path)) return undefined
  const api = API.exec(path)
  // A repository that is named `api` takes precedence over the API paths.
  if (api !== null && !repositories.find('api').ok) {
    return maySomewhere(principal, 'read') ? unsupportedApi(api[1] ?? '') : forbidden()
  }
  if (request.headers['x-explode-archive'] === 'true') return NO_EXPLODE
  artifactoryRequests.add(request)
  return undefined
}

const NO_EXPLODE = refusal(
  'invalid',
  'X-Explode-Archive is not supported. Extract the archive, and upload its files.',
)

/** Advice for unsupported API calls, by the start of the path under `api/`. */
const ALTERNATIVES: readonly (readonly [RegExp, string])[] = [
  [
    /^build\b/,
    "Build info is not stored. Set publishBuildInfo to false in JFrog's plugin, and remove 'jf rt build-publish'.",
  ],
  [/^system\b/, 'To check the server, request /health/ready.'],
  [
    /^search\b/,
    'To search, request /service/rest/v1/search. To download a file, request /artifactory/<repository>/<path>.',
  ],
  [/^storage\b/, 'To list files, request /service/rest/v1/assets?repository=<name>.'],
  [/^repositories\b/, 'To list repositories, request /service/rest/v1/repositories.'],
  [/^(?:copy|move)\b/, 'To copy a version to another repository, run aether promote.'],
]

const DEFAULT_ALTERNATIVE =
  'Use GET, PUT and DELETE on /artifactory/<repository>/<path>, or the aether command.'

/**
 * Returns the error for an unsupported API call. It must be a 404: JFrog's plugins request the
 * server version before they upload, and abort on any other error.
 */
function unsupportedApi(path: string): Refusal {
  const match = ALTERNATIVES.find(([start]) => start.test(path))
  const alternative = match?.[1] ?? DEFAULT_ALTERNATIVE
  return refusal('not-found', `Artifactory's REST API is not supported. ${alternative}`)
}

/**
 * Describes a stored upload in Artifactory's format. JFrog's plugins fail without `path` and
 * `checksums`. Metadata and checksum files have no record, so their details are omitted.
 */
export async function describeUpload(store: ArtifactStore, repository: string, path: string) {
  const found = await store.file(recordKeyOf(repository, parseLayout(path)))
  const record = found.ok ? found.value?.record : undefined
  return {
    path: `/${path}`,
    mimeType: mediaTypeOf(path),
    checksums: record?.sums ?? {},
    ...(record && {
      created: new Date(record.timeMs).toISOString(),
      createdBy: record.publisher,
      size: String(record.sizeBytes),
    }),
  }
}
