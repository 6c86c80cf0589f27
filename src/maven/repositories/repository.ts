import { defaultMetadataMinutes, type SettingsOf } from '../../api-types/repository-settings.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import type { Remote } from '../../slice/index.ts'
import type { LayoutPath } from '../model/layout.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'

/**
 * A repository: hosted (stores artifacts), proxy (caches an upstream) or group (combines others).
 */
export type Repository = Member | GroupRepository

export type Member = HostedRepository | ProxyRepository

/** The settings that decide which versions and files a cleanup keeps. */
export type CleanupRules = Pick<SettingsOf<'hosted'>, (typeof CLEANUP_RULE_NAMES)[number]>

export const CLEANUP_RULE_NAMES = [
  'keepVersions',
  'keepAge',
  'keepUsed',
  'keepFinalReleases',
  'keepMatching',
  'keepFilesAge',
  'keepFilesUsed',
  'dropReleasedSnapshots',
  'releasedSnapshotGrace',
  'snapshotBuildsMax',
  'cleanupInclude',
  'cleanupExclude',
] as const

export type HostedRepository = SettingsOf<'hosted'> & {
  readonly name: string
  readonly adminOnly: boolean
  /** Not a setting. Set on a stage: its destination, whose permissions and quota apply to it. */
  readonly destination?: HostedRepository
}

/** A repository that fetches an upstream's files on request, and caches them. */
export type ProxyRepository = Remote &
  Omit<SettingsOf<'proxy'>, 'metadataMaxAgeMinutes' | 'timeoutSeconds'> & {
    readonly name: string
    readonly versions: HostedRepository['versions']
    readonly allow: readonly string[]
    readonly deny: readonly string[]
    /** Maximum age of a cached `maven-metadata.xml` before it is refreshed. */
    readonly metadataAgeMsMax: number
    /** Size limit of the cached files. 0 means no limit. */
    readonly storageBytesMax: number
    readonly offline: boolean
    /** Not a setting. The servers that the current request has passed. See `via.ts`. */
    readonly via?: string
    /** Not a setting. The failing members that the current request has skipped. */
    readonly standsInFor?: readonly string[]
    /** Not a setting. The `exclusive` lists of all proxies on the server, longest groupId first. */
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
  /** The members, in search order. */
  readonly members: readonly Member[]
  readonly challengeAnonymous?: boolean | undefined
  /**
   * Not a setting. Omits plugins from the metadata, because the user may not read their groupId.
   */
  readonly hidesPlugins?: boolean
}

/** A build cache. It has no artifacts, so it is deliberately not part of `Repository`. */
export type CacheRepository = SettingsOf<'cache'> & { readonly name: string }

/** The settings of all repositories, by name. Group members are names. */
export type RepositorySettings = Readonly<
  Record<
    string,
    | Omit<HostedRepository, 'name'>
    | Omit<ProxyRepository, 'name'>
    | Omit<CacheRepository, 'name'>
    | SettingsOf<'group'>
  >
>

/** Returns a proxy's settings with the defaults filled in. */
export function proxySettings(
  settings: Remote & Omit<SettingsOf<'proxy'>, 'type'> & { readonly metadataAgeMsMax?: number },
): Omit<ProxyRepository, 'name'> {
  const {
    versions = 'release',
    allow = [],
    deny = [],
    storageBytesMax = 0,
    offline = false,
  } = settings
  const { metadataAgeMsMax = defaultMetadataMinutes(versions) * 60_000 } = settings
  return {
    type: 'proxy',
    ...settings,
    versions,
    allow,
    deny,
    metadataAgeMsMax,
    storageBytesMax,
    offline,
  }
}

/** Name of the group from which builds resolve artifacts. */
export const PUBLIC = 'public'

export const BUILT_IN_MEMBERS: readonly string[] = ['releases', 'snapshots']

/** The repositories that every node has. Commands may change them unless they are declared. */
export const BUILT_IN: RepositorySettings = {
  releases: { type: 'hosted', versions: 'release', adminOnly: false },
  snapshots: { type: 'hosted', versions: 'snapshot', adminOnly: false },
  public: { type: 'group', members: BUILT_IN_MEMBERS },
  infra: { type: 'hosted', versions: 'any', adminOnly: true },
}

/** A change to a repository. `before` is undefined if it is added, and `after` if it is removed. */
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
 * All repositories by name. A repository is declared (in aether.toml, and commands cannot change
 * it), built in, or added by command.
 */
