/** Collects what the server knows about a failed request, with the caller's permissions. */
import type * as z from 'zod/mini'
import {
  type ArtifactDetails,
  type BrowseEntry,
  browse,
  getArtifact,
  getPom,
  getVersion,
  type VersionFile,
} from '../../api-types/catalog.ts'
import type { Deletion, DiagnosedRequest } from '../../api-types/diagnosis.ts'
import { listTrash } from '../../api-types/lifecycle.ts'
import {
  type ArtifactSource,
  explainArtifact,
  type SearchResult,
  searchArtifacts,
} from '../../api-types/repositories.ts'
import type { AdminSpec, Immutable } from '../../slice/index.ts'
import { artifactDirectoryOf } from '../model/artifact-ids.ts'
import { formatGa } from '../model/coordinates.ts'

/** Calls an admin method. Returns undefined if that finds nothing, or the caller may not know. */
export type LookUp = <Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  spec: AdminSpec<Input, Output>,
  input: Immutable<z.input<Input>>,
) => Promise<Immutable<z.output<Output>> | undefined>

export type Facts = {
  readonly request: DiagnosedRequest
  readonly source: ArtifactSource
  /** Trash entries for the version, or else for the artifact, newest first. */
  readonly deletions: readonly Deletion[]
  /** Entries of the version's directory, or else of the artifact's, in all repositories. */
  readonly files: readonly Pick<BrowseEntry, 'repositories' | 'path'>[]
  /** The artifact's stored versions, highest first, unless the version was found. */
  readonly versions: ArtifactDetails['versions']
  /** Entries of the groupId's directory. */
  readonly neighbours?: readonly Pick<BrowseEntry, 'name'>[] | undefined
  /** Artifacts that a search for the artifactId finds. */
  readonly namesakes?: SearchResult['artifacts'] | undefined
  /** The packaging in the POM of a version that was found. */
  readonly packaging?: string | undefined
  /** The source in `public`, if the build asked another repository. */
  readonly inPublic?: ArtifactSource | undefined
  /** The source of the library that needs the artifact. */
  readonly dependent?: ArtifactSource | undefined
  /** The files of the version that a deploy conflicted with. */
  readonly deployed?: readonly VersionFile[] | undefined
  /** The queried proxies whose upstreams last answered 404. Undefined if that is not known. */
  readonly lacking?: readonly string[] | undefined
  /** The queried proxies that have no file at all. */
  readonly empty?: readonly string[]
}

/** The most entries that `browse` returns at once. A SNAPSHOT has files for each of its builds. */
export const FILES_MAX = 1_000

/** Number of an artifact's highest versions that are examined: the API's maximum. */
const VERSIONS_MAX = 10_000

/** Number of the latest trash entries that are examined. */
const DELETIONS_MAX = 100

/** Returns the input of `explain`. That requires a version, which any range can stand for. */
export function explainInputOf(request: DiagnosedRequest) {
  const { version = '0', repository = 'public' } = request
  return { artifact: `${formatGa(request)}:${version}`, repository, withErrors: true }
}

export async function collectFacts(
  request: DiagnosedRequest,
  source: ArtifactSource,
  lookUp: LookUp,
): Promise<Facts> {
  const { version } = request
  const artifact = formatGa(request)
  const repository = source.through
  if (request.isDeploy) {
    const stored = version ? await lookUp(getVersion, { artifact, version, repository }) : undefined
    return { request, source, deletions: [], files: [], versions: [], deployed: stored?.files }
  }
  const path = [artifactDirectoryOf(request), version].filter(Boolean).join('/')
  const [trash, listing, others] = await Promise.all([
    lookUp(listTrash, { target: version ? source.artifact : artifact, limit: DELETIONS_MAX }),
    lookUp(browse, { path, limit: FILES_MAX }),
    source.found && version
      ? lookUp(getPom, { artifact, version, repository }).then((it) => ({
          packaging: it?.packaging,
        }))
      : findAlternatives(request, source, lookUp),
  ])
  const traces = { deletions: trash?.items ?? [], files: listing?.entries ?? [] }
  return { request, source, versions: [], ...traces, ...others }
}

/** Looks for what the build may have meant, and for other ways to get it. */
async function findAlternatives(request: DiagnosedRequest, source: ArtifactSource, lookUp: LookUp) {
  const { groupId, artifactId, neededBy } = request
  const { artifact, through: repository, asked } = source
  const isEmpty = async (proxy: string) =>
    (await lookUp(browse, { repository: proxy, limit: 1 }))?.entries.length === 0
  const [details, group, search, inPublic, dependent, emptiness] = await Promise.all([
    lookUp(getArtifact, { artifact: formatGa(request), repository, limit: VERSIONS_MAX }),
    lookUp(browse, { path: groupId.replaceAll('.', '/'), limit: FILES_MAX }),
    lookUp(searchArtifacts, { text: artifactId }),
    repository === 'public' ? undefined : lookUp(explainArtifact, { artifact }),
    neededBy ? lookUp(explainArtifact, { artifact: neededBy, repository }) : undefined,
    Promise.all(asked.map(isEmpty)),
  ])
  return {
    versions: details?.versions ?? [],
    neighbours: group?.entries,
    namesakes: search?.artifacts,
    inPublic,
    dependent,
    empty: asked.filter((_, index) => emptiness[index]),
  }
}
