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

/** An artifact and one of its versions: the version in the URL, or else the latest. */
export type ShownArtifact = {
  /** The artifact's coordinates as `group:artifact`. */
  readonly name: string
  /** Whether the URL names a version. If so, dependents and downloads cover only that version. */
  readonly isOneVersion: boolean
  readonly artifact: ArtifactDetails
  readonly version: VersionDetails
  readonly pom: PomDetails
}

/** Number of versions listed on the Overview tab. */
const NEWEST_VERSIONS = 5

/**
 * Loads an artifact with `requestedVersion`. If that is empty, loads the latest version in
 * `repository`. If that is empty too or its lookup fails, loads the latest version overall.
 */
export async function loadArtifact(
  name: string,
  requestedVersion: string,
  repository: string,
  signal: AbortSignal,
): Promise<ShownArtifact> {
  const loading = callRepository<typeof getArtifact>(
    'artifact',
    { artifact: name, limit: NEWEST_VERSIONS },
    signal,
  )
  const loadLatestVersion = async () => {
    if (repository === '') return (await loading).latest
    const request = { artifact: name, repository, limit: 1 }
    const [inRepository, overall] = await Promise.all([
      attempt(callRepository<typeof getArtifact>('artifact', request, signal)),
      loading,
    ])
    return inRepository.ok ? inRepository.value.latest : overall.latest
  }
  const shownVersion = requestedVersion || (await loadLatestVersion())
  const input = { artifact: name, version: shownVersion }
  const [artifact, version, pom] = await Promise.all([
    loading,
    callRepository<typeof getVersion>('version', input, signal),
    callRepository<typeof getPom>('pom', input, signal).then(withoutInheritedTexts, unreadablePom),
  ])
  return { name, isOneVersion: requestedVersion !== '', artifact, version, pom }
}

/**
 * Reports whether to check only the version's own files, without its dependencies. This applies to
 * proxied libraries, whose effective dependencies depend on the project that uses them.
 */
export function checksOwnFilesOnly({ artifact, version }: ShownArtifact): true | undefined {
  const isFetched = version.upstream !== undefined
  return artifact.isProxied || isFetched ? true : undefined
}

/**
 * Removes the description and addresses that a POM inherits. They describe the parent, such as
 * Spring Boot, and Maven appends the artifactId to the addresses, which rarely gives a real page.
 */
function withoutInheritedTexts(pom: PomDetails): PomDetails {
  const own = (field: 'description' | 'url' | 'scmUrl') =>
    pom.inherited?.includes(field) ? undefined : pom[field]
  return { ...pom, description: own('description'), url: own('url'), scmUrl: own('scmUrl') }
}

/** Returns empty POM details with the error, so that the rest of the page can still be shown. */
function unreadablePom(cause: unknown): PomDetails {
  return { licenses: [], dependencies: [], problem: problemOf(cause).detail }
}
