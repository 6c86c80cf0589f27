/** Builds the details of an artifact and of a version from the records. */

import type { ArtifactDetails, Deployment, VersionDetails } from '../../../api-types/catalog.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showUpstreamUrl } from '../../../base/upstream-url.ts'
import type { Hosting } from '../../../slice/index.ts'
import { isMainFile } from '../../model/file-fact.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { type ArtifactSelector, parseArtifactSelector } from '../../model/selector.ts'
import { baseVersionOf } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import type { DownloadPolicy } from '../../policy/download-policy.ts'
import { contentsPath, type JarName, type Tickets } from '../../read/jar/tickets.ts'
import type { Reader } from '../../read/reader.ts'
import {
  blockOnFile,
  blockOnVersion,
  fileOfKind,
  latestOf,
  newestFirst,
  readVersions,
  summaryOf,
  type VersionFile,
} from '../../read/stored-versions.ts'
import { type HeldVersion, listStoredVersions, readPage } from '../../read/version-pages.ts'
import { memberNamesOf, PUBLIC, type Repositories } from '../../repositories/repository.ts'
import type { FactSource } from '../../store/facts.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { newestVersion } from '../newest-version.ts'
import { badgeVersion } from './badge-version.ts'
import { type Paging, pageOf } from './paging.ts'

export type DetailsParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly reader: Reader
  readonly policy: DownloadPolicy
  readonly tickets: Tickets
  readonly hosting: Hosting
  readonly repositories: Repositories
}

/** A version and its files. `files` is never empty. */
export type FoundVersion = ArtifactSelector & {
  readonly version: string
  readonly files: readonly VersionFile[]
}

/** Maximum number of listed files. A SNAPSHOT that keeps all builds may have tens of thousands. */
const FILES_MAX = 1_000

export function parseArtifact(text: string): Result<ArtifactSelector, Refusal> {
  const parsed = parseArtifactSelector(text)
  if (!parsed.ok || parsed.value.version === undefined) return parsed
  return err(refusal('invalid', `"${text}" must not include a version. Use group:artifact.`))
}

export async function describeArtifact(
  parts: DetailsParts,
  scope: Scope,
  request: Paging & { readonly artifact: string },
): Promise<Result<ArtifactDetails, Refusal>> {
  const { store, policy } = parts
  const artifact = parseArtifact(request.artifact)
  if (!artifact.ok) return artifact
  const { groupId, artifactId, artifactDirectory } = artifact.value
  const stored = await listVersionsIn(scope, parts.facts, artifactDirectory)
  if (!stored.ok) return stored
  const repositories = stored.value.holders.map(({ repository }) => repository)
  const newest = await newestVersion(parts.reader, scope, { artifactDirectory, repositories })
  if (!newest.ok) return newest
  const latest =
    newest.value === undefined
      ? await latestUnlisted(parts, artifactDirectory, stored.value.versions)
      : newest
  if (!latest.ok) return latest
  if (latest.value === undefined) return err(notFoundRefusal(request.artifact))
  const page = pageOf(stored.value.versions, request)
  if (!page.ok) return page
  const shown = await readPage(store, page.value.items)
  if (!shown.ok) return shown
  const versions = shown.value.map(({ version, files: all }) => {
    const { repositories, files, bytes } = summaryOf(all)
    const blocked = blockOnVersion(policy, all)
    return { version, repositories, files, bytes, ...provenanceOf(mainFileOf(all), scope), blocked }
  })
  const deployments = await findDeployments(parts, scope, artifact.value, repositories)
  if (!deployments.ok) return deployments
  const badge = await badgeVersion(parts.reader, scope, artifact.value)
  if (!badge.ok) return badge
  return ok({
    groupId,
    artifactId,
    latest: latest.value,
    repositories,
    versions,
    total: page.value.total,
    next: page.value.next,
    deployments: deployments.value,
    badgePath: `badge/${groupId}/${artifactId}.svg`,
    hasBadge: badge.value !== undefined,
    isProxied: areProxies(scope, repositories),
  })
}

/** Lists the versions of an artifact in the repositories in which it is visible. */
export function listVersionsIn(scope: Scope, facts: FactSource, artifactDirectory: string) {
  const { repositories } = scope.placesOf(artifactDirectory)
  const keys = repositories.map((repository) => ({ repository, artifactDirectory }))
  return listStoredVersions(facts, keys)
}

/** Returns the result of `latestUsable`. Versions that are blocked by name are not read. */
async function latestUnlisted(
  { store, policy }: DetailsParts,
  artifactDirectory: string,
  all: readonly HeldVersion[],
): Promise<Result<string | undefined, Refusal>> {
  const candidates = all.filter((it) => !policy.blockOnVersion(artifactDirectory, it.version, []))
  const read = await readPage(store, candidates)
  if (!read.ok) return read
  const usable = read.value.filter(({ files }) => blockOnVersion(policy, files) === undefined)
  return ok(latestOf((usable.length > 0 ? usable : all).map(({ version }) => version)))
}

/** Reports whether all named repositories are proxies. Names outside the scope are ignored. */
export function areProxies({ members }: Scope, repositories: readonly string[]): boolean {
  return members.every(({ name, type }) => type === 'proxy' || !repositories.includes(name))
}

