/** Lists the versions of a proxied library that are available to builds, cached or in use. */
import type { Library, LibraryVersion } from '../../../api-types/library.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Ids, idsOf } from '../../model/artifact-ids.ts'
import { formatGa, type Gav } from '../../model/coordinates.ts'
import { METADATA_FILE, parseLayout } from '../../model/layout.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import type { ArtifactSelector } from '../../model/selector.ts'
import { sortVersions } from '../../model/version.ts'
import { findReadable, redact } from '../../policy/access/readable.ts'
import type { Scope } from '../../policy/access/scope.ts'
import type { DownloadPolicy } from '../../policy/download-policy.ts'
import type { Reader } from '../../read/reader.ts'
import { blockOnVersion, readVersions, type VersionFile } from '../../read/stored-versions.ts'
import { membersOf, PUBLIC, type Repositories } from '../../repositories/repository.ts'
import { parseArtifact } from '../../search/details/artifact-details.ts'
import { listDependents } from '../../search/details/dependents.ts'
import type { SearchParts } from '../../search/search.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import type { ContentsService } from '../contents/contents-service.ts'
import { isOpen } from '../findings/checked.ts'
import type { AdvisoryStore } from '../osv/advisory-store.ts'
import type { Matcher } from '../osv/matcher.ts'
import { newestRelease } from './newest-release.ts'

export type LibraryParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly reader: Reader
  readonly policy: DownloadPolicy
  readonly repositories: Repositories
  readonly advisories: AdvisoryStore
  readonly contents: ContentsService
  readonly search: SearchParts
  readonly sleep: (ms: number) => Promise<void>
}

type LibraryRequest = {
  readonly artifact: string
  readonly repository?: string | undefined
  readonly offline?: boolean | undefined
}

type Offered = { readonly versions: readonly string[]; readonly problem?: string }

/**
 * Upstream timeout, short because a user is waiting. A healthy upstream responds well within it.
 */
const UPSTREAM_WAIT_MS = 10_000

/** Maximum number of dependents named per version. `aether affected` lists all of them. */
const USERS_SHOWN = 10

/** Maximum number of direct dependents, which is one page of `dependents`. Each costs a read. */
const DEPENDENTS_MAX = 500

/**
 * Describes a library's versions. Fails unless a proxy has cached one of its files, so that no
 * upstream receives a name that builds have not already requested.
 */
export async function describeLibrary(
  parts: LibraryParts,
  scope: Scope,
  request: LibraryRequest,
): Promise<Result<Library, Refusal>> {
  const parsed = parseArtifact(request.artifact)
  if (!parsed.ok) return parsed
  const library = parsed.value
  const { artifactDirectory } = library
  const proxies = scope.membersFor(artifactDirectory).filter(({ type }) => type === 'proxy')
  const repositories = proxies.map(({ name }) => name)
  const cached = await readVersions(parts.store, { repositories, artifactDirectory })
  if (!cached.ok) return cached
  const [firstVersionFiles] = cached.value.values()
  const proxyName = firstVersionFiles?.[0]?.repository
  if (proxyName === undefined) {
    return err(refusal('not-found', `No proxy has cached a version of ${request.artifact}.`))
  }

  const repository = request.repository ?? defaultRepository(parts.repositories, proxyName)
  const [offered, users, matcher] = await Promise.all([
    request.offline ? undefined : offeredVersions(parts, scope, repository, library),
    usersByVersion(parts, scope, library),
    parts.advisories.current(),
  ])
  if (!users.ok) return users
  if (!matcher.ok) return matcher

  const { byVersion, isIndexing } = users.value
  const all = new Set([...(offered?.versions ?? []), ...cached.value.keys(), ...byVersion.keys()])
  const describe = (version: string): LibraryVersion => {
    const files = cached.value.get(version)
    const usedBy = [...(byVersion.get(version) ?? [])].sort()
    return {
      version,
      cached: files && cachedKindOf(files),
      usedBy: usedBy.slice(0, USERS_SHOWN),
      totalUsedBy: usedBy.length,
      findings: findingsOf(matcher.value, { ...library, version }),
      blocked: files && blockOnVersion(parts.policy, files),
    }
  }
  return ok({
    repository,
    newest: offered && newestRelease(offered.versions),
    versions: sortVersions(all).reverse().map(describe),
    problem: offered?.problem,
    hasAdvisories: matcher.value.status !== undefined,
    isIndexing,
  })
}

