import { listClaims, removeClaim } from '../../api-types/claims.ts'
import { LOOKUP_FILES_MAX } from '../../api-types/import.ts'
import { concurrently } from '../../base/concurrently.ts'
import { ok, type Result } from '../../base/result.ts'
import { callRepository } from '../../client/api.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'
import {
  artifactPath,
  type Coordinates,
  encodePath,
  formatGa,
  parseLayout,
} from '../../maven/index.ts'
import { readSha1 } from './checksums.ts'
import type { SourceFile } from './source.ts'
import type { StoredFiles } from './stored-files.ts'
import type { Targets } from './target.ts'
import { UpstreamChecksums } from './upstream-checksums.ts'

type CopiesParts = {
  readonly server: Server
  readonly stored: StoredFiles | undefined
  readonly targets: Targets
  /** The names of the server's `proxy` repositories. */
  readonly proxies: readonly string[]
  /** Whether `--repository` was given. */
  readonly hasRepositoryFlag: boolean
  /** Whether `--as-cached` was given. */
  readonly asCached: boolean
  /** Reports whether the groupId's names may be sent to upstreams. */
  readonly mayLookUp: (groupId: string) => boolean
}

/** A source file after its origin has been determined. */
export type ClassifiedFile = {
  readonly file: SourceFile
  /** Set for a cached copy: the hosted repository where an earlier import would have put it. */
  readonly earlier?: { readonly repository: string; readonly sha1: string }
}

/** Artifacts whose upstream versions are hidden because the import deploys them. */
export type Hidden = {
  /** Deployed artifacts, as `group:name`, that a proxy repository's upstream also has. */
  readonly artifacts: readonly { readonly artifact: string; readonly repository: string }[]
  /** Proxies whose upstreams were not queried or did not respond, and the unverified groupIds. */
  readonly unchecked: {
    readonly repositories: readonly string[]
    readonly groups: readonly string[]
  }
}

/**
 * Distinguishes cached copies of upstream files from the user's own artifacts when the source does
 * not. Reposilite stores both in one directory, and Gradle's cache records no origins.
 *
 * Deploying a cached copy would claim its artifact and hide all other upstream versions. Upstreams
 * are queried only for the groupIds that the user allows, because any other name may be
 * confidential.
 */
export class Copies {
  readonly #parts: CopiesParts
  readonly #checksums: UpstreamChecksums
  /** Proxy repository whose upstream has the POM, by `group:name` and then by version. */
  readonly #proxyByVersion = new Map<string, Map<string, Promise<string | undefined>>>()
  /** Proxy repository whose upstream has some version of the artifact, by `group:name`. */
  readonly #proxyByArtifact = new Map<string, string>()
  /** Directory of each deployed artifact that an upstream may also have, by `group:name`. */
  readonly #deployed = new Map<string, string>()
  /** Directory of each artifact and groupId from which a duplicate was deleted, by claim target. */
  readonly #claimCandidates = new Map<string, string>()
  readonly #ownGroups = new Map<string, Promise<Result<boolean, Failure>>>()

  constructor(parts: CopiesParts) {
    this.#parts = parts
    this.#checksums = new UpstreamChecksums(parts.server)
  }

