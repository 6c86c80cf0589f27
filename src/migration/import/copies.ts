import { removeClaim } from '../../api-types/claims.ts'
import { LOOKUP_FILES_MAX } from '../../api-types/import.ts'
import { concurrently } from '../../base/concurrently.ts'
import { ok, type Result } from '../../base/result.ts'
import { callRepository } from '../../client/api.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'
import { artifactPath, type Coordinates, encodePath, parseLayout } from '../../maven/index.ts'
import type { SourceFile } from './source.ts'
import type { StoredFiles } from './stored-files.ts'
import { sha1Of } from './sum.ts'
import type { Targets } from './target.ts'
import { UpstreamChecksums } from './upstream-checksums.ts'

type CopiesParts = {
  readonly server: Server
  readonly stored: StoredFiles | undefined
  readonly targets: Targets
  /** The names of the server's `proxy` repositories. */
  readonly proxies: readonly string[]
  /** `--repository` was given. */
  readonly isNamed: boolean
  /** `--as-cached` was given. */
  readonly asCached: boolean
}

/** A file with what was found out of its origin. */
export type Sorted = {
  readonly file: SourceFile
  /** For a copy: the hosted repository in which an earlier import would have put it. */
  readonly earlier?: { readonly repository: string; readonly sha1: string }
}

/** Artifacts that an import deploys, and for which upstreams are no longer asked. */
export type Hidden = {
  /** The artifacts that an upstream has too, as `group:name`, with its repository. */
  readonly artifacts: readonly { readonly artifact: string; readonly repository: string }[]
  /** Repositories whose upstreams were not asked or did not answer, and the groups in doubt. */
  readonly unchecked: {
    readonly repositories: readonly string[]
    readonly groups: readonly string[]
  }
}

/**
 * Distinguishes copies of other servers' files from own artifacts where the source does not:
 * Reposilite keeps both in one directory, and Gradle's cache does not name origins. A copy that is
 * deployed makes its artifact our own, and so hides all other versions. Upstreams are asked only
 * with `--as-cached` and for what a build has fetched: any other name may be confidential.
 */
export class Copies {
  readonly #parts: CopiesParts
  readonly #checksums: UpstreamChecksums
  /** By `group:name` and version, the repository whose upstream has its POM. */
  readonly #sources = new Map<string, Map<string, Promise<string | undefined>>>()
  readonly #published = new Map<string, string>()
  /** The directories of the artifacts, by their names. */
  readonly #deployed = new Map<string, string>()
  /** The directories of the artifacts and groups that have lost a twin, by their names. */
  readonly #moved = new Map<string, string>()
  readonly #ownGroups = new Map<string, Promise<boolean>>()

  constructor(parts: CopiesParts) {
    this.#parts = parts
    this.#checksums = new UpstreamChecksums(parts.server)
  }

