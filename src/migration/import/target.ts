import type { Repository } from '../../api-types/repositories.ts'
import { shellWord } from '../../base/shell-word.ts'
import { isSnapshot, parseLayout, repositoryNameFor } from '../../maven/index.ts'
import type { Remote, SourceFile } from './source.ts'

/** A repository in Aether, as listed by the server. */
export type KnownRepository = Pick<
  Repository,
  'name' | 'type' | 'versions' | 'url' | 'keepAge' | 'keepUsed' | 'keepFilesAge' | 'keepFilesUsed'
>

/**
 * Destination of a file, or the reason why it has none. For a cached copy, `origin` is the
 * upstream's URL.
 */
export type Target =
  | { readonly repository: string; readonly origin?: string }
  | { readonly missing: string; readonly next: string }

/**
 * The default repositories. They are assumed to exist if the user is not an administrator, and so
 * cannot list the server's repositories.
 */
export const DEFAULT_REPOSITORIES: readonly KnownRepository[] = [
  { name: 'releases', type: 'hosted', versions: 'release' },
  { name: 'snapshots', type: 'hosted', versions: 'snapshot' },
]

/** Typical names of hosted and of proxy repositories on other servers. */
const HOSTED_NAME = /release|snapshot|^internal$|^private$|local|third.?party/i
const PROXY_NAME = /central|jcenter|(?:cache|remote|proxy)$/i

type TargetOptions = {
  /** The user's choice for files whose source repository has no namesake in Aether. */
  readonly requestedName: string | undefined
  /** Whether the source's name may be arbitrary, so that `requestedName` is preferred. */
  readonly isSingle: boolean
  /** Target repository by source repository name. It overrides everything else. */
  readonly targetBySource?: ReadonlyMap<string, string> | undefined
}

/** Reports whether the target is a proxy repository, which stores the file as a cached copy. */
export function isProxyTarget(target: Target): boolean {
  return 'repository' in target && target.origin !== undefined
}

/** Reports whether a source repository looks like a proxy, by its origin or else by its name. */
export function mayBeCopy(
  source: Partial<Pick<SourceFile, 'repository' | 'origin'>> = {},
): boolean {
  const { repository = '', origin } = source
  return origin === undefined ? PROXY_NAME.test(repository) : typeof origin === 'object'
}

/** Chooses the target repository for each imported file. */
export class Targets {
  readonly #repositories: readonly KnownRepository[]
  readonly #requested: KnownRepository | undefined
  readonly #isSingle: boolean
  readonly #targetBySource: ReadonlyMap<string, string>

  /** Creates the mapping from source files to Aether's `repositories`. */
  constructor(
    repositories: readonly KnownRepository[],
    { requestedName, isSingle, targetBySource = new Map() }: TargetOptions,
  ) {
    this.#repositories = repositories
    this.#isSingle = isSingle
    this.#targetBySource = targetBySource
    if (requestedName !== undefined) {
      const listed = repositories.find(({ name }) => name === requestedName)
      this.#requested = listed ?? { name: requestedName, type: 'hosted' }
    }
  }

  /** Returns the names of the hosted repositories. */
  hosted(): readonly string[] {
    return this.#repositories.filter(({ type }) => type === 'hosted').map(({ name }) => name)
  }