  /** Determines a file's origin. Returns an error if a lookup on the server fails. */
  async classify(original: SourceFile): Promise<Result<ClassifiedFile, Failure>> {
    const layout = parseLayout(original.path)
    if (layout.kind !== 'artifact') return ok({ file: original })
    const { coordinates } = layout
    const resolved =
      original.origin === 'fetched' ? await this.#withOrigin(original, coordinates) : ok(original)
    if (!resolved.ok) return resolved
    const file = resolved.value
    const target = this.#parts.targets.of(file)
    if ('missing' in target || target.origin !== undefined) return ok({ file })
    const { asCached } = this.#parts
    const remote = asCached ? await this.#findProxy(coordinates) : undefined
    const sha1 = remote && (await this.#checksums.fetchSha1(remote, file.path))
    // Ignore read errors here. The upload reports them.
    const local = sha1 ? await readSha1(file).catch(() => undefined) : undefined
    if (remote && sha1 && sha1 === local?.sha1) {
      const earlier = { repository: target.repository, sha1 }
      const sum = { algorithm: 'sha1', value: sha1 } as const
      const open = async () => ({ ...(await file.open()), sum })
      return ok({ file: { ...file, origin: { remote }, open }, earlier })
    }
    const isOwn = await this.#isOwnGroup(coordinates)
    if (!isOwn.ok) return isOwn
    // No upstream supplies an own groupId, so its files hide nothing.
    if (!isOwn.value) this.#deployed.set(formatGa(coordinates), layout.artifactDirectory)
    return ok({ file })
  }

  /**
   * Deletes the duplicate that an earlier import deployed, after the copy is stored in its proxy.
   */
  async removeDeployedDuplicate({
    file,
    earlier,
  }: ClassifiedFile): Promise<Result<unknown, Failure>> {
    if (earlier === undefined) return ok(undefined)
    const { server } = this.#parts
    const found = await server.stat(server.urlOf(earlier.repository, file.path))
    if (!found.ok || found.value?.sha1 !== earlier.sha1) return found
    const layout = parseLayout(file.path)
    if (layout.kind === 'artifact') {
      const { coordinates, artifactDirectory } = layout
      this.#claimCandidates.set(formatGa(coordinates), artifactDirectory)
      this.#claimCandidates.set(coordinates.groupId, coordinates.groupId.replaceAll('.', '/'))
    }
    return server.request('DELETE', `/repository/${earlier.repository}/${encodePath(file.path)}`)
  }

  /** Removes the claims created by deleted duplicates, wherever no deployed file remains. */
  async removeUnusedClaims(): Promise<Failure | undefined> {
    const { server, targets } = this.#parts
    for (const [target, directory] of this.#claimCandidates) {
      const found = await Promise.all(
        targets.hosted().map((name) => server.stat(server.urlOf(name, `${directory}/`))),
      )
      const isDirectoryGone = found.every((stat) => stat.ok && stat.value === undefined)
      if (!isDirectoryGone) continue
      const removed = await callRepository(server, removeClaim, { target })
      // A 404 means that there is no claim.
      if (!removed.ok && removed.error.statusCode !== 404) return removed.error
    }
    return undefined
  }

  /**
   * Lists the deployed artifacts that hide upstream versions, based on upstream responses and on
   * the files that the proxies have cached.
   */
  async findHiddenArtifacts(): Promise<Hidden> {
    const { stored, proxies, asCached } = this.#parts
    await concurrently(this.#deployed, LOOKUP_FILES_MAX, async ([artifact, directory]) => {
      const holders = await stored?.findRepositoriesWith(directory, proxies)
      const [holder] = holders?.ok ? holders.value : []
      if (holder && !this.#proxyByArtifact.has(artifact))
        this.#proxyByArtifact.set(artifact, holder)
    })
    const deployed = [...this.#deployed.keys()].sort()
    const artifacts = deployed.flatMap((artifact) => {
      const repository = this.#proxyByArtifact.get(artifact)
      return repository === undefined ? [] : [{ artifact, repository }]
    })
    const uncheckedProxies = asCached ? this.#checksums.failedRepositories : proxies
    const repositories = [...uncheckedProxies].sort()
    const notFoundUpstream = deployed.filter((artifact) => !this.#proxyByArtifact.has(artifact))
    const unverified = repositories.length === 0 ? [] : notFoundUpstream
    const groups = [...new Set(unverified.map((artifact) => artifact.replace(/:.*/, '')))]
    return { artifacts, unchecked: { repositories, groups } }
  }

  /** Determines the origin of a file that a build fetched from an unknown repository. */
  async #withOrigin(
    file: SourceFile,
    coordinates: Coordinates,
  ): Promise<Result<SourceFile, Failure>> {
    if (this.#parts.hasRepositoryFlag) return ok({ ...file, origin: undefined })
    const { proxies } = this.#parts
    const [firstProxy] = proxies
    if (firstProxy === undefined) return ok({ ...file, origin: 'deployed' })
    const isOwn = await this.#isOwnGroup(coordinates)
    if (!isOwn.ok) return isOwn
    if (isOwn.value) return ok({ ...file, origin: 'deployed' })
    const remote = proxies.length === 1 ? firstProxy : await this.#findProxy(coordinates)
    return ok({ ...file, origin: { remote: remote ?? 'central' } })
  }

  /**
   * Reports whether a groupId is the user's own, and no proxy has files of it. Caching a file under
   * such a groupId would allow upstream requests for it. The first answer is kept, so the import's
   * own claims do not count.
   */
  #isOwnGroup(coordinates: Coordinates): Promise<Result<boolean, Failure>> {
    const result = this.#ownGroups.get(coordinates.groupId) ?? this.#lookUpOwnGroup(coordinates)
    this.#ownGroups.set(coordinates.groupId, result)
    return result
  }

  async #lookUpOwnGroup(coordinates: Coordinates): Promise<Result<boolean, Failure>> {
    const { server, stored, proxies, mayLookUp } = this.#parts
    const { groupId } = coordinates
    if (stored === undefined || proxies.length === 0) return ok(false)
    const cached = await stored.findRepositoriesWith(groupId.replaceAll('.', '/'), proxies)
    if (!cached.ok) return cached
    if (cached.value.length > 0) return ok(false)
    if (!mayLookUp(groupId)) return ok(true)
    const listed = await callRepository(server, listClaims, { target: formatGa(coordinates) })
    if (!listed.ok) return listed
    const { claims } = listed.value
    const isShared = claims.some(({ sharedWith }) => sharedWith.length > 0)
    return ok(!isShared && claims.some(({ kind, isClaimed }) => kind === 'group' && isClaimed))
  }

  /** Returns the proxy repository whose upstream has this version. The result is cached. */
  async #findProxy(coordinates: Coordinates): Promise<string | undefined> {
    const { groupId, version } = coordinates
    if (!this.#parts.mayLookUp(groupId)) return undefined
    const name = formatGa(coordinates)
    const versions =
      this.#proxyByVersion.get(name) ?? new Map<string, Promise<string | undefined>>()
    this.#proxyByVersion.set(name, versions)
    if (!versions.has(version)) versions.set(version, this.#queryUpstreams(coordinates))
    return versions.get(version)
  }

  async #queryUpstreams({
    groupId,
    artifactId,
    version,
  }: Coordinates): Promise<string | undefined> {
    const pom = { groupId, artifactId, version, extension: 'pom' }
    for (const repository of this.#parts.proxies) {
      if ((await this.#checksums.fetchSha1(repository, artifactPath(pom))) === undefined) continue
      this.#proxyByArtifact.set(formatGa(pom), repository)
      return repository
    }
    return undefined
  }
}