export async function findVersion(
  store: ArtifactStore,
  scope: Scope,
  request: { readonly artifact: string; readonly version: string },
): Promise<Result<FoundVersion, Refusal>> {
  const version = baseVersionOf(request.version)
  const name = `${request.artifact}:${version}`
  const selector = parseArtifactSelector(name)
  if (!selector.ok) return selector
  const found = await readVersions(store, scope.placesOf(selector.value.artifactDirectory), version)
  if (!found.ok) return found
  const files = found.value.get(version)
  if (files === undefined) return err(notFoundRefusal(name))
  return ok({ ...selector.value, version, files })
}

export async function describeVersion(
  parts: DetailsParts,
  scope: Scope,
  found: FoundVersion,
): Promise<Result<VersionDetails, Refusal>> {
  const { groupId, artifactId, version, files } = found
  const { repositories } = summaryOf(files)
  const deployments = await findDeployments(parts, scope, found, repositories)
  if (!deployments.ok) return deployments
  const javadoc = await issueContentsPath(parts, scope, found, 'javadoc')
  if (!javadoc.ok) return javadoc
  const sources = await issueContentsPath(parts, scope, found, 'sources')
  if (!sources.ok) return sources
  const inPublic = memberNamesOf(PUBLIC, parts.repositories.settings)
  return ok({
    groupId,
    artifactId,
    version,
    repositories,
    isOutsidePublic: !repositories.some((name) => inPublic.has(name)) || undefined,
    ...provenanceOf(mainFileOf(files), scope),
    blocked: blockOnVersion(parts.policy, files),
    packaging: fileOfKind(files, 'pom')?.stored.record.packaging,
    files: newestFirst(files)
      .slice(0, FILES_MAX)
      .map((file) => describeFile(parts.policy, file, scope)),
    totalFiles: files.length,
    deployments: deployments.value.filter((each) => baseVersionOf(each.version) === version),
    javadocPath: javadoc.value,
    sourcesPath: sources.value,
  })
}

function describeFile(
  policy: DownloadPolicy,
  file: VersionFile,
  scope: Scope,
): VersionDetails['files'][number] {
  const { path, directory, coordinates } = file.layout
  const { sizeBytes, sums } = file.stored.record
  return {
    name: path.slice(directory.length + 1),
    repository: file.repository,
    path,
    classifier: coordinates.classifier,
    extension: coordinates.extension,
    bytes: sizeBytes,
    sha1: sums.sha1,
    sha256: sums.sha256,
    ...provenanceOf(file, scope),
    blocked: blockOnFile(policy, file),
  }
}

/** Returns the file that represents a version: its newest main file, or else its newest file. */
function mainFileOf(files: readonly VersionFile[]): VersionFile | undefined {
  const sorted = newestFirst(files)
  return sorted.find(({ layout }) => isMainFile(layout.coordinates)) ?? sorted[0]
}

function provenanceOf(file: VersionFile | undefined, { principal }: Scope) {
  const { timeMs = 0, publisher, origin } = file?.stored.record ?? {}
  return origin === undefined
    ? { timeMs, publisher }
    : { timeMs, upstream: showUpstreamUrl(origin.url, principal) }
}

/**
 * Returns the URL path for browsing the jar, or undefined if the jar is missing or blocked. The
 * path includes an access ticket unless the principal is anonymous.
 */
async function issueContentsPath(
  { tickets, policy }: DetailsParts,
  { principal }: Scope,
  { groupId, artifactId, version, files }: FoundVersion,
  classifier: JarName['classifier'],
): Promise<Result<string | undefined, Refusal>> {
  const file = fileOfKind(files, 'jar', classifier)
  if (file === undefined || blockOnFile(policy, file) !== undefined) return ok(undefined)
  const jar = { classifier, groupId, artifactId, version }
  const ticket = principal.isAnonymous ? ok(undefined) : await tickets.issue(jar, file.repository)
  return ticket.ok ? ok(contentsPath(jar, ticket.value)) : ticket
}

/**
 * Returns the deployments that run the artifact. They are shown only to principals who may deploy
 * the artifact.
 */
async function findDeployments(
  { hosting }: DetailsParts,
  { principal }: Scope,
  { groupId, artifactId }: ArtifactSelector,
  repositories: readonly string[],
): Promise<Result<Deployment[], Refusal>> {
  const maySee = repositories.some((repository) =>
    principal.may('deploy', { repository, groupId, artifactId }),
  )
  if (!maySee) return ok([])
  const running = await hosting.runningJars()
  if (!running.ok) return err(storeRefusal(running.error))
  const deployments = running.value
    .filter(({ artifact }) => artifact.startsWith(`${groupId}:${artifactId}:`))
    .map(({ artifact, ...deployment }) => ({
      ...deployment,
      version: artifact.replace(/^.*:/, ''),
    }))
  return ok(deployments)
}

export function notFoundRefusal(name: string): Refusal {
  return refusal(
    'not-found',
    `${name} was not found. To search for it: aether search ${shellWord(name)}`,
  )
}
