import type { Repository } from '../../api-types/repositories.ts'
import { shellWord } from '../../base/shell-word.ts'
import { isSnapshot, parseLayout, repositoryNameFor } from '../../maven/index.ts'
import type { Remote, SourceFile } from './source.ts'

/** A repository in Aether, as listed by the server. */
export type KnownRepository = Pick<
  Repository,
  'name' | 'type' | 'versions' | 'url' | 'keepAge' | 'keepUsed'
>

/**
 * Destination of a file, or the reason why it has none. For a cached copy, `origin` is the
 * upstream's URL.
 */
export type Target =
  | { readonly repository: string; readonly origin?: string }
  | { readonly missing: string; readonly next: string }

/** Repositories that exist on every server. Only administrators can list the others. */
export const DEFAULT_REPOSITORIES: readonly KnownRepository[] = [
  { name: 'releases', type: 'hosted', versions: 'release' },
  { name: 'snapshots', type: 'hosted', versions: 'snapshot' },
]

/** Typical names of hosted and of proxy repositories on other servers. */
const HOSTED_NAME = /release|snapshot|^internal$|^private$|local|third.?party/i
const PROXY_NAME = /central|jcenter|(?:cache|remote|proxy)$/i

/** Reports whether a source repository looks like a proxy, by its origin or else by its name. */
export function mayBeCopy(of: Partial<Pick<SourceFile, 'repository' | 'origin'>> = {}): boolean {
  const { repository = '', origin } = of
  return origin === undefined ? PROXY_NAME.test(repository) : typeof origin === 'object'
}

/** Chooses the target repository for each imported file. */
export class Targets {
  readonly #known: readonly KnownRepository[]
  readonly #named: KnownRepository | undefined
  readonly #isSingle: boolean
  readonly #chosen: ReadonlyMap<string, string>

  /**
   * Creates the mapping from source files to the `known` repositories.
   * - `named` is the user's choice for files whose source repository has no namesake in Aether.
   * - `isSingle` means that the source's name may be arbitrary, so `named` is preferred.
   * - `chosen` maps source repository names to targets, and overrides everything else.
   */
  constructor(
    known: readonly KnownRepository[],
    named: string | undefined,
    isSingle: boolean,
    chosen: ReadonlyMap<string, string> = new Map(),
  ) {
    this.#chosen = chosen
    this.#known = known
    const found = known.find(({ name }) => name === named)
    this.#named = found ?? (named === undefined ? undefined : { name: named, type: 'hosted' })
    this.#isSingle = isSingle
  }

  /** Returns the names of the hosted repositories. */
  hosted(): readonly string[] {
    return this.#known.filter(({ type }) => type === 'hosted').map(({ name }) => name)
  }

  /**
   * Returns the target of a file. For a metadata file, `versions` are the versions that it lists.
   */
  of({ path, repository, origin }: SourceFile, versions: readonly string[] = []): Target {
    const explicit = this.#known.find(({ name }) => name === this.#chosen.get(repository ?? ''))
    if (explicit?.type === 'proxy') return copyIn(explicit)
    if (explicit !== undefined) return { repository: explicit.name }
    if (typeof origin === 'object') return this.#proxyTargetFor(origin)
    const kind = belongsToSnapshot(path, versions) ? 'snapshot' : 'release'
    const ownName = repositoryNameFor(repository ?? '')
    const namesake = this.#known.find(({ name }) => name === ownName)
    const candidates = this.#isSingle && this.#named ? [this.#named] : [namesake, this.#named]
    const chosen = candidates.find((each) => each?.type === 'hosted' && acceptsVersions(each, kind))
    if (origin === undefined) {
      const proxy = candidates.find((each) => each?.type === 'proxy')
      if (proxy !== undefined) return copyIn(proxy)
      if (chosen === undefined && repository && PROXY_NAME.test(repository))
        return this.#proxyTargetFor({ remote: repository })
    }
    const isOwn = origin === 'deployed' || this.#isSingle || HOSTED_NAME.test(repository ?? '')
    const found = chosen ?? (isOwn ? this.#defaultRepository(kind) : undefined)
    if (found !== undefined) return { repository: found.name }
    if (namesake?.type === 'group')
      return { missing: `${repository} is a group here`, next: IMPORT_MEMBERS_HINT }
    return {
      missing: `the server has no repository ${repository}`,
      next: `Add it with aether repo add ${shellWord(ownName)} --type hosted. For a proxy of another server, use --url <its address> instead of --type.`,
    }
  }

  /**
   * Returns the default hosted repository. Nexus-style names are preferred, because they exist only
   * if someone created them on purpose.
   */
  #defaultRepository(kind: string): KnownRepository | undefined {
    const names = [`maven-${kind}s`, `${kind}s`]
    const own = this.#known.filter((each) => each.type === 'hosted' && acceptsVersions(each, kind))
    return names.map((name) => own.find((each) => each.name === name)).find(Boolean)
  }

  #proxyTargetFor({ remote, url }: Remote): Target {
    const plain = normalizeProxyName(remote)
    const proxies = this.#known.filter(({ type }) => type === 'proxy')
    const found =
      proxies.find((each) => url !== undefined && isSameAddress(each.url, url)) ??
      proxies.find(({ name }) => name === remote) ??
      proxies.find(({ name }) => normalizeProxyName(name) === plain)
    if (found !== undefined) return copyIn(found)
    if (this.#named?.type === 'proxy') return copyIn(this.#named)
    const address = url ?? (plain === 'central' ? undefined : '<its address>')
    const quotedUrlFlag = address === undefined ? '' : ` --url ${shellWord(address)}`
    return {
      missing: `they were cached from ${remote}, which is not configured on this server`,
      next: `aether repo add ${shellWord(plain)}${quotedUrlFlag}, or specify the correct repository with --repository.`,
    }
  }
}

const IMPORT_MEMBERS_HINT = 'Its files are imported through its member repositories.'

function copyIn({ name, url = '' }: KnownRepository): Target {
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
  return layout.kind === 'metadata'
    ? layout.level.kind === 'version'
    : isSnapshot(layout.artifactDirectory)
}
