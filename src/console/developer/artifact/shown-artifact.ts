import type {
  ArtifactDetails,
  getArtifact,
  getPom,
  getVersion,
  PomDetails,
  VersionDetails,
} from '../../../api-types/catalog.ts'
import { attempt, problemOf } from '../../api/api-error.ts'
import { callRepository } from '../../api/client.ts'

/** An artifact with one of its versions: the one that the URL names, or else the latest. */
export type ShownArtifact = {
  /** `group:artifact`. */
  readonly name: string
  /** The URL names the version, so users and downloads are those of this version alone. */
  readonly isOneVersion: boolean
  readonly artifact: ArtifactDetails
  readonly version: VersionDetails
  readonly pom: PomDetails
}

/** The overview lists so many versions. */
const NEWEST_VERSIONS = 5

/** Loads the `named` version, or else the latest in `repository`, which is empty for all. */
export async function loadArtifact(
  name: string,
  named: string,
  repository: string,
  signal: AbortSignal,
): Promise<ShownArtifact> {
  const loading = callRepository<typeof getArtifact>(
    'artifact',
    { artifact: name, limit: NEWEST_VERSIONS },
    signal,
  )
  const latest = async () => {
    if (repository === '') return (await loading).latest
    const request = { artifact: name, repository, limit: 1 }
    const [browsed, all] = await Promise.all([
      attempt(callRepository<typeof getArtifact>('artifact', request, signal)),
      loading,
    ])
    return (browsed.ok ? browsed.value : all).latest
  }
  const input = { artifact: name, version: named || (await latest()) }
  const [artifact, version, pom] = await Promise.all([
    loading,
    callRepository<typeof getVersion>('version', input, signal),
    callRepository<typeof getPom>('pom', input, signal).catch(unreadablePom),
  ])
  return { name, isOneVersion: named !== '', artifact, version, pom }
}

/**
 * Whether only the version's own files are checked. Which dependencies of a proxied library are
 * used, and in which versions, depends on the project that uses it.
 */
export function isCheckedAlone({ artifact, version }: ShownArtifact): true | undefined {
  // An `artifact-repo` before 0.7.0 has no `isProxied`, and cannot check a version alone.
  const isFetched = artifact.isProxied !== undefined && version.upstream !== undefined
  return artifact.isProxied || isFetched || undefined
}

/** The rest of the page is of use without the POM. */
function unreadablePom(cause: unknown): PomDetails {
  return { licenses: [], dependencies: [], problem: problemOf(cause).detail }
}
