import { defaultMetadataMinutes, type SettingsOf } from '../../api-types/repository-settings.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Remote } from '../../slice/index.ts'
import type { LayoutPath } from '../model/layout.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'

/** A repository stores artifacts, shows those of an upstream, or shows several others as one. */
export type Repository = Member | GroupRepository

export type Member = HostedRepository | ProxyRepository

/** Which versions of each artifact stay. */
export type CleanupRules = Pick<
  SettingsOf<'hosted'>,
  | 'keepVersions'
  | 'keepAge'
  | 'keepUsed'
  | 'dropReleasedSnapshots'
  | 'cleanupInclude'
  | 'cleanupExclude'
>

export type HostedRepository = SettingsOf<'hosted'> & {
  readonly name: string
  readonly adminOnly: boolean
  /** No setting: this is a stage for that repository, whose rights and quota hold here. */
  readonly destination?: HostedRepository
}

/** Files of an upstream's repository, kept here once somebody has asked for them. */
export type ProxyRepository = Remote &
  Omit<SettingsOf<'proxy'>, 'metadataMaxAgeMinutes' | 'timeoutSeconds'> & {
    readonly name: string
    readonly versions: HostedRepository['versions']
    readonly allow: readonly string[]
    readonly deny: readonly string[]
    /** How old a copy of `maven-metadata.xml` may be before it is refreshed. */
    readonly metadataAgeMsMax: number
    /** 0 means no limit. */
    readonly storageBytesMax: number
    readonly offline: boolean
    /** No setting: the servers through which the current request came, see `via.ts`. */
    readonly via?: string
    /** No setting: the failing members that the current request has skipped. */
    readonly standsInFor?: readonly string[]
    /** No setting: the `exclusive` lists of all proxies on the server, longest groupId first. */
    readonly exclusiveGroups?: readonly ExclusiveGroup[]
  }

export type ExclusiveGroup = { readonly groupId: string; readonly proxy: string }

/** Returns the proxy for a request that has skipped these members, whose rules then apply too. */
export function standingInFor(
  proxy: ProxyRepository,
  skipped: readonly Pick<ProxyRepository, 'name'>[],
): ProxyRepository {
  return skipped.length === 0 ? proxy : { ...proxy, standsInFor: skipped.map(({ name }) => name) }
}

export type GroupRepository = {
  readonly type: 'group'
  readonly name: string
  /** Asked in this order. */
  readonly members: readonly Member[]
  readonly challengeAnonymous?: boolean | undefined
  /** No setting: its metadata names no plugins, since the reader may not see their group. */
  readonly hidesPlugins?: boolean
}

/** A build cache has no artifacts. It is no `Repository`, so nothing that handles those sees it. */
export type CacheRepository = SettingsOf<'cache'> & { readonly name: string }

/** As they are in the settings. */
export type RepositorySettings = Readonly<
  Record<
    string,
    | Omit<HostedRepository, 'name'>
    | Omit<ProxyRepository, 'name'>
    | Omit<CacheRepository, 'name'>
    | SettingsOf<'group'>
  >
>

/** A proxy repository with the defaults for what is not given. */
export function proxySettings(
  given: Remote & Omit<SettingsOf<'proxy'>, 'type'> & { readonly metadataAgeMsMax?: number },
): Omit<ProxyRepository, 'name'> {
  const {
    versions = 'release',
    allow = [],
    deny = [],
    storageBytesMax = 0,
    offline = false,
  } = given
  const { metadataAgeMsMax = defaultMetadataMinutes(versions) * 60_000 } = given
  return {
    type: 'proxy',
    ...given,
    versions,
    allow,
    deny,
    metadataAgeMsMax,
    storageBytesMax,
    offline,
  }
}

/** The repository from which builds resolve. */
export const PUBLIC = 'public'

export const BUILT_IN_MEMBERS: readonly string[] = ['releases', 'snapshots']

/** Every node has these. Commands may change them, unless they are declared otherwise. */
export const BUILT_IN: RepositorySettings = {
  releases: { type: 'hosted', versions: 'release', adminOnly: false },
  snapshots: { type: 'hosted', versions: 'snapshot', adminOnly: false },
  public: { type: 'group', members: BUILT_IN_MEMBERS },
  infra: { type: 'hosted', versions: 'any', adminOnly: true },
}

/** `before` is undefined for a repository that is added, `after` for one that is removed. */
export type RepositoryChange = {
  readonly name: string
  readonly before: RepositorySettings[string] | undefined
  readonly after: RepositorySettings[string] | undefined
}

