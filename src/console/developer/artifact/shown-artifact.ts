import type {
  ArtifactDetails,
  getArtifact,
  getPom,
  getVersion,
  PomDetails,
  VersionDetails,
} from '../../../api-types/catalog.ts'
import { problemOf } from '../../api/api-error.ts'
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

export async function loadArtifact(
  name: string,
  named: string,
  signal: AbortSignal,
): Promise<ShownArtifact> {
  const loading = callRepository<typeof getArtifact>(
    'artifact',
    { artifact: name, limit: NEWEST_VERSIONS },
    signal,
  )
  const input = { artifact: name, version: named || (await loading).latest }
  const [artifact, version, pom] = await Promise.all([
    loading,
    callRepository<typeof getVersion>('version', input, signal),
    callRepository<typeof getPom>('pom', input, signal).catch(unreadablePom),
  ])
  return { name, isOneVersion: named !== '', artifact, version, pom }
}

/** The rest of the page is of use without the POM. */
function unreadablePom(cause: unknown): PomDetails {
  return { licenses: [], dependencies: [], problem: problemOf(cause).detail }
}