export class Repositories {
  /** The declared and the built-in repositories. */
  readonly #configured: RepositorySettings
  readonly #isOffline: boolean
  #settings: RepositorySettings
  #byName: ReadonlyMap<string, Repository>
  #caches: ReadonlyMap<string, CacheRepository>

  /**
   * Starts with the declared and the built-in repositories. `isOffline` disables all upstream
   * requests.
   */
  constructor(configured: RepositorySettings, isOffline = false) {
    this.#configured = configured
    this.#isOffline = isOffline
    this.#settings = configured
    this.#byName = collectRepositories(configured, isOffline)
    this.#caches = collectCaches(configured)
  }

  /**
   * Replaces the set of repositories that were added or changed by command. `isOffline` is the
   * cluster-wide switch that disables upstream requests. `publicMembers` is the stored member list
   * of `public`. If `public` is declared, it takes only the added repositories from that list.
   */
  use(
    added: readonly AddedRepository[],
    isOffline = false,
    publicMembers = BUILT_IN_MEMBERS,
  ): void {
    const undeclared = added.filter(({ name }) => !this.isDeclared(name))
    const changed = undeclared.map((each) => [each.name, each.settings] as const)
    const settings = { ...this.#configured, ...Object.fromEntries(changed) }
    const publicGroup = settings[PUBLIC]
    if (publicGroup?.type === 'group') {
      const joined = publicMembers.filter((name) => this.isAdded(name))
      const members = this.isDeclared(PUBLIC)
        ? withJoined(publicGroup.members, joined, (name) => settings[name]?.type)
        : publicMembers
      Object.assign(settings, { [PUBLIC]: { ...publicGroup, members } })
    }
    this.#settings = settings
    this.#byName = collectRepositories(settings, isOffline || this.#isOffline)
    this.#caches = collectCaches(settings)
  }

  /**
   * Reports whether the repository is declared in this node's settings, and is changed only there.
   */
  isDeclared(name: string): boolean {
    return Object.hasOwn(this.#configured, name) && !this.isBuiltIn(name)
  }

  /**
   * Reports whether the name belongs to neither a declared nor a built-in repository. It does not
   * check that the repository exists.
   */
  isAdded(name: string): boolean {
    return !Object.hasOwn(this.#configured, name)
  }

  isBuiltIn(name: string): boolean {
    if (!Object.hasOwn(BUILT_IN, name)) return false
    return JSON.stringify(BUILT_IN[name]) === JSON.stringify(this.#configured[name])
  }

  /** The current settings of all repositories, including defaults. */
  get settings(): RepositorySettings {
    return this.#settings
  }

  get caches(): ReadonlyMap<string, CacheRepository> {
    return this.#caches
  }

  /** Returns the repository names. Like all methods below, it excludes build caches. */
  names(): string[] {
    return [...this.#byName.keys()]
  }

  hosted(): readonly HostedRepository[] {
    return [...this.#byName.values()].filter((each) => each.type === 'hosted')
  }

  proxies(): readonly ProxyRepository[] {
    return [...this.#byName.values()].filter((each) => each.type === 'proxy')
  }

  all(): readonly Repository[] {
    return [...this.#byName.values()]
  }

  /** Returns a group of all hosted repositories. */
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

  /**
   * Returns the hosted repository, or a placeholder if it was removed, so that pending work on its
   * files can finish.
   */
  hostedOrRemoved(name: string): HostedRepository {
    const found = this.#byName.get(name)
    return found?.type === 'hosted'
      ? found
      : { type: 'hosted', name, versions: 'any', adminOnly: false }
  }

  /**
   * Returns an error if the repository, or a stage's destination, is read-only. It consults the
   * current settings, so that an upload that began before the change cannot end after it.
   */
  checkChangeable(member: Member): Refusal | undefined {
    const { name } = accountOf(member)
    if (!this.hostedOrRemoved(name).readOnly) return undefined
    const remedy = this.isDeclared(name)
      ? 'remove read_only from aether.toml'
      : `run: aether repo set ${shellWord(name)} --no-read-only`
    const detail = `'${name}' is read-only. To allow changes, an administrator can ${remedy}`
    return { ...refusal('read-only', detail), summary: 'this repository accepts no changes' }
  }

  /**
   * Returns the target of deploys to a repository: the repository itself, or a group's only hosted
   * member.
   */
  findHosted(name: string): Result<HostedRepository, Refusal> {
    const found = this.find(name)
    if (!found.ok) return found
    const repository = found.value
    const hostedMembers = hostedOf(repository)
    const [only] = hostedMembers
    if (only !== undefined && hostedMembers.length === 1) return ok(only)
    const hosted = hostedMembers.length > 0 ? hostedMembers : this.hosted()
    const description =
      repository.type === 'proxy' ? `a proxy of ${showUpstreamUrl(repository.url)}` : 'a group'
    const names = hosted.map((member) => member.name).join(' or ')
    const summary = `deploy to ${names}`
    return err({ ...refusal('read-only', `'${name}' is ${description}: ${summary}.`), summary })
  }
}

/**
 * Returns `members` with the `joining` repositories added: hosted repositories before the first
 * proxy, and proxies at the end. Groups and build caches are not added.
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
  const head = members.slice(0, end)
  const tail = members.slice(end)
  return [...head, ...namesOf('hosted'), ...tail, ...namesOf('proxy')]
}

function collectRepositories(
  settings: RepositorySettings,
  isOffline = false,
): ReadonlyMap<string, Repository> {
  const all = new Map<string, Repository>()
  const exclusiveGroups = collectExclusiveGroups(settings)
  for (const [name, entry] of Object.entries(settings)) {
    if (entry.type === 'hosted') all.set(name, { name, ...entry })
    if (entry.type !== 'proxy') continue
    all.set(name, { name, ...entry, offline: entry.offline || isOffline, exclusiveGroups })
  }
  const nonGroups = new Map(all) as ReadonlyMap<string, Member>
  for (const [name, entry] of Object.entries(settings)) {
    if (entry.type !== 'group') continue
    const members = [...memberNamesOf(name, settings)].flatMap((each) => nonGroups.get(each) ?? [])
    all.set(name, { ...entry, name, members })
  }
  return all
}

function collectExclusiveGroups(settings: RepositorySettings): readonly ExclusiveGroup[] {
  const groups = Object.entries(settings).flatMap(([proxy, entry]) =>
    entry.type === 'proxy' ? (entry.exclusive ?? []).map((groupId) => ({ groupId, proxy })) : [],
  )
  return groups.sort((a, b) => b.groupId.length - a.groupId.length)
}

function collectCaches(settings: RepositorySettings): ReadonlyMap<string, CacheRepository> {
  const caches = new Map<string, CacheRepository>()
  for (const [name, entry] of Object.entries(settings)) {
    if (entry.type === 'cache') caches.set(name, { name, ...entry })
  }
  return caches
}

/** Returns the names of a repository and its transitive members, each once, in search order. */
export function memberNamesOf(
  name: string,
  settings: RepositorySettings,
  found: Set<string> = new Set(),
): ReadonlySet<string> {
  if (found.has(name)) return found
  found.add(name)
  const entry = settings[name]
  if (entry?.type === 'group') {
    for (const member of entry.members) memberNamesOf(member, settings, found)
  }
  return found
}

/** Returns the hosted and proxy repositories that make up a repository, in search order. */
export function membersOf(repository: Repository): readonly Member[] {
  return repository.type === 'group' ? repository.members : [repository]
}

export function isStage(member: Member): boolean {
  return member.type === 'hosted' && member.destination !== undefined
}

/** Returns the repository whose permissions and quota apply to a member's files. */
export function accountOf<Kind extends Member>(member: Kind): Kind | HostedRepository {
  return member.type === 'hosted' ? (member.destination ?? member) : member
}

/** Returns the members that are hosted repositories. */
export function hostedOf(repository: Repository): readonly HostedRepository[] {
  return membersOf(repository).filter((member) => member.type === 'hosted')
}

/** Returns the members that are proxy repositories. */
export function proxiesOf(repository: Repository): readonly ProxyRepository[] {
  return membersOf(repository).filter((member) => member.type === 'proxy')
}

/** Checks that the repository's version policy allows a deploy to this path. */
export function checkVersionPolicy(
  repository: HostedRepository,
  layout: LayoutPath,
): Result<void, Refusal> {
  if (repository.versions === 'any') return ok(undefined)
  const version = versionOf(layout)
  if (version === undefined) return ok(undefined)
  const wantsSnapshots = repository.versions === 'snapshot'
  if (isSnapshot(version) === wantsSnapshots) return ok(undefined)
  const wanted = wantsSnapshots ? 'SNAPSHOT versions' : 'release versions'
  const other = wantsSnapshots ? 'releases' : 'snapshots'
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