/** A repository that was added or changed by command. */
export type AddedRepository = {
  readonly name: string
  readonly settings: RepositorySettings[string]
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
  #caches: ReadonlyMap<string, CacheRepository>

  /** With `isOffline` no upstream is ever asked for anything. */
  constructor(given: RepositorySettings, isOffline = false) {
    this.#given = given
    this.#isOffline = isOffline
    this.#settings = given
    this.#byName = repositoriesIn(given, isOffline)
    this.#caches = cachesIn(given)
  }

  /**
   * Has exactly these besides the given ones. `publicMembers` is the stored list of `public`; a
   * declared `public` takes from it only the repositories that were added by command.
   */
  use(
    added: readonly AddedRepository[],
    isOffline = false,
    publicMembers = BUILT_IN_MEMBERS,
  ): void {
    const fresh = added.filter(({ name }) => !this.isDeclared(name))
    const changed = fresh.map((each) => [each.name, each.settings] as const)
    const settings = { ...this.#given, ...Object.fromEntries(changed) }
    const { [PUBLIC]: shown } = settings
    if (shown?.type === 'group') {
      const joined = publicMembers.filter((name) => this.isAdded(name))
      const members = this.isDeclared(PUBLIC)
        ? withJoined(shown.members, joined, (name) => settings[name]?.type)
        : publicMembers
      Object.assign(settings, { [PUBLIC]: { ...shown, members } })
    }
    this.#settings = settings
    this.#byName = repositoriesIn(settings, isOffline || this.#isOffline)
    this.#caches = cachesIn(settings)
  }

  /** Whether it is in the settings of this node, where alone it can be changed. */
  isDeclared(name: string): boolean {
    return Object.hasOwn(this.#given, name) && !this.isBuiltIn(name)
  }

  /** Whether a repository of this name is neither declared nor built in. */
  isAdded(name: string): boolean {
    return !Object.hasOwn(this.#given, name)
  }

  isBuiltIn(name: string): boolean {
    const { [name]: builtIn } = BUILT_IN
    return builtIn !== undefined && JSON.stringify(builtIn) === JSON.stringify(this.#given[name])
  }

  /** All as they are set, with the defaults. */
  get settings(): RepositorySettings {
    return this.#settings
  }

  get caches(): ReadonlyMap<string, CacheRepository> {
    return this.#caches
  }

  /** Without the build caches, as are all that follow. */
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
    if (this.#caches.has(name)) {
      return err(refusal('not-found', `'${name}' is a build cache, which has no artifacts.`))
    }
    return err(
      refusal(
        'not-found',
        `There is no repository '${name}'. Available repositories: ${this.names().join(', ')}.`,
      ),
    )
  }

  /** For work that has to end although its repository was removed meanwhile. */
  hostedOrRemoved(name: string): HostedRepository {
    const found = this.#byName.get(name)
    return found?.type === 'hosted'
      ? found
      : { type: 'hosted', name, versions: 'any', adminOnly: false }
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
    const what = repository.type === 'proxy' ? `a proxy of ${repository.url}` : 'a group'
    const names = hosted.map((member) => member.name).join(' or ')
    const summary = `deploy to ${names}`
    return err({ ...refusal('read-only', `'${name}' is ${what}: ${summary}.`), summary })
  }
}

/**
 * Hosted repositories join before those of upstreams, which are asked last. Groups and build caches
 * stay out.
 */
export function withJoined(
  members: readonly string[],
  joining: readonly string[],
  typeOf: (name: string) => RepositorySettings[string]['type'] | undefined,
): readonly string[] {
  const namesOf = (type: Member['type']) =>
    joining.filter((name) => !members.includes(name) && typeOf(name) === type)
  const firstProxy = members.findIndex((name) => typeOf(name) === 'proxy')
  const end = firstProxy < 0 ? members.length : firstProxy
  const [own, others] = [members.slice(0, end), members.slice(end)]
  return [...own, ...namesOf('hosted'), ...others, ...namesOf('proxy')]
}

function repositoriesIn(
  settings: RepositorySettings,
  isOffline = false,
): ReadonlyMap<string, Repository> {
  const all = new Map<string, Repository>()
  const exclusiveGroups = exclusiveGroupsIn(settings)
  for (const [name, given] of Object.entries(settings)) {
    if (given.type === 'hosted') all.set(name, { name, ...given })
    if (given.type !== 'proxy') continue
    all.set(name, { name, ...given, offline: given.offline || isOffline, exclusiveGroups })
  }
  const single = new Map(all) as ReadonlyMap<string, Member>
  for (const [name, given] of Object.entries(settings)) {
    if (given.type !== 'group') continue
    const members = [...memberNamesOf(name, settings)].flatMap((each) => single.get(each) ?? [])
    all.set(name, { ...given, name, members })
  }
  return all
}

function exclusiveGroupsIn(settings: RepositorySettings): readonly ExclusiveGroup[] {
  const groups = Object.entries(settings).flatMap(([proxy, given]) =>
    given.type === 'proxy' ? (given.exclusive ?? []).map((groupId) => ({ groupId, proxy })) : [],
  )
  return groups.sort((a, b) => b.groupId.length - a.groupId.length)
}

function cachesIn(settings: RepositorySettings): ReadonlyMap<string, CacheRepository> {
  const caches = new Map<string, CacheRepository>()
  for (const [name, given] of Object.entries(settings)) {
    if (given.type === 'cache') caches.set(name, { name, ...given })
  }
  return caches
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

export function isStage(member: Member): boolean {
  return member.type === 'hosted' && member.destination !== undefined
}

/** The repository whose rights and quota hold for a member's files. */
export function accountOf<Of extends Member>(member: Of): Of | HostedRepository {
  return (member.type === 'hosted' && member.destination) || member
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
  const other = repository.versions === 'snapshot' ? 'releases' : 'snapshots'
  const detail = `'${repository.name}' accepts ${wanted} only, so it rejects ${version}.`
  const advice = repository.name === other ? 'another repository' : `a repository such as ${other}`
  const summary = `it accepts ${wanted} only, so deploy to ${advice}`
  return err({ ...refusal('policy', detail), summary })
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
