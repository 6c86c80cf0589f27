import type { Revision } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Remote } from '../../slice/index.ts'
import type { LayoutPath } from '../model/layout.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'

/** A repository stores artifacts, shows those of another server, or shows several others as one. */
export type Repository = Member | GroupRepository

export type Member = HostedRepository | ProxyRepository

/** Which versions of each artifact stay. Durations are as they were given, such as `90d`. */
export type CleanupRules = {
  /** The newest so many. */
  readonly keepVersions?: number | undefined
  /** Keeps the versions that were deployed within this time. */
  readonly keepAge?: string | undefined
  /** Keeps the versions that were downloaded or deployed within this time. */
  readonly keepUsed?: string | undefined
  /** A SNAPSHOT goes once its release exists. */
  readonly dropReleasedSnapshots?: boolean | undefined
  /** The rules apply only to these groups and artifacts (`matchesArtifact`); empty means all. */
  readonly cleanupInclude?: readonly string[] | undefined
  /** They never apply to these. */
  readonly cleanupExclude?: readonly string[] | undefined
}

export type HostedRepository = CleanupRules & {
  readonly type: 'hosted'
  readonly name: string
  readonly versions: 'release' | 'snapshot' | 'any'
  /** Only an administrator may deploy. */
  readonly adminOnly: boolean
  /** The number of newest builds to keep of each `-SNAPSHOT` version; undefined keeps all. */
  readonly snapshotBuildsMax?: number | undefined
  /** The most bytes that its files may have together; 0 or undefined means no limit. */
  readonly quota?: number | undefined
}

/** Files of another server's repository, kept here once somebody has asked for them. */
export type ProxyRepository = Remote & {
  readonly type: 'proxy'
  readonly name: string
  /** The other server is asked for these only. */
  readonly versions: 'release' | 'snapshot' | 'any'
  /** GroupIds, with all below them, for which it is asked; empty means all. */
  readonly allow: readonly string[]
  /** GroupIds, with all below them, for which it is not asked, whatever `allow` says. */
  readonly deny: readonly string[]
  /** How old a copy of `maven-metadata.xml` may be before it is refreshed. */
  readonly metadataAgeMsMax: number
  /** For the files fetched from there; 0 means no limit. */
  readonly storageBytesMax: number
  /** Serves what is here and asks nobody. */
  readonly offline: boolean
  /** Statuses besides 404 and 410 that the other server answers for missing files. */
  readonly notFoundStatuses?: readonly number[] | undefined
  /** `path=checksum`: the SHA-256 or SHA-1 that a file must have, whatever its server publishes. */
  readonly checksumOverrides?: readonly string[] | undefined
  /** Releases that were published less than this ago, such as `7d`, are not served. */
  readonly minAge?: string | undefined
  /** `g:a:v` of releases that are served whatever their age. The artifactId may end with `*`. */
  readonly minAgeExempt?: readonly string[] | undefined
  /**
   * No setting: the servers through which the request came that is being answered, see `via.ts`.
   */
  readonly via?: string
}

export type GroupRepository = {
  readonly type: 'group'
  readonly name: string
  /** Asked in this order. */
  readonly members: readonly Member[]
  /** No setting: its metadata names no plugins, since the reader may not see their group. */
  readonly hidesPlugins?: boolean
}

/** As they are in the settings. */
export type RepositorySettings = Readonly<
  Record<
    string,
    | Omit<HostedRepository, 'name'>
    | Omit<ProxyRepository, 'name'>
    | { readonly type: 'group'; readonly members: readonly string[] }
  >
>

/**
 * Short enough to show new versions the same day, and new builds within minutes; each check costs a
 * request.
 */
const RELEASE_METADATA_AGE_MS_MAX = 60 * 60_000
const SNAPSHOT_METADATA_AGE_MS_MAX = 5 * 60_000

