/** Loads the data needed to explain a failed download, as `aether why` does. */

import type { browse, getArtifact } from '../../../api-types/catalog.ts'
import type { listTrash } from '../../../api-types/lifecycle.ts'
import type { explainArtifact } from '../../../api-types/repositories.ts'
import { formatGa } from '../../../maven/model/coordinates.ts'
import type { FailedRequest } from '../../../safeguards/failed-request.ts'
import {
  type Deletion,
  deletionReason,
  describeUpstreams,
  FILES_MAX,
  type Reason,
  reasonsFor,
  skipReasons,
  versionDirectory,
} from '../../../safeguards/why.ts'
import { problemOf } from '../../api/api-error.ts'
import { callRepository } from '../../api/client.ts'
import { nearbyVersions } from './nearby-versions.ts'

/** Maximum deletions shown. The latest are the likely cause, and the trash lists the rest. */
const DELETIONS_MAX = 3

/**
 * Placeholder version. The `explain` method requires a version, but the choice of upstreams does
 * not depend on it.
 */
export const ANY_VERSION = '0'

/** Number of an artifact's highest versions that are searched for nearby ones: the API's maximum. */
const VERSIONS_MAX = 10_000

export type Explanation = {
  readonly reasons: readonly Reason[]
  /** Whether a request for the artifact would be forwarded to an upstream. */
  readonly reachesUpstream: boolean
  /** Stored versions that resemble the requested version, if that is missing. */
  readonly nearby?: readonly string[]
}

export async function loadExplanation(
  { groupId, artifactId, version, repository = 'public', ...request }: FailedRequest,
  signal: AbortSignal,
): Promise<Explanation> {
  const name = formatGa({ groupId, artifactId })
  const artifact = `${name}:${version ?? ANY_VERSION}`
  const input = { artifact, repository, withErrors: version !== undefined }
  const [source, deletions, files] = await Promise.all([
    callRepository<typeof explainArtifact>('explain', input, signal),
    loadDeletions(version === undefined ? name : artifact, signal),
    version === undefined ? [] : loadFiles(versionDirectory(artifact), signal),
  ])
  const reachesUpstream = source.asked.length > 0
  if (version !== undefined) {
    // A version that was deleted several times is restored from its latest deletion.
    const reasons = reasonsFor({ source, deletions: deletions.slice(0, 1), files, request })
    const versions = source.found ? [] : await loadVersions(name, repository, signal)
    return { reasons, reachesUpstream, nearby: nearbyVersions(version, versions) }
  }
  const text = `If ${repository} is missing a version of ${name}, ${describeUpstreams(source)}.`
  const withRemedies = deletions.length === 0
  const reasons: readonly Reason[] = [
    ...deletions.map(deletionReason),
    { kind: 'missing', text },
    ...skipReasons(source, withRemedies),
  ]
  return { reasons, reachesUpstream }
}

export async function loadDeletions(
  target: string,
  signal: AbortSignal,
): Promise<readonly Deletion[]> {
  const input = { target, limit: DELETIONS_MAX }
  return (await callRepository<typeof listTrash>('trash', input, signal)).items
}

async function loadFiles(path: string, signal: AbortSignal) {
  try {
    return (await callRepository<typeof browse>('browse', { path, limit: FILES_MAX }, signal))
      .entries
  } catch (cause) {
    if (problemOf(cause).status === 404) return []
    throw cause
  }
}

/** Returns the artifact's stored versions that are not blocked. */
async function loadVersions(artifact: string, repository: string, signal: AbortSignal) {
  try {
    const input = { artifact, repository, limit: VERSIONS_MAX }
    const { versions } = await callRepository<typeof getArtifact>('artifact', input, signal)
    return versions.filter(({ blocked }) => !blocked).map(({ version }) => version)
  } catch (cause) {
    if (problemOf(cause).status === 404) return []
    throw cause
  }
}
