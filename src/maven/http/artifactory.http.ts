/** What JFrog's build plugins and CLI need from the URLs below `/artifactory/`. */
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

/** Their URLs are rewritten before the response is written. */
const artifactoryRequests = new WeakSet<IncomingMessage>()

export function isArtifactoryRequest({ request }: Exchange): boolean {
  return artifactoryRequests.has(request)
}

/** Remembers a request whose `path` is below `/artifactory/`, or rejects it. */
export function acceptArtifactoryRequest(
  { request, principal }: Exchange,
  path: string,
  repositories: Repositories,
): Refusal | undefined {
  if (!ARTIFACTORY.test(path)) return undefined
  const api = API.exec(path)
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

/** What to use instead, by the beginning of the path below `api/`. */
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

const OTHERWISE =
  'Use GET, PUT and DELETE on /artifactory/<repository>/<path>, or the aether command.'

/** JFrog's plugins request the server's version before uploads, and continue only after a 404. */
function unsupportedApi(path: string): Refusal {
  const [, alternative = OTHERWISE] = ALTERNATIVES.find(([start]) => start.test(path)) ?? []
  return refusal('not-found', `Artifactory's REST API is not supported. ${alternative}`)
}

/**
 * Describes a stored upload as Artifactory does. JFrog's plugins fail without `path` and
 * `checksums`. Metadata and checksum files have no record, and so no details.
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