/** A proxy repository with the defaults for what is not given. */
export function proxySettings(
  given: Remote & Partial<Omit<ProxyRepository, 'name' | 'type'>>,
): Omit<ProxyRepository, 'name'> {
  const { versions = 'release' } = given
  const metadataAgeMsMax =
    versions === 'snapshot' ? SNAPSHOT_METADATA_AGE_MS_MAX : RELEASE_METADATA_AGE_MS_MAX
  const defaults = { allow: [], deny: [], metadataAgeMsMax, storageBytesMax: 0, offline: false }
  return { type: 'proxy', versions, ...defaults, ...given }
}

/** Every node has these. Commands may change them, unless they are declared otherwise. */
export const BUILT_IN: RepositorySettings = {
  releases: { type: 'hosted', versions: 'release', adminOnly: false },
  snapshots: { type: 'hosted', versions: 'snapshot', adminOnly: false },
  public: { type: 'group', members: ['releases', 'snapshots'] },
  infra: { type: 'hosted', versions: 'any', adminOnly: true },
}

/** A repository that was added or changed by command. */
export type AddedRepository = {
  readonly name: string
  readonly settings: RepositorySettings[string]
  /** When it was added, and when it was last changed, in revisions of the control state. */
  readonly since: Revision
  readonly revision: Revision
}

/**
 * All repositories by name: declared ones, which no command changes, built-in ones, and those that
 * were added since.
 */
export class Repositories {
  /** The repositories of the node's settings, the built-in ones too. */
  readonly #given: RepositorySettings
  readonly #isOffline: boolean
  #settings: RepositorySettings
  #byName: ReadonlyMap<string, Repository>

  /** With `isOffline` no remote is ever asked for anything. */
  constructor(given: RepositorySettings, isOffline = false) {
    this.#given = given
    this.#isOffline = isOffline
    this.#settings = given
    this.#byName = repositoriesIn(given, isOffline)
  }