  /**
   * Returns the target of a file. An explicit mapping comes first, and a cached copy goes to a
   * proxy. Any other file goes to the repository with the same name, to the requested repository,
   * or else to a default hosted repository. For a metadata file, `versions` are the versions that
   * it lists.
   */
  of({ path, repository, origin }: SourceFile, versions: readonly string[] = []): Target {
    const explicitName = this.#targetBySource.get(repository ?? '')
    const explicit = this.#repositories.find(({ name }) => name === explicitName)
    if (explicit?.type === 'proxy') return proxyTarget(explicit)
    if (explicit !== undefined) return { repository: explicit.name }
    if (typeof origin === 'object') return this.#proxyTargetFor(origin)
    const kind = belongsToSnapshot(path, versions) ? 'snapshot' : 'release'
    const aetherName = repositoryNameFor(repository ?? '')
    const namesake = this.#repositories.find(({ name }) => name === aetherName)
    const candidates =
      this.#isSingle && this.#requested ? [this.#requested] : [namesake, this.#requested]
    const hostedCandidate = candidates.find(
      (each) => each?.type === 'hosted' && acceptsVersions(each, kind),
    )
    if (origin === undefined) {
      const proxy = candidates.find((each) => each?.type === 'proxy')
      if (proxy !== undefined) return proxyTarget(proxy)
      if (hostedCandidate === undefined && repository && PROXY_NAME.test(repository))
        return this.#proxyTargetFor({ remote: repository })
    }
    const isFromHosted =
      origin === 'deployed' || this.#isSingle || HOSTED_NAME.test(repository ?? '')
    const found = hostedCandidate ?? (isFromHosted ? this.#defaultRepository(kind) : undefined)
    if (found !== undefined) return { repository: found.name }
    if (namesake?.type === 'group')
      return { missing: `${repository} is a group here`, next: IMPORT_MEMBERS_HINT }
    return {
      missing: `the server has no repository ${repository}`,
      next: `Add it with aether repo add ${shellWord(aetherName)} --type hosted. For a proxy of another server, use --url <its address> instead of --type.`,
    }
  }

  /**
   * Returns the default hosted repository. Nexus-style names are preferred, because they exist only
   * if someone created them on purpose.
   */
  #defaultRepository(kind: string): KnownRepository | undefined {
    const names = [`maven-${kind}s`, `${kind}s`]
    const eligible = this.#repositories.filter(
      (each) => each.type === 'hosted' && acceptsVersions(each, kind),
    )
    return names.map((name) => eligible.find((each) => each.name === name)).find(Boolean)
  }

  #proxyTargetFor({ remote, url }: Remote): Target {
    const normalizedName = normalizeProxyName(remote)
    const proxies = this.#repositories.filter(({ type }) => type === 'proxy')
    const found =
      proxies.find((each) => url !== undefined && isSameAddress(each.url, url)) ??
      proxies.find(({ name }) => name === remote) ??
      proxies.find(({ name }) => normalizeProxyName(name) === normalizedName)
    if (found !== undefined) return proxyTarget(found)
    if (this.#requested?.type === 'proxy') return proxyTarget(this.#requested)
    // `aether repo add central` needs no URL.
    const placeholder = normalizedName === 'central' ? undefined : '<its address>'
    const address = url ?? placeholder
    const quotedUrlFlag = address === undefined ? '' : ` --url ${shellWord(address)}`
    return {
      missing: `they were cached from ${remote}, which is not configured on this server`,
      next: `aether repo add ${shellWord(normalizedName)}${quotedUrlFlag}, or specify the correct repository with --repository.`,
    }
  }
}

const IMPORT_MEMBERS_HINT = 'Its files are imported through its member repositories.'

function proxyTarget({ name, url = '' }: KnownRepository): Target {
  return { repository: name, origin: url }
}

function isSameAddress(one: string | undefined, other: string): boolean {
  return one?.replace(/\/+$/, '') === other.replace(/\/+$/, '')
}

/**
 * Normalizes a proxy name, so that `maven-central` (Nexus), `central-cache` (Artifactory) and
 * `central` (Maven) are equal.
 */
function normalizeProxyName(name: string): string {
  return name.toLowerCase().replace(/^maven-|-(?:cache|remote|proxy)$/g, '')
}

function acceptsVersions({ versions = 'any' }: KnownRepository, kind: string): boolean {
  return versions === 'any' || versions === kind
}

function belongsToSnapshot(path: string, versions: readonly string[]): boolean {
  if (versions.length > 0) return versions.every(isSnapshot)
  const layout = parseLayout(path)
  if (layout.kind === 'artifact') return isSnapshot(layout.baseVersion)
  // Only a SNAPSHOT has metadata at the version level.
  if (layout.kind === 'metadata') return layout.level.kind === 'version'
  return isSnapshot(layout.artifactDirectory)
}