/** Finds the repository through which builds reach the proxy, preferably `public`. */
function defaultRepository(repositories: Repositories, proxyName: string): string {
  const groups = repositories
    .all()
    .filter((it) => it.type === 'group' && membersOf(it).some(({ name }) => name === proxyName))
    .map(({ name }) => name)
  return groups.includes(PUBLIC) ? PUBLIC : (groups[0] ?? proxyName)
}

/** Reads the version list as the caller's builds would get it. */
async function offeredVersions(
  { repositories, reader, sleep }: LibraryParts,
  { principal }: Scope,
  name: string,
  { groupId, artifactId, artifactDirectory }: ArtifactSelector,
): Promise<Offered> {
  const layout = parseLayout(`${artifactDirectory}/${METADATA_FILE}`)
  if (layout.kind !== 'metadata') return { versions: [] }
  const readable = findReadable(repositories, principal, name, { groupId, artifactId })
  if (!readable.ok) return { versions: [], problem: readable.error.detail }
  const listed = await Promise.race([
    reader.listedVersions(readable.value, layout),
    sleep(UPSTREAM_WAIT_MS),
  ])
  if (listed === undefined) {
    const problem = `The upstream did not respond within ${UPSTREAM_WAIT_MS / 1_000} seconds.`
    return { versions: [], problem }
  }
  if (listed.ok) return { versions: listed.value }
  const { detail } = redact(repositories, principal, { name, layout }, listed.error)
  return { versions: [], problem: detail }
}

/**
 * Maps each version of the library to the `g:a` of the hosted artifacts that use it. An artifact
 * uses a version if it has it at run time, or if its latest POM names it, even as a parent, a BOM
 * or a test dependency.
 */
async function usersByVersion(
  { contents, search }: LibraryParts,
  scope: Scope,
  library: ArtifactSelector,
) {
  const caughtUp = await contents.catchUp(scope)
  if (!caughtUp.ok) return caughtUp
  const uses = await contents.libraryUses(scope, library)
  if (!uses.ok) return uses
  const artifact = formatGa(library)
  const direct = await listDependents(search, scope, { artifact, limit: DEPENDENTS_MAX })
  if (!direct.ok) return direct
  const byVersion = new Map<string, Set<string>>()
  const add = (version: string, user: Ids) => {
    if (formatGa(user) === artifact) return
    const users = byVersion.get(version) ?? new Set()
    users.add(formatGa(user))
    byVersion.set(version, users)
  }
  for (const it of uses.value) add(it.version, idsOf(it.artifact.artifactDirectory))
  for (const { requires, ...user } of direct.value.dependents) {
    // Skip version ranges and unresolved properties.
    const isExactVersion = requires !== undefined && /^\w[\w.+-]*$/.test(requires)
    if (isExactVersion) add(requires, user)
  }
  return ok({ byVersion, isIndexing: caughtUp.value.isIndexing })
}

function findingsOf(matcher: Matcher, version: Gav): LibraryVersion['findings'] {
  const open = matcher.findings([version]).filter(isOpen)
  const [worst] = open
  return worst && { count: open.length, severity: worst.advisory.severity }
}

function cachedKindOf(files: readonly VersionFile[]): 'files' | 'pom' {
  return files.some(isContentFile) ? 'files' : 'pom'
}

function isContentFile({ layout }: VersionFile): boolean {
  const { extension } = layout.coordinates
  return layout.signatureOf === undefined && extension !== 'pom' && extension !== 'module'
}
