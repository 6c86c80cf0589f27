import type { Repository } from '../../api-types/repositories.ts'
import { shellWord } from '../../base/shell-word.ts'
import { isSnapshot, parseLayout, repositoryNameFor } from '../../maven/index.ts'
import type { Remote, SourceFile } from './source.ts'

/** A repository of the server, as it lists them. */
export type Known = Pick<Repository, 'name' | 'type' | 'versions' | 'url' | 'keepAge' | 'keepUsed'>

/**
 * Where a file goes; `origin` is the address of the server from which it is a copy. Or why nothing
 * takes it.
 */
export type Target =
  | { readonly repository: string; readonly origin?: string }
  | { readonly missing: string; readonly next: string }

/** The repositories that every server has. Only administrators can list the others. */
export const USUAL: readonly Known[] = [
  { name: 'releases', type: 'hosted', versions: 'release' },
  { name: 'snapshots', type: 'hosted', versions: 'snapshot' },
]

/** Names that other servers give to what is deployed to them, and to what they keep of others. */
const DEPLOYED = /release|snapshot|^internal$|^private$|local|third.?party/i
const FETCHED = /central|jcenter|(?:cache|remote|proxy)$/i

/** Whether a repository of the source is a proxy, by its origin or else by its name. */
export function mayBeCopy(of: Partial<Pick<SourceFile, 'repository' | 'origin'>> = {}): boolean {
  const { repository = '', origin } = of
  return origin === undefined ? FETCHED.test(repository) : typeof origin === 'object'
}

/** Finds the repository for each file. */
export class Targets {
  readonly #known: readonly Known[]
  readonly #named: Known | undefined
  readonly #isSingle: boolean
  readonly #chosen: ReadonlyMap<string, string>

  /**
   * `named` is the user's choice for files whose own repository the server does not have. With
   * `isSingle` the name of that does not have to mean anything, and `named` goes first. `chosen` has the targets of
   * repositories by their names in the source, and wins over everything else.
   */
  constructor(
    known: readonly Known[],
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

  /** The names of the hosted repositories. */
  hosted(): readonly string[] {
    return this.#known.filter(({ type }) => type === 'hosted').map(({ name }) => name)
  }

  /** `versions` are those that a metadata file names. */
  of({ path, repository, origin }: SourceFile, versions: readonly string[] = []): Target {
    const decided = this.#known.find(({ name }) => name === this.#chosen.get(repository ?? ''))
    if (decided?.type === 'proxy') return copyIn(decided)
    if (decided !== undefined) return { repository: decided.name }
    if (typeof origin === 'object') return this.#copyOf(origin)
    const kind = isOfSnapshot(path, versions) ? 'snapshot' : 'release'
    const ownName = repositoryNameFor(repository ?? '')
    const same = this.#known.find(({ name }) => name === ownName)
    const candidates = this.#isSingle && this.#named ? [this.#named] : [same, this.#named]
    const chosen = candidates.find((each) => each?.type === 'hosted' && takes(each, kind))
    if (origin === undefined) {
      const proxy = candidates.find((each) => each?.type === 'proxy')
      if (proxy !== undefined) return copyIn(proxy)
      if (chosen === undefined && repository && FETCHED.test(repository))
        return this.#copyOf({ remote: repository })
    }
    const isOwn = origin === 'deployed' || this.#isSingle || DEPLOYED.test(repository ?? '')
    const found = chosen ?? (isOwn ? this.#usual(kind) : undefined)
    if (found !== undefined) return { repository: found.name }
    if (same?.type === 'group')
      return { missing: `${repository} is a group here`, next: OF_MEMBERS }
    return {
      missing: `the server has no repository ${repository}`,
      next: `Add it with aether repo add ${shellWord(ownName)} --type hosted. For a proxy of another server, use --url <its address> instead of --type.`,
    }
  }

  /** Repositories with the names of Nexus are there only if somebody wants them. */
  #usual(kind: string): Known | undefined {
    const names = [`maven-${kind}s`, `${kind}s`]
    const own = this.#known.filter((each) => each.type === 'hosted' && takes(each, kind))
    return names.map((name) => own.find((each) => each.name === name)).find(Boolean)
  }

  #copyOf({ remote, url }: Remote): Target {
    const plain = plainName(remote)
    const proxies = this.#known.filter(({ type }) => type === 'proxy')
    const found =
      proxies.find((each) => url !== undefined && isSameAddress(each.url, url)) ??
      proxies.find(({ name }) => name === remote) ??
      proxies.find(({ name }) => plainName(name) === plain)
    if (found !== undefined) return copyIn(found)
    if (this.#named?.type === 'proxy') return copyIn(this.#named)
    const address = url ?? (plain === 'central' ? undefined : '<its address>')
    return {
      missing: `they were cached from ${remote}, which is not configured on this server`,
      next: `aether repo add ${shellWord(plain)}${address === undefined ? '' : ` --url ${shellWord(address)}`}, or specify the correct repository with --repository.`,
    }
  }
}

const OF_MEMBERS = 'Its files are imported through its member repositories.'

function copyIn({ name, url = '' }: Known): Target {
  return { repository: name, origin: url }
}

function isSameAddress(one: string | undefined, other: string): boolean {
  return one?.replace(/\/+$/, '') === other.replace(/\/+$/, '')
}

/** `maven-central` of Nexus, `central-cache` of Artifactory and `central` of Maven are the same. */
function plainName(name: string): string {
  return name.toLowerCase().replace(/^maven-|-(?:cache|remote|proxy)$/g, '')
}

function takes({ versions = 'any' }: Known, kind: string): boolean {
  return versions === 'any' || versions === kind
}

function isOfSnapshot(path: string, versions: readonly string[]): boolean {
  if (versions.length > 0) return versions.every(isSnapshot)
  const layout = parseLayout(path)
  if (layout.kind === 'artifact') return isSnapshot(layout.baseVersion)
  return layout.kind === 'metadata'
    ? layout.level.kind === 'version'
    : isSnapshot(layout.artifactDirectory)
}
