import { exclusiveWarning } from '../../api-types/exclusive-text.ts'
import type { Repository as Listed } from '../../api-types/repositories.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation, ControlStore, Revision } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { isListStored, leavePublic, publicMembers, putPublic } from './public-members.ts'
import {
  type HostedRepository,
  PUBLIC,
  type Repositories,
  type RepositoryChange,
  type RepositorySettings,
  withJoined,
} from './repository.ts'
import { checkAdded, complete, type GivenRepository } from './settings.ts'
import { shownSettings } from './shown-settings.ts'
import {
  DECIDED,
  decodeRepositories,
  putRepository,
  repositoryKey,
  type StoredRepositories,
  type StoredRepository,
} from './stored-repository.ts'

export type RepositoryRegistryParts = {
  readonly control: ControlStore
  readonly repositories: Repositories
  readonly newRequestId: () => RequestId
  readonly sleep: (ms: number) => Promise<void>
  /** Warnings on what a change leaves behind or takes over, or its refusal. */
  readonly checkLeftovers: (change: RepositoryChange) => Promise<Result<readonly string[], Refusal>>
  /** Called on each node when an artifact is to be refreshed. */
  readonly refresh: (artifactDirectory: string) => void
  readonly resetUpstream: (name: string) => void
  readonly hooks: SettingsHooks
}

/** What depends on the settings of repositories. */
export type SettingsHooks = {
  /** Runs `write`, which stores these settings or removes a repository, unless it refuses them. */
  apply(
    name: string,
    settings: RepositorySettings[string] | undefined,
    write: () => Promise<Result<void, Refusal>>,
  ): Promise<Result<void, Refusal>>
  /** Warnings that are shown wherever the repository is. */
  warnings(settings: RepositorySettings[string]): readonly string[]
  /** Warnings on the settings of a repository that depend on what it has. May take seconds. */
  check(name: string): Promise<readonly string[]>
  /** The groupIds to propose if a proxy needs an `exclusive` list; otherwise undefined. */
  proposedExclusive(name: string): Promise<readonly string[] | undefined>
  /** Figures to show beside a repository's settings. */
  figures(name: string): Promise<Readonly<Record<string, number>>>
}

/** As somebody wrote a repository or a part of it. */
type Given = Readonly<Record<string, unknown>>

/** Exists while no upstream may be asked for anything. */
const OFFLINE = 'repository-offline'

/**
 * Written with the directory of an artifact whenever one is to be looked for anew; all nodes see
 * each write.
 */
const REFRESH = 'repository-refresh'

/** Written with the name of a proxy whenever all nodes are to reset its upstream. */
const RESET = 'repository-reset'

/** Of all these. */
const WATCHED = 'repository'

/**
 * The repositories that were added or changed by command. The control state holds them, so all
 * nodes have the same ones.
 */
export class RepositoryRegistry {
  readonly #parts: RepositoryRegistryParts
  readonly #follower: ControlFollower

  constructor(parts: RepositoryRegistryParts) {
    const { control, sleep } = parts
    this.#parts = parts
    this.#follower = new ControlFollower({ control, sleep })
  }

