/** Lists the applications and artifacts that depend on versions about to be deleted. */
import { abbreviateList } from '../../api-types/advisories-text.ts'
import type { listDependents } from '../../api-types/catalog.ts'
import type { getAffected } from '../../api-types/contents.ts'
import { showCount } from '../../base/text.ts'
import { formatGa } from '../../maven/model/coordinates.ts'
import { callRepository } from '../api/client.ts'
import { useLoad } from '../api/use-load.ts'
import { Loaded } from '../components/feedback.tsx'

/** Maximum number of artifacts checked. Each artifact takes two requests. */
const ARTIFACTS_MAX = 10

/** Maximum number of dependents listed. More would push the deletion preview out of view. */
const NAMES_MAX = 8

type Dependents = { readonly names: readonly string[]; readonly isComplete: boolean }

type Props = {
  /** The items to delete: versions as `group:artifact:version`, and other files as paths. */
  readonly deleted: readonly string[]
  /** Whether the deletion includes more items than `deleted` lists. */
  readonly hasMore: boolean
}

export function DeletionDependents({ deleted, hasMore }: Props) {
  const versions = deleted.filter((name) => name.split(':').length === 3)
  const loading = useLoad((signal) => loadDependents(versions, signal), [versions])
  if (versions.length === 0) return null
  return (
    <Loaded from={loading}>
      {({ names, isComplete }) => {
        const caveat = isComplete && !hasMore ? '' : ' Not everything could be checked.'
        if (names.length === 0) {
          return <p class="faint">Nothing on this server is known to depend on it.{caveat}</p>
        }
        return (
          <div class="notice warning anywhere">
            <strong>What you delete is needed by:</strong>
            {names.slice(0, NAMES_MAX).map((name) => (
              <p key={name}>{name}</p>
            ))}
            {names.length > NAMES_MAX && <p>and {showCount(names.length - NAMES_MAX, 'other')}</p>}
            {caveat && <p>{caveat}</p>}
          </div>
        )
      }}
    </Loaded>
  )
}

async function loadDependents(
  versions: readonly string[],
  signal: AbortSignal,
): Promise<Dependents> {
  const byArtifact = new Map<string, string[]>()
  for (const name of versions) {
    const artifact = name.slice(0, name.lastIndexOf(':'))
    const version = name.slice(artifact.length + 1)
    byArtifact.set(artifact, [...(byArtifact.get(artifact) ?? []), version])
  }
  const deleted = new Set(versions)
  const results = await Promise.all(
    [...byArtifact].slice(0, ARTIFACTS_MAX).map(([artifact, deletedVersions]) => {
      // The console deletes several versions of an artifact only by deleting all of them, so query
      // the whole artifact in that case.
      const version = deletedVersions.length === 1 ? deletedVersions[0] : undefined
      return loadArtifactDependents(artifact, version, deleted, signal)
    }),
  )
  return {
    names: [...new Set(results.flatMap(({ names }) => names))],
    isComplete: byArtifact.size <= ARTIFACTS_MAX && results.every(({ isComplete }) => isComplete),
  }
}

async function loadArtifactDependents(
  artifact: string,
  version: string | undefined,
  deleted: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<Dependents> {
  const target = version === undefined ? artifact : `${artifact}:${version}`
  const [affected, declared] = await Promise.all([
    callRepository<typeof getAffected>('affected', { target }, signal),
    callRepository<typeof listDependents>('dependents', { artifact, version }, signal),
  ])
  const running = affected.running.map(({ blueprint }) => `The running application ${blueprint}`)
  const hosted = [
    ...affected.hosted.filter(({ library }) => library.evidence !== 'itself'),
    // Declared dependents include the children of a parent POM and the importers of a BOM.
    ...declared.dependents.map((dependent) => ({ ...dependent, versions: [dependent.version] })),
  ]
  const isPartial = affected.isIndexing || affected.isLimited || affected.coverage.notIndexed > 0
  return {
    names: [...running, ...describeKept(hosted, deleted)],
    isComplete: !isPartial && affected.next === undefined && declared.next === undefined,
  }
}

type HostedDependent = {
  readonly groupId: string
  readonly artifactId: string
  readonly versions: readonly string[]
}

/** Returns one line per artifact, with its dependent versions that are not deleted too. */
function describeKept(hosted: readonly HostedDependent[], deleted: ReadonlySet<string>): string[] {
  const keptByArtifact = new Map<string, Set<string>>()
  for (const { groupId, artifactId, versions } of hosted) {
    const name = formatGa({ groupId, artifactId })
    for (const version of versions) {
      if (deleted.has(`${name}:${version}`)) continue
      const kept = keptByArtifact.get(name) ?? new Set<string>()
      kept.add(version)
      keptByArtifact.set(name, kept)
    }
  }
  return [...keptByArtifact].map(([name, kept]) => `${name} ${abbreviateList([...kept])}`)
}
