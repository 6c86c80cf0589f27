/**
 * Serves `/badge/<groupId>/<artifactId>.svg`, which shows the latest version of a hosted artifact.
 */
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { formatGa } from '../model/coordinates.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { parseArtifactSelector } from '../model/selector.ts'
import { scopeOf } from '../policy/access/scope.ts'
import type { Reader } from '../read/reader.ts'
import type { Repositories } from '../repositories/repository.ts'
import { renderBadge } from '../search/details/badge.ts'
import { badgeVersion } from '../search/details/badge-version.ts'
import { generatedHead } from './head.http.ts'
import { sendBytes } from './response.http.ts'

export type BadgeParts = { readonly repositories: Repositories; readonly reader: Reader }

const TARGET = /^(?:https?:\/\/[^/]*)?\/badge\/([\w.-]+)\/([\w.-]+)\.svg(?:\?(.*))?$/

/** Sends the badge, or returns an error for the caller to send. */
export async function sendBadge(
  { repositories, reader }: BadgeParts,
  exchange: Exchange,
): Promise<Refusal | undefined> {
  const { principal, request } = exchange
  if (!maySomewhere(principal, 'read')) return forbidden()
  const [, groupId, artifactId = '', query] = TARGET.exec(request.url ?? '') ?? []
  if (groupId === undefined) {
    return refusal('not-found', 'Badge URLs have the form /badge/<groupId>/<artifactId>.svg.')
  }
  const artifact = parseArtifactSelector(formatGa({ groupId, artifactId }))
  if (!artifact.ok) return artifact.error
  const parameters = new URLSearchParams(query)
  const scope = scopeOf(repositories, principal, parameters.get('repository') ?? undefined)
  if (!scope.ok) return scope.error
  const readable = scope.value.membersFor(artifact.value.artifactDirectory)
  if (readable.length === 0) return forbidden({ action: 'read', groupId })
  const latest = await badgeVersion(reader, scope.value, artifact.value)
  if (!latest.ok) return latest.error
  if (latest.value === undefined) {
    return refusal('not-found', `No hosted repository has ${formatGa(artifact.value)}.`)
  }
  const bytes = Buffer.from(renderBadge(parameters.get('label') || 'maven', latest.value))
  sendBytes(exchange, generatedHead('image/svg+xml', bytes), bytes)
  return undefined
}
