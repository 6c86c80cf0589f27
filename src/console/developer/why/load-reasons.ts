/** Loads the data needed to explain a failed download, as `aether why` does. */

import type { browse, getArtifact } from '../../../api-types/catalog.ts'
import type { listTrash } from '../../../api-types/lifecycle.ts'
import type { explainArtifact } from '../../../api-types/repositories.ts'
import { formatGa } from '../../../maven/model/coordinates.ts'
import type { FailedRequest } from '../../../safeguards/failed-request.ts'
import {
  DELETIONS_MAX,
  type Deletion,
  directoryOf,
  explainedName,
  FILES_MAX,
  groupDirectoryOf,
  type Reason,
  reasonsFor,
  VERSIONS_MAX,
} from '../../../safeguards/why.ts'
import { problemOf } from '../../api/api-error.ts'
import { callRepository } from '../../api/client.ts'
import { nearbyVersions } from './nearby-versions.ts'

export type Explanation = {
  readonly reasons: readonly Reason[]
  /** Whether a request for the artifact would be forwarded to an upstream. */
  readonly reachesUpstream: boolean
  /** Stored versions that resemble the requested version, if that is missing. */
  readonly nearby: readonly string[]
}

export async function loadExplanation(
  request: FailedRequest,
  signal: AbortSignal,
): Promise<Explanation> {
  const { version, repository = 'public' } = request
  const name = formatGa(request)
  const artifact = explainedName(request)
  const input = { artifact, repository, withErrors: version !== undefined }
  const [source, deletions, files] = await Promise.all([
    callRepository<typeof explainArtifact>('explain', input, signal),
    loadDeletions(version === undefined ? name : artifact, DELETIONS_MAX, signal),
    loadFiles(directoryOf(request), signal),
  ])
  const versions = source.found && version ? [] : await loadVersions(name, repository, signal)
  const neighbours = files[0] ? [] : await loadFiles(groupDirectoryOf(request), signal)
  const usable = versions.filter(({ blocked }) => !blocked).map((it) => it.version)
  return {
    reasons: reasonsFor({ source, deletions, files, neighbours, versions, request }),
    reachesUpstream: source.asked.length > 0,
    nearby: version === undefined ? [] : nearbyVersions(version, usable),
  }
}

export async function loadDeletions(
  target: string,
  limit: number,
  signal: AbortSignal,
): Promise<readonly Deletion[]> {
  return (await callRepository<typeof listTrash>('trash', { target, limit }, signal)).items
}

async function loadFiles(path: string, signal: AbortSignal) {
  const listing = callRepository<typeof browse>('browse', { path, limit: FILES_MAX }, signal)
  return (await listing.catch(unlessMissing))?.entries ?? []
}

async function loadVersions(artifact: string, repository: string, signal: AbortSignal) {
  const input = { artifact, repository, limit: VERSIONS_MAX }
  const details = callRepository<typeof getArtifact>('artifact', input, signal)
  return (await details.catch(unlessMissing))?.versions ?? []
}

function unlessMissing(cause: unknown): undefined {
  if (problemOf(cause).status !== 404) throw cause
}