  /** Resolves when the repositories are complete. They follow the control state until `close`. */
  async open(): Promise<void> {
    await this.#follower.follow(WATCHED, async (change) => {
      if (change?.key === REFRESH) this.#parts.refresh(change.value ?? '')
      else if (change?.key === RESET) this.#parts.resetUpstream(change.value ?? '')
      else await this.#follower.answer(() => this.#read())
    })
    // If this fails, `public` has the same members, and the next start or command stores them.
    await this.#writeWithPublic((stored) => {
      const members = publicMembers(stored, this.#parts.repositories)
      return ok(isListStored(members, stored) ? [] : [putPublic(members, stored)])
    })
  }

  close(): void {
    this.#follower.close()
  }

  /** All repositories, those of the settings too, ascending by name. */
  async list(): Promise<Result<readonly Listed[], Refusal>> {
    const added = await this.#read()
    if (!added.ok) return added
    const names = Object.keys(this.#parts.repositories.settings).sort()
    const listed = await Promise.all(names.map((name) => this.#listed(name)))
    return ok(listed.filter((each) => each !== undefined))
  }

  /**
   * Adds a repository; hosted and proxy ones are in `public` from then on, unless `joinsPublic` is
   * false. When this resolves this node serves it; the others follow when they see the change.
   */
  async add(name: string, { joinsPublic, ...given }: Given): Promise<Result<Listed, Refusal>> {
    const { repositories } = this.#parts
    const read = await this.#read()
    if (!read.ok) return read
    if (Object.hasOwn(repositories.settings, name)) return err(taken(name))
    const versions = given['type'] === 'hosted' ? { versions: 'any' } : {}
    const whole = { type: 'proxy', ...versions, ...given }
    const checked = checkAdded(name, whole, repositories.settings)
    if (!checked.ok) return err(refusal('invalid', checked.error))
    const typeOf = (each: string) =>
      (each === name ? checked.value : repositories.settings[each])?.type
    const written = await this.#apply(name, complete(checked.value), () =>
      this.#writeWithPublic((stored) => {
        if (stored.has(name)) return err(taken(name))
        const others = publicMembers(stored, repositories).filter((each) => each !== name)
        const staysOut = joinsPublic === false
        const members = staysOut ? others : withJoined(others, [name], typeOf)
        const since = staysOut ? DECIDED : undefined
        return ok([putRepository(name, checked.value, since), putPublic(members, stored)])
      }),
    )
    return written.ok ? this.#found(name, written.value) : written
  }

  /** Changes settings of a repository; null restores a default. */
  async change(name: string, changes: Given): Promise<Result<Listed, Refusal>> {
    const read = await this.#read()
    if (!read.ok) return read
    const refused = this.#refuseChange(name, 'change')
    if (refused !== undefined) return err(refused)
    const entry = read.value.get(name)
    const given = this.#changed(name, entry, changes)
    if (!given.ok) return given
    const since = name === PUBLIC ? DECIDED : entry?.since
    const written = await this.#apply(name, complete(given.value), () =>
      this.#write(putRepository(name, given.value, since), entry?.revision ?? 'absent'),
    )
    if (!written.ok) return written
    return this.#found(name, [...written.value, ...(await this.#parts.hooks.check(name))])
  }

  /** A hosted repository as it would be after `change`, which may be one of aether.toml. */
  async preview(name: string, changes: Given): Promise<Result<HostedRepository, Refusal>> {
    const read = await this.#read()
    if (!read.ok) return read
    const found = this.#parts.repositories.find(name)
    if (!found.ok) return found
    const isHosted = found.value.type === 'hosted'
    const given = isHosted ? this.#changed(name, read.value.get(name), changes) : undefined
    if (given?.ok === false) return given
    const settings = given && complete(given.value)
    if (settings?.type === 'hosted') return ok({ name, ...settings })
    const detail = `'${name}' is a ${found.value.type} repository. Cleanup applies only to hosted repositories.`
    return err(refusal('invalid', detail))
  }

  /**
   * Removes a repository: files of upstreams are neither fetched nor served any more. Own
   * files have to be deleted before. Resolves with warnings on what stays.
   */
  async remove(name: string): Promise<Result<readonly string[], Refusal>> {
    const { repositories } = this.#parts
    const read = await this.#read()
    if (!read.ok) return read
    const refused = this.#refuseChange(name, 'remove')
    if (refused !== undefined) return err(refused)
    const user = Object.entries(repositories.settings).find(
      ([group, each]) => each.type === 'group' && group !== PUBLIC && each.members.includes(name),
    )
    if (user !== undefined) {
      const detail = `'${name}' is a member of the group '${user[0]}': remove it from the group first.`
      return err(refusal('read-only', detail))
    }
    const revision = read.value.get(name)?.revision
    return this.#apply(name, undefined, () =>
      this.#writeWithPublic((stored) => {
        if (stored.get(name)?.revision !== revision) return JUST_CHANGED
        const removal = { kind: 'delete', key: repositoryKey(name) } as const
        return ok([removal, leavePublic(name, stored, repositories)])
      }),
    )
  }

  /**
   * Whether any upstream may be asked, for all nodes. The settings of a node and of a single
   * upstream can still forbid it.
   */
  async switchRemotes(offline: boolean): Promise<Result<void, Refusal>> {
    return this.#write(
      offline ? { kind: 'put', key: OFFLINE, value: 'true' } : { kind: 'delete', key: OFFLINE },
    )
  }

  /**
   * Has all nodes forget what upstreams did not have of the artifact in `artifactDirectory`.
   */
  async refresh(artifactDirectory: string): Promise<Result<void, Refusal>> {
    this.#parts.refresh(artifactDirectory)
    return this.#write({ kind: 'put', key: REFRESH, value: artifactDirectory })
  }

  /** Has all nodes reset the circuit breaker and the negative cache of a proxy. */
  async resetUpstream(name: string): Promise<Result<void, Refusal>> {
    this.#parts.resetUpstream(name)
    return this.#write({ kind: 'put', key: RESET, value: name })
  }

  #changed(
    name: string,
    entry: StoredRepository | undefined,
    changes: Given,
  ): Result<GivenRepository, Refusal> {
    const { settings } = this.#parts.repositories
    const now: Given = entry?.given ?? settings[name] ?? {}
    const merged = Object.entries({ ...now, ...changes }).filter(([, value]) => value !== null)
    const checked = checkAdded(name, Object.fromEntries(merged), settings)
    if (!checked.ok) return err(refusal('invalid', checked.error))
    const fault = faultOfChange(now, checked.value, changes)
    return fault === undefined ? checked : err(refusal('invalid', fault))
  }

  #refuseChange(name: string, what: 'change' | 'remove'): Refusal | undefined {
    const { repositories } = this.#parts
    const found = repositories.find(name)
    if (!found.ok && !repositories.caches.has(name)) return found.error
    if (repositories.isDeclared(name)) {
      const where = `'${name}' is declared in aether.toml: to ${what} it, edit that file on the nodes.`
      return refusal('read-only', where)
    }
    if (what === 'change' || !repositories.isBuiltIn(name)) return undefined
    return refusal('read-only', `'${name}' is built in and cannot be removed.`)
  }

  /** Runs `write` unless the change is refused, and resolves with the warnings on leftovers. */
  async #apply(
    name: string,
    after: RepositoryChange['after'],
    write: () => Promise<Result<void, Refusal>>,
  ): Promise<Result<readonly string[], Refusal>> {
    const {
      repositories: { settings },
      checkLeftovers,
      hooks,
    } = this.#parts
    const before = Object.hasOwn(settings, name) ? settings[name] : undefined
    const warnings = await checkLeftovers({ name, before, after })
    if (!warnings.ok) return warnings
    const written = await hooks.apply(name, after, write)
    return written.ok ? warnings : written
  }

  async #found(name: string, further: readonly string[]): Promise<Result<Listed, Refusal>> {
    const listed = await this.#listed(name)
    if (listed === undefined) return err(refusal('unavailable', `'${name}' was removed.`))
    const warnings = [...(listed.warnings ?? []), ...further]
    return ok(warnings.length === 0 ? listed : { ...listed, warnings })
  }

  async #listed(name: string): Promise<Listed | undefined> {
    const { repositories } = this.#parts
    const found = repositories.find(name)
    const settings = repositories.settings[name]
    if (settings === undefined) return undefined
    const isDeclared = repositories.isDeclared(name)
    const isAdded = repositories.isAdded(name)
    const { type } = settings
    const isOffline = found.ok && found.value.type === 'proxy' && found.value.offline
    const isWithAll = isOffline && settings.type === 'proxy' && !settings.offline
    const offline = isWithAll ? { offline: true, isOfflineWithAll: true } : {}
    // `public` may list what an older release has removed, or aether.toml no longer declares.
    const isThere = (member: string) => repositories.find(member).ok
    const members = settings.type === 'group' ? { members: settings.members.filter(isThere) } : {}
    const figures = await this.#parts.hooks.figures(name)
    const proposed = await this.#parts.hooks.proposedExclusive(name)
    const warnings = [...this.#parts.hooks.warnings(settings)]
    if (proposed) warnings.push(exclusiveWarning(name, proposed))
    return {
      name,
      type,
      ...shownSettings(settings),
      ...members,
      ...offline,
      ...figures,
      ...(proposed && { proposedExclusive: [...proposed] }),
      ...(warnings.length > 0 && { warnings }),
      isAdded,
      isDeclared,
    }
  }

  async #write(
    operation: ControlOperation,
    revision?: Revision | 'absent',
  ): Promise<Result<void, Refusal>> {
    const { control, newRequestId } = this.#parts
    const preconditions = revision === undefined ? [] : [{ key: operation.key, revision }]
    const written = await control.write([operation], { preconditions, requestId: newRequestId() })
    await this.#read()
    if (written.ok) return ok(undefined)
    if (written.error.kind !== 'conflict') return err(storeRefusal(written.error))
    return JUST_CHANGED
  }

  /** One atomic write that includes `public`. It is planned again if one of its keys has changed. */
  #writeWithPublic(
    plan: (stored: StoredRepositories) => Result<readonly ControlOperation[], Refusal>,
  ): Promise<Result<void, Refusal>> {
    const { control, newRequestId } = this.#parts
    return retryOnConflict(JUST_CHANGED, async (): Promise<Result<void, Refusal> | 'conflict'> => {
      const before = await this.#read()
      if (!before.ok) return before
      const planned = plan(before.value)
      if (!planned.ok) return planned
      if (planned.value.length === 0) return ok(undefined)
      const revisions = new Map(
        [...before.value].map(([name, { revision }]) => [repositoryKey(name), revision]),
      )
      const preconditions = planned.value.map(({ key }) => ({
        key,
        revision: revisions.get(key) ?? ('absent' as const),
      }))
      const written = await control.write(planned.value, {
        preconditions,
        requestId: newRequestId(),
      })
      if (!written.ok)
        return written.error.kind === 'conflict' ? 'conflict' : err(storeRefusal(written.error))
      await this.#listAddedBetween(Math.max(0, ...revisions.values()), written.value)
      return ok(undefined)
    })
  }

  /** No precondition notices a repository that an older release adds between a read and a write. */
  async #listAddedBetween(readAt: number, writtenAt: Revision): Promise<void> {
    const stored = await this.#read()
    if (!stored.ok || stored.value.get(PUBLIC)?.revision !== writtenAt) return
    const members = publicMembers(stored.value, this.#parts.repositories, readAt)
    if (!isListStored(members, stored.value))
      await this.#write(putPublic(members, stored.value), writtenAt)
  }

  /** Reads the stored repositories, and updates those of this node. */
  async #read(): Promise<Result<StoredRepositories, Refusal>> {
    const { control, repositories } = this.#parts
    const listed = await control.list(WATCHED)
    if (!listed.ok) return err(storeRefusal(listed.error))
    const stored = decodeRepositories(listed.value)
    const added = [...stored].map(([name, { given }]) => ({ name, settings: complete(given) }))
    const isOffline = listed.value.some(({ key }) => key === OFFLINE)
    repositories.use(added, isOffline, publicMembers(stored, repositories))
    return ok(stored)
  }
}

const JUST_CHANGED = err(
  refusal('exists', 'Someone else has just changed the repository. Review it, and try again.'),
)

function taken(name: string): Refusal {
  return refusal('exists', `A repository '${name}' already exists.`)
}

function faultOfChange(now: Given, next: GivenRepository, changes: Given): string | undefined {
  if (next.type !== now['type'])
    return `It is a ${now['type']} repository, and its type cannot be changed.`
  if (next.type !== 'proxy' || next.password === undefined || 'password' in changes)
    return undefined
  const isSame = originOf(next.url) === originOf(String(now['url']))
  return isSame
    ? undefined
    : 'The new URL points to a different server, so the stored password cannot be reused: provide the password again.'
}

function originOf(url: string): string | undefined {
  return /^https?:\/\/[^/]+/.exec(url.toLowerCase())?.[0]
}