  async sort(given: SourceFile): Promise<Sorted> {
    const layout = parseLayout(given.path)
    if (layout.kind !== 'artifact') return { file: given }
    const { coordinates } = layout
    const file = given.origin === 'fetched' ? await this.#withOrigin(given, coordinates) : given
    const target = this.#parts.targets.of(file)
    if ('missing' in target || target.origin !== undefined) return { file }
    const { asCached } = this.#parts
    const remote = asCached ? await this.#sourceOf(coordinates) : undefined
    const sha1 = remote && (await this.#checksums.of(remote, file.path))
    // A file that cannot be read is reported by its upload.
    const own = sha1 ? await sha1Of(file).catch(() => undefined) : undefined
    if (remote && sha1 && sha1 === own?.sha1) {
      const earlier = { repository: target.repository, sha1 }
      const sum = { algorithm: 'sha1', value: sha1 } as const
      const open = async () => ({ ...(await file.open()), sum })
      return { file: { ...file, origin: { remote }, open }, earlier }
    }
    this.#deployed.set(nameOf(coordinates), layout.artifactDirectory)
    return { file }
  }

  /** Deletes the deployed twin of a copy that is in its `proxy` repository now. */
  async removeEarlier({ file, earlier }: Sorted): Promise<Result<unknown, Failure>> {
    if (earlier === undefined) return ok(undefined)
    const { server } = this.#parts
    const found = await server.stat(server.urlOf(earlier.repository, file.path))
    if (!found.ok || found.value?.sha1 !== earlier.sha1) return found
    const layout = parseLayout(file.path)
    if (layout.kind === 'artifact') {
      const { coordinates, artifactDirectory } = layout
      this.#moved.set(nameOf(coordinates), artifactDirectory)
      this.#moved.set(coordinates.groupId, coordinates.groupId.replaceAll('.', '/'))
    }
    return server.request('DELETE', `/repository/${earlier.repository}/${encodePath(file.path)}`)
  }

  /** Ends the claims that the twins have made, where no deployed file is left. */
  async endClaims(): Promise<Failure | undefined> {
    const { server, targets } = this.#parts
    for (const [target, directory] of this.#moved) {
      const found = await Promise.all(
        targets.hosted().map((name) => server.stat(server.urlOf(name, `${directory}/`))),
      )
      if (found.some((each) => !each.ok || each.value !== undefined)) continue
      const ended = await callRepository(server, removeClaim, { target })
      // 404: it has no claim, or the server is older and stores none.
      if (!ended.ok && ended.error.statusCode !== 404) return ended.error
    }
    return undefined
  }

  /** Besides what upstreams have told, it goes by the copies that the proxies have. */
  async hidden(): Promise<Hidden> {
    const { stored, proxies, asCached } = this.#parts
    await concurrently(this.#deployed, LOOKUP_FILES_MAX, async ([artifact, directory]) => {
      const [holder] = (await stored?.holdersOf(directory, proxies)) ?? []
      if (holder && !this.#published.has(artifact)) this.#published.set(artifact, holder)
    })
    const deployed = [...this.#deployed.keys()].sort()
    const artifacts = deployed.flatMap((artifact) => {
      const repository = this.#published.get(artifact)
      return repository === undefined ? [] : [{ artifact, repository }]
    })
    const repositories = [...(asCached ? this.#checksums.unanswered : proxies)].sort()
    const unknown =
      repositories.length === 0 ? [] : deployed.filter((it) => !this.#published.has(it))
    const groups = [...new Set(unknown.map((artifact) => artifact.replace(/:.*/, '')))]
    return { artifacts, unchecked: { repositories, groups } }
  }

  /** Chooses the repository for a file that a build has fetched from somewhere. */
  async #withOrigin(file: SourceFile, coordinates: Coordinates): Promise<SourceFile> {
    const { proxies, isNamed } = this.#parts
    if (isNamed) return { ...file, origin: undefined }
    const [only] = proxies
    if (only === undefined || (await this.#isOwn(coordinates.groupId))) {
      return { ...file, origin: 'deployed' }
    }
    const remote = proxies.length === 1 ? only : await this.#sourceOf(coordinates)
    return { ...file, origin: { remote: remote ?? 'central' } }
  }

  /** A cached file in a group that was only deployed to would open that group to upstreams. */
  #isOwn(groupId: string): Promise<boolean> {
    const { stored, targets, proxies } = this.#parts
    const has = async (repositories: readonly string[]) =>
      Boolean((await stored?.holdersOf(groupId.replaceAll('.', '/'), repositories))?.length)
    const isOwn = async () => (await has(targets.hosted())) && !(await has(proxies))
    const known = this.#ownGroups.get(groupId) ?? isOwn()
    this.#ownGroups.set(groupId, known)
    return known
  }

  /** The repository whose upstream has this version. */
  async #sourceOf(coordinates: Coordinates): Promise<string | undefined> {
    const { version } = coordinates
    const name = nameOf(coordinates)
    const versions = this.#sources.get(name) ?? new Map<string, Promise<string | undefined>>()
    this.#sources.set(name, versions)
    if (!versions.has(version)) versions.set(version, this.#ask(coordinates))
    return versions.get(version)
  }

  async #ask({ groupId, artifactId, version }: Coordinates): Promise<string | undefined> {
    const pom = { groupId, artifactId, version, extension: 'pom' }
    for (const repository of this.#parts.proxies) {
      if ((await this.#checksums.of(repository, artifactPath(pom))) === undefined) continue
      this.#published.set(nameOf(pom), repository)
      return repository
    }
    return undefined
  }
}

function nameOf({ groupId, artifactId }: Coordinates): string {
  return `${groupId}:${artifactId}`
}