  /** Has exactly these, in the order in which they were added, besides the given ones. */
  use(added: readonly AddedRepository[], isOffline = false): void {
    const fresh = added.filter(({ name }) => !this.isDeclared(name))
    const changed = fresh.map((each) => [each.name, each.settings] as const)
    const settings = { ...this.#given, ...Object.fromEntries(changed) }
    const { [PUBLIC]: shown } = settings
    if (shown?.type === 'group') {
      const listed = fresh.find(({ name }) => name === PUBLIC)?.revision ?? 0
      const later = fresh.filter(({ name, since }) => since > listed && !this.isBuiltIn(name))
      const members = withLater(shown.members, later, settings)
      Object.assign(settings, { [PUBLIC]: { ...shown, members } })
    }
    this.#settings = settings
    this.#byName = repositoriesIn(settings, isOffline || this.#isOffline)
  }

  /** Whether it is in the settings of this node, where alone it can be changed. */
  isDeclared(name: string): boolean {
    return Object.hasOwn(this.#given, name) && !this.isBuiltIn(name)
  }

  isBuiltIn(name: string): boolean {
    const { [name]: builtIn } = BUILT_IN
    return builtIn !== undefined && JSON.stringify(builtIn) === JSON.stringify(this.#given[name])
  }

  /** All as they are set, with the defaults. */
  get settings(): RepositorySettings {
    return this.#settings
  }

  names(): string[] {
    return [...this.#byName.keys()]
  }

  hosted(): readonly HostedRepository[] {
    return [...this.#byName.values()].filter((it) => it.type === 'hosted')
  }

  proxies(): readonly ProxyRepository[] {
    return [...this.#byName.values()].filter((it) => it.type === 'proxy')
  }

  all(): readonly Repository[] {
    return [...this.#byName.values()]
  }

  /** All hosted repositories as one. */
  allHosted(): Repository {
    const members = this.hosted()
    return { type: 'group', name: members.map(({ name }) => name).join(', '), members }
  }

  find(name: string): Result<Repository, Refusal> {
    const repository = this.#byName.get(name)
    if (repository !== undefined) return ok(repository)
    return err(
      refusal(
        'not-found',
        `There is no repository '${name}'. There are ${this.names().join(', ')}.`,
      ),
    )
  }

  /**
   * Where artifacts that are deployed to this repository go: to itself, or to the only hosted one
   * of a group.
   */
  findHosted(name: string): Result<HostedRepository, Refusal> {
    const found = this.find(name)
    if (!found.ok) return found
    const repository = found.value
    const own = hostedOf(repository)
    const [only] = own
    if (only !== undefined && own.length === 1) return ok(only)
    const hosted = own.length > 0 ? own : this.hosted()
    const what = repository.type === 'proxy' ? `a copy of ${repository.url}` : 'a group'
    const names = hosted.map((member) => member.name).join(' or ')
    return err(refusal('read-only', `'${name}' is ${what}: deploy to ${names}.`))
  }
}

/**
 * The repository from which builds resolve. What is added by command is in it without being named.
 */
const PUBLIC = 'public'

/**
 * Hosted repositories come before those of other servers, which are asked last. Groups are made of
 * the others, and stay out.
 */
function withLater(
  members: readonly string[],
  later: readonly AddedRepository[],
  all: RepositorySettings,
): readonly string[] {
  const fresh = later.filter(({ name }) => !members.includes(name))
  const namesOf = (type: Repository['type']) =>
    fresh.filter(({ settings }) => settings.type === type).map(({ name }) => name)
  const remote = members.findIndex((name) => all[name]?.type === 'proxy')
  const end = remote < 0 ? members.length : remote
  const [own, others] = [members.slice(0, end), members.slice(end)]
  return [...own, ...namesOf('hosted'), ...others, ...namesOf('proxy')]
}

function repositoriesIn(
  settings: RepositorySettings,
  isOffline = false,
): ReadonlyMap<string, Repository> {
  const all = new Map<string, Repository>()
  for (const [name, given] of Object.entries(settings)) {
    if (given.type === 'group') continue
    const isProxy = given.type === 'proxy'
    all.set(
      name,
      isProxy ? { name, ...given, offline: given.offline || isOffline } : { name, ...given },
    )
  }
  const single = new Map(all) as ReadonlyMap<string, Member>
  for (const [name, { type }] of Object.entries(settings)) {
    if (type !== 'group') continue
    const members = [...memberNamesOf(name, settings)].flatMap((each) => single.get(each) ?? [])
    all.set(name, { type, name, members })
  }
  return all
}

/**
 * The names of a repository and of all that it consists of, each once, in the order in which they
 * are asked.
 */
export function memberNamesOf(
  name: string,
  settings: RepositorySettings,
  found: Set<string> = new Set(),
): ReadonlySet<string> {
  if (found.has(name)) return found
  found.add(name)
  const given = settings[name]
  if (given?.type === 'group') {
    for (const member of given.members) memberNamesOf(member, settings, found)
  }
  return found
}

/** The repositories behind a repository that keep files, in the order in which they are asked. */
export function membersOf(repository: Repository): readonly Member[] {
  return repository.type === 'group' ? repository.members : [repository]
}

/** The members that are hosted repositories. */
export function hostedOf(repository: Repository): readonly HostedRepository[] {
  return membersOf(repository).filter((member) => member.type === 'hosted')
}

/** The members that are proxy repositories. */
export function proxiesOf(repository: Repository): readonly ProxyRepository[] {
  return membersOf(repository).filter((member) => member.type === 'proxy')
}

/** Whether the repository's policy lets this path be deployed. */
export function checkVersionPolicy(
  repository: HostedRepository,
  layout: LayoutPath,
): Result<void, Refusal> {
  if (repository.versions === 'any') return ok(undefined)
  const version = versionOf(layout)
  if (version === undefined) return ok(undefined)
  if (isSnapshot(version) === (repository.versions === 'snapshot')) return ok(undefined)
  const wanted = repository.versions === 'snapshot' ? 'SNAPSHOT versions' : 'release versions'
  return err(
    refusal('policy', `'${repository.name}' takes ${wanted} only, and ${version} is not one.`),
  )
}

function versionOf(layout: LayoutPath): string | undefined {
  switch (layout.kind) {
    case 'artifact':
      return layout.baseVersion
    case 'checksum':
      return versionOf(layout.target)
    case 'metadata':
      return layout.level.kind === 'version' ? layout.level.baseVersion : undefined
    case 'other':
      return layout.version
  }
}
